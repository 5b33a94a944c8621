-- phoenix.sql - the same two tables of HBase in Apache Phoenix.
--
-- CREATE TABLE over a table that exists takes it over as it is, column names as they are
-- (COLUMN_ENCODED_BYTES=0), so that it can be written to; DROP TABLE would drop it in HBase.
-- A view over one that exists can only be read, and DROP VIEW leaves HBase's table.  (Phoenix
-- 5.2 does not return from CREATE VIEW IF NOT EXISTS where such a view is there.)
CREATE TABLE IF NOT EXISTS "member" (
    "id" VARCHAR PRIMARY KEY,
    "cf"."name" VARCHAR, "cf"."city" VARCHAR, "cf"."born" UNSIGNED_INT, "cf"."email" VARCHAR
) COLUMN_ENCODED_BYTES = 0, DEFAULT_COLUMN_FAMILY = 'cf';    -- Otherwise Phoenix 5.2 cannot index a family in lower case.

-- PostgreSQL finds this index by itself, reads through it, and maintains it.
CREATE INDEX IF NOT EXISTS "member_by_name" ON "member" ("name");

DROP VIEW IF EXISTS "loan";
CREATE VIEW "loan" (
    "member" VARCHAR NOT NULL, "at" UNSIGNED_DATE NOT NULL,
    "cf"."title" VARCHAR, "cf"."author" VARCHAR, "cf"."days" UNSIGNED_INT
    CONSTRAINT "key" PRIMARY KEY ("member", "at"));

-- What PostgreSQL wrote, read by Phoenix.
SELECT count(*), sum("born") FROM "member" WHERE "id" NOT LIKE 'jkt-%';
SELECT m."name", l."at", l."title" FROM "loan" l JOIN "member" m ON m."id" = l."member" WHERE l."member" = 'bdo-0002';

-- And the other way: PostgreSQL and the page show this member.
UPSERT INTO "member" ("id", "name", "city", "born") VALUES ('jkt-0001', 'Mélati Kusuma', 'Jakarta', 1991);
