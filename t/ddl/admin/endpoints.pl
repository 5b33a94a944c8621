# endpoints.pl - SQL adds and removes a table's coprocessor endpoints, keeps the rest of its descriptor, and never names
# a class that a server lacks.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest;
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('endpoints');
my $db = $t->connect;
my ($port) = $ENV{HTABLE_RS_ADDRESS} =~ /:(\d+)$/;
my $gate = HTableGate->for_sandbox;
my ($table, $asked, $moved) = map { $t->table($_) } qw(t asked moved);
my $is_new = !HTableTest::release_is_before('2.4.5');
$t->make_server($db, 'gated', hosts => $gate->hosts);
$gate->watch(qw(ExecService Get));

# Returns the table's descriptor as HBase has stored it.
sub descriptor
{
	my ($name) = @_;
	local (@ARGV, $/) = (sort glob "$ENV{HTABLE_SANDBOX}/hbase/data/root/data/default/$name/.tabledesc/.tableinfo*")[-1]
		// die "no descriptor\n";
	return scalar <<>>;
}

sub coprocessors { my ($name) = @_; return join ' ', sort +(descriptor($name) =~ /\|org\.apache[\w.]*\.(\w+)\|/g) }
sub set_endpoint { return "SELECT htable_set_endpoint('gated', '$table', $_[0])" }

# Returns the notices and the error of a statement.
sub said
{
	my ($sql, $decide) = @_;
	my $notices = '';
	local $db->{PrintWarn} = 1;
	local $SIG{__WARN__} = sub { $notices .= $_[0] };
	$db->do('SET client_min_messages = notice');
	my @result = $gate->run($db, $sql, $decide // sub { });
	return $notices . join '', @result;
}

$t->htool("create\t$table\tcf,VERSIONS=7;other\tm",
	"load\t$table\torg.apache.hadoop.hbase.constraint.ConstraintProcessor");
$db->do(qq{CREATE FOREIGN TABLE t (k text OPTIONS (column ':key') COLLATE "C", n int)}
	. qq{ SERVER gated OPTIONS (table_name '$table', family 'cf')});
my $before = descriptor($table);
my $check = "SELECT FROM htable_check_table('t')";
said("INSERT INTO t VALUES ('a', 1), ('b', 1)");
like(said($check), qr/\Q@{[ set_endpoint("'multirow'") ]}/, 'htable_check_table suggests the endpoint') if $is_new;
is(said(set_endpoint("'multirow'")) . coprocessors($table),
	'ConstraintProcessor MultiRowMutationEndpoint', "call $_ leaves it there once")
	for 1, 2;
is(said('UPDATE t SET n = n + 1') . ($gate->calls('ExecService') > 0), 1, '... and the session uses it at once')
	if $is_new;
unlike(said($check), qr/set_endpoint/, '... and it is no longer suggested');

# The proxy misspells the class, so that the region server does not find it.
my $misspell = sub {
	$_->{requests} =~ s/AggregateImplementation/AggregateImplementatioX/ for values %{ $gate->{links} };
	return;
};
like(said(set_endpoint("'aggregate'"), $misspell), qr/^55000.*:$port does not have the class/s,
	'a class that a region server lacks is refused');
unlike(coprocessors($table), qr/Aggregate/, '... and not named');
like(said(set_endpoint("'aggregate'")) . coprocessors($table), qr/^AggregateImplementation Constraint\w+ MultiRow\w+$/,
	'the aggregate endpoint is added');
is(said(set_endpoint("'$_', enabled => false")), '', "$_ is removed") for qw(multirow aggregate aggregate);
is(descriptor($table), $before, '... which leaves the descriptor as it was');
like(said(set_endpoint("'org.example.Other'")), qr/^22023/, 'no other class can be named');
is(state_of($db, "SELECT htable_set_endpoint('hbase', '$asked', 'multirow')"), 'HV00R', 'a missing table is reported');
isnt(state_of($db, "SELECT htable_set_endpoint('hbase', 'hbase:meta', 'multirow', false)"), '',
	"HBase's own tables are refused");

for ([ '["cf", ":multirow"]', 1 ], [ '{"cf": {}, ":multirow": true}', 1 ], [ '{"cf": {}, ":multirow": false}', 0 ],
	[ '"cf"', 1 ])
{
	$db->do("SELECT htable_create_table('hbase', '$asked', '$_->[0]')");
	is(coprocessors($asked), 'MultiRowMutationEndpoint' x $_->[1], "a table is created with $_->[0]");
	$db->do("SELECT htable_drop_table('hbase', '$asked', true)");
}
is(state_of($db, "SELECT htable_create_table('hbase', '$asked', '$_')"), '22023', "$_ is refused")
	for '[":multirow"]', '{"cf": {}, ":multirow": 1}';

$db->do($_) for 'CREATE TABLE here (id int PRIMARY KEY, n int)', "SELECT htable_move('here', 'hbase', '$moved')";
is(coprocessors($moved), 'MultiRowMutationEndpoint', 'a moved table has the endpoint');

$db->disconnect;
$t->finish;
done_testing();
