-- at the end
INSERT INTO feed VALUES (1);
INSERT INTO entry VALUES (1, 1);
DELETE FROM feed;
SELECT count(*) = 0 AS holds FROM entry;
DROP INDEX entry_feed_idx;
