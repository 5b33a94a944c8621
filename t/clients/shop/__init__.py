"""shop - a small Django application, whose tables may be foreign."""
