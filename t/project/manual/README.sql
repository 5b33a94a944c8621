-- at the end
SELECT count(*) = 4000 AS holds FROM people;
