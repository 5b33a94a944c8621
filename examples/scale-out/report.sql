-- Prints the revenue by product.  Each of three servers groups one key range, and this one adds up the groups.
\set ON_ERROR_STOP on
SELECT string_agg(format('SELECT product, sum(cents) AS cents FROM worker%s.sale WHERE %s GROUP BY 1', i, p), ' UNION ALL ') AS parts
FROM htable_key_ranges('sale', 3) WITH ORDINALITY AS r (p, i) \gset
SELECT product, sum(cents) FROM (:parts) AS parts GROUP BY 1 ORDER BY 1;
