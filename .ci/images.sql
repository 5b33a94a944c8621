-- With the settings of docker/compose.yaml and the README's server, an upsert can begin a session, ROLLBACK
-- undoes a write, and a mirror follows its table.  .ci/images then expects only Emma in book_here.
SELECT htable_create_table('hbase', 'book', '"cf"');
CREATE FOREIGN TABLE book (id text OPTIONS (column ':key') COLLATE "C", title text)
  SERVER hbase OPTIONS (table_name 'book', family 'cf');

BEGIN;
INSERT INTO book VALUES ('b2', 'Dracula');
ROLLBACK;
SELECT htable_mirror('book', 'book_here');

\connect
INSERT INTO book VALUES ('b1', 'Emma') ON CONFLICT (id) DO UPDATE SET title = excluded.title;
SELECT htable_mirror_wait('book_here');

SELECT htable_mirror_end('book_here');
SELECT htable_drop_table('hbase', 'book', disable => true);
