/* htable_fdw 2.0 to 2.1 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '2.1'" to load this file. \quit

-- This comment recorded that the database has had backups, and asked not to be removed.
COMMENT ON COLUMN htable_indexes.state IS NULL;
