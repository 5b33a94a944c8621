CREATE TABLE orders (id bigint PRIMARY KEY, cents int);
INSERT INTO orders VALUES (1, 100);

-- before: htable_regions
SELECT obstacle IS NULL AND snapshots::text ~ 'orders' AND snapshots::text ~ 'purchase' AS holds
  FROM htable_backups ORDER BY started_at DESC LIMIT 1;
SELECT ftoptions @> '{exclusive=true}' AND ftoptions::text ~ 'element_widths' AS holds
  FROM pg_foreign_table WHERE ftrelid = 'orders'::regclass;

-- at the end
SELECT count(*) = 10000 AS holds FROM purchase;
SELECT string_agg(note, ' ' ORDER BY at) = 'late early' AS holds FROM event;
CALL htable_backup(ttl => '14 days');
SELECT obstacle IS NULL AS holds FROM htable_backups ORDER BY started_at DESC LIMIT 1;
