-- before: CREATE TEMP TABLE earlier
SELECT bool_and(table_name = 'people') AS holds FROM all_regions;

-- before: AS running
SELECT current_setting('htable_fdw.read_only')::bool AS holds;
CREATE ROLE colleague LOGIN IN ROLE analyst;
\c - colleague
SELECT current_setting('htable_fdw.examined_rows_limit') = '1000000' AS holds FROM people LIMIT 1;
\c - postgres

-- at the end
DROP OWNED BY analyst;
DROP ROLE analyst, colleague;
SELECT sum(rows_examined) >= 4000 AS holds FROM htable_stat_servers;
