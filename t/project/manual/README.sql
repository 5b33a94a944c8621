-- before: DROP FOREIGN TABLE book
CREATE ROLE librarian;
GRANT ALL ON book TO librarian;
\c
SET ROLE librarian;
INSERT INTO book VALUES ('b1') ON CONFLICT (id) DO UPDATE SET year = book.year + 1 RETURNING year = 1816 AS holds;
RESET ROLE;

-- at the end
SELECT count(*) = 4000 AS holds FROM people;
