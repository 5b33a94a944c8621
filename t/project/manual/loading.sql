\i person.sql
CREATE TABLE arrived AS SELECT 'p2' AS id, 'Budi' AS nama, 41 AS umur;

-- at the end
SELECT (nama, umur) = ('Budi', 41) AS holds FROM person WHERE id = 'p2';
