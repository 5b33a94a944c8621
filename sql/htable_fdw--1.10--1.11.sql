/* htable_fdw 1.10 to 1.11 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.11'" to load this file. \quit
