-- at the end
BEGIN;
DELETE FROM account;
ROLLBACK;
SELECT sum(balance) = 15 AS holds FROM account;
