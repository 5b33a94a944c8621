-- at the end
ALTER DATABASE app RESET htable_fdw.read_only;
DROP OWNED BY analyst;
DROP ROLE analyst;
SELECT sum(rows_examined) >= 4000 AS holds FROM htable_stat_servers;
