\i :demo
ALTER SERVER hbase OPTIONS (ADD znode_parent '/wrong');
CREATE ROLE clerk;
GRANT SELECT ON person TO clerk;
DROP USER MAPPING FOR PUBLIC SERVER hbase;

-- before: SET umur = 59
ALTER SERVER hbase OPTIONS (ADD updatable 'false');

-- before: DROP INDEX note_author
-- The last example writes, so it gets rows of its own.
DROP FOREIGN TABLE person;
\i person.sql
INSERT INTO person VALUES ('p000020', 'Novi Situmorang', 58);
CREATE SERVER other FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR PUBLIC SERVER other;
CREATE FOREIGN TABLE others_person (id text OPTIONS (column ':key'), umur int)
  SERVER other OPTIONS (table_name 'manual_rows', key_prefix :'page', family 'd');

-- before: COMMIT;   --
UPDATE others_person SET umur = 70 WHERE id = 'p000020';

-- at the end
SELECT umur = 71 AS holds FROM person WHERE id = 'p000020';
DROP OWNED BY clerk;
DROP ROLE clerk;
