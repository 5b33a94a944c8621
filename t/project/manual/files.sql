\i person.sql
ALTER FOREIGN TABLE person OPTIONS (ADD insert_mode 'upsert');

-- at the end
SELECT (nama, umur) = ('Budi', 41) AS holds FROM person WHERE id = 'p2';
