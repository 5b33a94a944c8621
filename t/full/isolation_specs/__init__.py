"""The parts of isolation.py."""
