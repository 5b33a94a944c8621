"""The entry point that Django imports for the setting ENGINE."""

from django.db.backends.postgresql import base, introspection

from htable_django.introspection import IntrospectionMixin


class DatabaseIntrospection(IntrospectionMixin, introspection.DatabaseIntrospection):  # type: ignore[misc]
    """Django's introspection of PostgreSQL, with the keys and indexes of htable_fdw."""


class DatabaseWrapper(base.DatabaseWrapper):  # type: ignore[misc]
    """Differs from Django's own backend only in its introspection, which also marks django_migrations."""

    introspection_class = DatabaseIntrospection
