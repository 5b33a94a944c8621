\i person.sql

-- at the end
SELECT (SELECT count(*) FROM person_copy) = 1 AND (SELECT count(*) FROM person_here) = 1 AS holds;
