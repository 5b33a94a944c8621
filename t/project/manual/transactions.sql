-- before: CREATE TABLE wallet
-- The options of the safe set-up, which the page assumes from here on.
ALTER SERVER hbase OPTIONS (ADD move_layout 'packed', ADD mvcc 'on');
