-- at the end
\c
SELECT htable_fdw_version() IS NOT NULL AS holds;
ALTER DATABASE app RESET search_path;
