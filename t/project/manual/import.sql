-- before: htable_check_table
-- Without the endpoint, the check of a writable table also prints a notice that advises it.
SELECT htable_set_endpoint('hbase', 'people', 'multirow');
