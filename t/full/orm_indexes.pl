# orm_indexes.pl - migrations of Django and Active Record add and remove the indexes of a moved table.
# Operations that search PostgreSQL's catalogs for an index fail or do nothing; each is followed by its workaround.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest;
use HTableUtils qw(state_of);
use IPC::Open2;
use Test::More;

my $python = $ENV{TEST_PYTHON} // BAIL_OUT('TEST_PYTHON is not set: run ./sandbox test full/orm_indexes');
my $t = HTableTest->begin('orm_indexes');
my $db = $t->connect;
my ($pid, $requests, $responses, $table);

# Returns the names of the table's indexes.
sub indexes
{
	return @{ $db->selectcol_arrayref(q{SELECT index_name FROM htable_indexes}
		. q{ WHERE foreign_table = to_regclass($1) AND state = 'valid' ORDER BY 1}, undef, $table) };
}

# Applies a migration, and checks its error and the indexes afterwards, whose names lose the table and Django's hash.
sub migrate
{
	my ($code, $indexes, $error) = @_;
	print {$requests} "$code\n";
	like(scalar readline $responses, $error // qr/^ok$/, $code);
	return is(join(' ', map { s/^(?:index_)?${table}_|_[0-9a-f]{8}//gr } indexes()), $indexes, "... leaves ($indexes)");
}

# Starts a program, lets it create the table with one index, and moves that.
sub begin
{
	($table, my ($interpreter, $program, $create)) = @_;
	$pid = open2($responses, $requests, $interpreter, "$FindBin::RealBin/../clients/$program", $t->{database});
	migrate($create, '');
	$t->htool("drop\t" . $t->table($table));
	$db->do("INSERT INTO $table (email, city) VALUES ('ada', 'London'), ('bob', 'London')");
	return $db->do(q{SELECT htable_move($1, 'hbase', $2)}, undef, $table, $t->table($table));
}

sub end { close $requests; return waitpid $pid, 0 }

sub is_unique
{
	return is(state_of($db, "INSERT INTO $table (email, city) VALUES ('ada', 'London')"), '23505',
		'... and a duplicate is refused');
}

sub field { return "AlterField('m', '$_[0]', CharField(max_length=40, $_[1]))" }

# Returns Django's workaround: SQL for the table's first index, while the operation changes only the model.
sub by_sql
{
	my ($sql, $operation) = @_;
	return "RunSQL('$sql @{[ (indexes())[0] ]}', state_operations=[$operation])";
}

begin('app_m', $python, 'django_migrate.py', q{CreateModel('m', [('id', BigAutoField(primary_key=True)),}
	. q{ ('email', CharField(max_length=40)), ('city', CharField(max_length=40))]),}
	. q{ AddIndex('m', Index(fields=['city'], name='moved'))});
my $index = q{Index(fields=['city'], name='i')};
my $drop_constraint = 'ALTER TABLE app_m DROP CONSTRAINT';
migrate(q{RemoveIndex('m', 'moved')}, '');
migrate("AddIndex('m', $index)", 'i');
migrate(q{RenameIndex('m', 'j', 'i')}, 'j');
migrate(q{RemoveIndexConcurrently('m', 'j')}, '');
migrate("AddIndexConcurrently('m', $index)", 'i');
migrate(q{RemoveIndex('m', 'i')}, '');
migrate(q{AddConstraint('m', UniqueConstraint(fields=['city'], name='u'))}, '', qr/duplicate/);
migrate(q{AddConstraint('m', UniqueConstraint(fields=['email'], name='u'))}, 'u');
is_unique();
migrate(q{RemoveConstraint('m', 'u')}, '');
migrate(field('city', 'db_index=True'), 'city city_like');
migrate(field('city', ''), 'city city_like');
migrate(by_sql('DROP INDEX', ''), 'city_like');
migrate(by_sql('DROP INDEX', ''), '');
migrate(field('email', 'unique=True'), 'email_like email_uniq');
migrate(field('email', ''), 'email_uniq');
is_unique();
migrate(by_sql($drop_constraint, ''), '');
migrate(q{AlterUniqueTogether('m', [('email', 'city')])}, 'email_city_uniq');
migrate(q{AlterUniqueTogether('m', [])}, 'email_city_uniq', qr/wrong number \(0\)/);
migrate(by_sql($drop_constraint, q{AlterUniqueTogether('m', [])}), '');
migrate(q{AlterIndexTogether('m', [('email', 'city')])}, 'email_city_idx');
migrate(q{RenameIndex('m', 'j', old_fields=('email', 'city'))}, 'email_city_idx', qr/wrong number \(0\)/);
migrate(q{AlterIndexTogether('m', [])}, 'email_city_idx', qr/wrong number \(0\)/);
migrate(by_sql('DROP INDEX', q{AlterIndexTogether('m', [])}), '');
migrate(q{AddField('m', 'n', IntegerField(null=True, db_index=True))}, 'n');
migrate(q{RemoveField('m', 'n')}, '');
migrate(q{AddField('m', 'n', IntegerField(null=True, unique=True))}, 'n_key');
migrate(q{RemoveField('m', 'n')}, '');
end();

begin('users', '/usr/bin/ruby', 'active_record_migrate.rb',
	'create_table(:users) { |t| t.string :email; t.string :city, index: { name: "moved" } }');
migrate('remove_index :users, name: "moved"', '');
migrate('add_index :users, :city', 'on_city');
migrate('add_index :users, :city, if_not_exists: true', 'on_city');
migrate('add_index :users, :city unless index_exists?(:users, :city)', 'on_city');
migrate('remove_index :users, :city', 'on_city', qr/No indexes found/);
migrate('revert { add_index :users, :city }', 'on_city', qr/No indexes found/);
migrate('rename_column :users, :city, :town', 'on_city');
migrate('rename_column :users, :town, :city; rename_index :users, "index_users_on_city", "i"', 'i');
migrate('remove_index :users, :city, name: "i"', 'i', qr/No indexes found/);
migrate('revert { add_index :users, :city, name: "i" }', 'i', qr/No indexes found/);
migrate('remove_index :users, :city, if_exists: true', 'i');
migrate('remove_index :users, name: "i", if_exists: true', 'i');
migrate('execute "DROP INDEX IF EXISTS i"', '');
migrate('add_index :users, :city, name: "i", algorithm: :concurrently', 'i');
migrate('remove_index :users, name: "i", algorithm: :concurrently', '');
migrate('add_index :users, :city, unique: true', '', qr/duplicate/);
migrate('add_index :users, :email, unique: true, algorithm: :concurrently', 'on_email');
is_unique();
migrate('remove_index :users, name: "index_users_on_email"', '');
migrate('add_index :users, :email, unique: true', 'on_email');
is_unique();
migrate('raise "dumped" if ActiveRecord::SchemaDumper.dump(connection, StringIO.new).string =~ /users/', 'on_email');
migrate('Class.new(ActiveRecord::Base) { self.table_name = "users" }.upsert({ email: "ada" }, unique_by: :email)',
	'on_email', qr/No unique index found/);
migrate('remove_index :users, name: "index_users_on_email"', '');
migrate('add_reference :users, :team', 'on_team_id');
migrate('remove_reference :users, :team', '');
end();

$db->disconnect;
done_testing;
