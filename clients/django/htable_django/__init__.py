"""A Django database backend for PostgreSQL with htable_fdw.  Name it as ENGINE: "htable_django"."""
