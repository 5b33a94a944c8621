-- before: DROP FOREIGN TABLE book
CREATE ROLE librarian;
GRANT ALL ON book TO librarian;
\c
SET ROLE librarian;
INSERT INTO book VALUES ('b1') ON CONFLICT (id) DO UPDATE SET year = book.year + 1 RETURNING year = 1816 AS holds;
RESET ROLE;

-- at the end
\c
SELECT htable_fdw_version() IS NOT NULL AS holds;
ALTER DATABASE app RESET search_path;
ALTER EXTENSION htable_fdw SET SCHEMA public;
