-- at the end
SELECT sum(cents) = 72006000 AND pg_typeof(min(cents)) = 'bigint'::regtype AS holds FROM payment;
