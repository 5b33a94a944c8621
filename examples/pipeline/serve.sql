-- serve.sql - what the HTTP gateway may see and do, and what it must know.
--
-- PostGraphile makes its GraphQL schema from the database's.  Foreign tables have no primary
-- and no foreign keys; these comments tell it of them (its "smart comments").  @omit leaves out
-- what the role below may not do anyway, and "all", lists that begin at no member.
\set ON_ERROR_STOP on
SET client_min_messages = warning;

COMMENT ON FOREIGN TABLE library.member IS
'@primaryKey id
@omit update,delete
Members of the library, as they are now.';
COMMENT ON FOREIGN TABLE library.member_history IS
'@primaryKey id,at
@foreignKey (id) references library.member (id)|@fieldName member|@foreignFieldName history
@omit create,update,delete,all
What was written of a member at one time.';
COMMENT ON FOREIGN TABLE library.loan IS
'@primaryKey member,at
@foreignKey (member) references library.member (id)|@fieldName borrower|@foreignFieldName loans
@omit create,update,delete,all
Books that were borrowed.';
COMMENT ON TABLE library.rejected_member IS '@omit';
COMMENT ON TABLE library.htable_loaded_files IS '@omit';

-- Its own role, with no more than the page needs.
SELECT 'CREATE ROLE library_web LOGIN' WHERE to_regrole('library_web') IS NULL \gexec
GRANT USAGE ON SCHEMA library TO library_web;
GRANT SELECT ON library.member, library.member_history, library.loan TO library_web;
GRANT INSERT (id, name, city, born, email) ON library.member TO library_web;
