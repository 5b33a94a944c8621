\i person.sql

-- at the end
SELECT count(umur) > 0 AS holds FROM person_monday;
