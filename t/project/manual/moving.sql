-- before: ADD compression
ALTER SERVER hbase OPTIONS (ADD move_layout 'packed', ADD mvcc 'on');

-- at the end
SELECT count(*) = 10000 AS holds FROM orders;
SELECT string_agg(note, ' ' ORDER BY at) = 'late early' AS holds FROM event;
