\i person.sql

-- at the end
SELECT (nama, umur) = ('Budi', 41) AS holds FROM person WHERE id = 'p2';
