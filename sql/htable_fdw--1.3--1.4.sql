/* htable_fdw 1.3 to 1.4 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.4'" to load this file. \quit

-- Version 1.4 has the same objects as 1.3.
