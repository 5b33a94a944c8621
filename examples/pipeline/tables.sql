-- tables.sql - the tables of the example, for PostgreSQL.
--
-- Wants :quorum, ZooKeeper of the cluster.  In HBase there are two tables, each with a family cf:
--   member  row key: the number on the card.  cf:name, cf:city, cf:email are text, cf:born is
--           a 4-byte integer; five versions of each are kept.
--   loan    row key: the member, a zero byte, and the time as 8 bytes of milliseconds.
-- Phoenix reads the same bytes as VARCHAR, UNSIGNED_INT and UNSIGNED_DATE (phoenix.sql).
-- The row marker cf:_0 is the cell that Phoenix puts into every row, and looks for.
\set ON_ERROR_STOP on
SET client_min_messages = warning;
CREATE EXTENSION IF NOT EXISTS htable_fdw;
DROP SCHEMA IF EXISTS library CASCADE;
DROP SERVER IF EXISTS library CASCADE;

CREATE SERVER library FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', bulk_storage 'staging');
CREATE USER MAPPING FOR PUBLIC SERVER library OPTIONS (user 'library');

-- The tables in HBase, unless they are there.
SELECT htable_create_table('library', wanted.name, wanted.families)
  FROM (VALUES ('member', '{"cf": {"VERSIONS": 5}}'::jsonb), ('loan', '"cf"')) AS wanted (name, families)
 WHERE name NOT IN (SELECT table_name FROM htable_list_tables('library'));

CREATE SCHEMA library;

-- Who a member is now.  Phoenix's index (phoenix.sql) serves columns in encoding phoenix.
CREATE FOREIGN TABLE library.member (
    id      text OPTIONS (column ':key', encoding 'phoenix') COLLATE "C" NOT NULL,
    name    text OPTIONS (encoding 'phoenix'),
    city    text,
    born    int OPTIONS (encoding 'binary'),
    email   text,
    CONSTRAINT member_id CHECK (id ~ '^[a-z]{3}-[0-9]{4}$'),
    CONSTRAINT member_born CHECK (born BETWEEN 1900 AND extract(year FROM current_date))
) SERVER library OPTIONS (table_name 'member', family 'cf', row_marker 'cf:_0');

-- A new member needs a name, and texts of at most 250 characters: the name becomes a row key of Phoenix's index.
-- A CHECK would promise that of all rows, and a landing record may lack the name.
CREATE FUNCTION library.check_new_member() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    -- Blanks, control characters, and Unicode's "default ignorable" ones, such as the zero-width space.
    invisible CONSTANT text := '\s\u0001-\u001F\u007F-\u009F\u00AD\u034F\u061C\u115F\u1160\u17B4\u17B5\u180B-\u180F'
        '\u200B-\u200F\u2028-\u202E\u2060-\u206F\uFE00-\uFE0F\uFEFF\uFFF0-\uFFF8'
        '\U0001BCA0-\U0001BCA3\U0001D173-\U0001D17A\U000E0000-\U000E0FFF';
BEGIN
    -- NFKC turns no-break and wide spaces into plain ones.
    IF NEW.name IS NULL OR normalize(NEW.name, NFKC) !~ ('[^' || invisible || ']') THEN
        RAISE check_violation USING MESSAGE = 'a member needs a name', CONSTRAINT = 'member_name';
    END IF;
    IF greatest(length(NEW.name), length(NEW.city), length(NEW.email)) > 250 THEN
        RAISE check_violation USING MESSAGE = 'a name, city or e-mail address has more than 250 characters',
            CONSTRAINT = 'member_length';
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER check_new_member BEFORE INSERT ON library.member
    FOR EACH ROW EXECUTE FUNCTION library.check_new_member();

-- The same table of HBase: a row for each time at which something of a member was written.
CREATE FOREIGN TABLE library.member_history (
    id    text OPTIONS (column ':key') COLLATE "C" NOT NULL,
    at    timestamptz OPTIONS (column ':timestamp') NOT NULL,
    name  text,
    city  text,
    born  int OPTIONS (encoding 'binary'),
    email text
) SERVER library OPTIONS (table_name 'member', family 'cf', row_marker 'cf:_0',
                        shape 'versions', insert_mode 'upsert');

CREATE FOREIGN TABLE library.loan (
    member text OPTIONS (column ':key', terminator '\x00') COLLATE "C" NOT NULL,
    at     timestamptz OPTIONS (column ':key', encoding 'binary') NOT NULL,
    title  text,
    author text,
    days   int OPTIONS (encoding 'binary')
) SERVER library OPTIONS (table_name 'loan', family 'cf', row_marker 'cf:_0', insert_mode 'upsert');

-- The records of members that load.sql has left out, by the day and the modification time of their file.
CREATE TABLE library.rejected_member (
    day date, landed timestamptz, number int, line int, problem text NOT NULL, record text,
    PRIMARY KEY (day, landed, number));
