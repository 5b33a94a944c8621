\i :demo

-- at the end
SELECT (SELECT count(*) FROM person_copy) = 4000 AND (SELECT count(*) FROM person_here) = 4000 AS holds;
