-- at the end
SELECT count(*) = 2 AS holds FROM htable_foreign_keys;
DROP INDEX item_invoice_idx;
