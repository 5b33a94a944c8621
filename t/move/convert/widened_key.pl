# widened_key.pl - a parent whose key has been widened in place survives pg_dump and pg_upgrade, with its rows, its
# primary key and a unique index on a user's function.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode;
use HTableTest;
use HTableUtils qw(outcome);
use Test::More;

plan skip_all => 'the private server does not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('widened_key', bare => 1);
my $pg = HTableNode->new('app');
$t->make_server($pg->db, 'hbase');
my $norm = 'CREATE OR REPLACE FUNCTION norm(text) RETURNS text IMMUTABLE LANGUAGE sql RETURN';
$pg->run('SET client_min_messages = error', "$norm lower(\$1)",
	'CREATE TABLE account (id serial PRIMARY KEY, email text); CREATE UNIQUE INDEX one_email ON account (norm(email))',
	q{INSERT INTO account (email) VALUES ('a')},
	"SELECT htable_move('account', 'hbase', '@{[ $t->table('account') ]}')",
	q{SELECT htable_add_parent('account'); ALTER TABLE account ENABLE ROW LEVEL SECURITY},
	'ALTER TABLE account ALTER id TYPE bigint', q{INSERT INTO account VALUES (5000000000, 'b')});

sub is_whole
{
	my ($node, $after) = @_;
	is(outcome($node->db, 'SELECT id, email FROM account ORDER BY id'), '1,a; 5000000000,b', "$after keeps the rows");
	is(outcome($node->db, q{SELECT pg_get_partkeydef(indrelid), indisprimary, relrowsecurity FROM pg_index}
		. q{ JOIN pg_class c ON c.oid = indrelid WHERE relname = 'account'}), 'RANGE (id),1,1', '... and the parent');
	like($node->refusal(q{INSERT INTO account VALUES (5000000000, 'c')}), qr/^23505/, '... whose key is unique');
	like($node->refusal("$norm lower(btrim(\$1)); INSERT INTO account VALUES (2, ' A')"), qr/^23505.*one_email/s,
		'... and whose index follows its function');
	return;
}

ok($pg->shell('pg_dump -Fc -f dump app && pg_restore --clean --exit-on-error -d app dump'), 'pg_restore works')
	or diag $pg->printed;
is_whole($pg, 'a dump');

$pg->stop;
my $upgraded = $pg->sibling('initdb -D data -U postgres --auth=trust --locale=C.UTF-8 --no-sync');
ok($upgraded->shell(qq{bin=\$(dirname "\$(command -v pg_upgrade)"); unset PGHOST PGPORT
	pg_upgrade -N -U postgres -b "\$bin" -d $pg->{home}/data -D data}), 'pg_upgrade works') or diag $upgraded->printed;
$upgraded->start;
is_whole($upgraded, 'pg_upgrade');

$_->finish for $upgraded, $pg, $t;
done_testing();
