# random_plans.pl - random joins, sub-selects and writes give the results of local tables under any planner settings,
# and EXPLAIN VERBOSE shows them.
#
# HTABLE_TEST_STATEMENTS sets their number.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTablePlans qw(make_tables random_settings random_query random_write);
use HTableTest qw(how_many);
use JSON::PP qw(decode_json);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 1;
srand $seed;
my $t = HTableTest->begin("random_plans$seed");
my ($far, $near) = make_tables($t);
my $statements = how_many('HTABLE_TEST_STATEMENTS', 200, 3000);
my $force_worker = $far->{pg_server_version} >= 160_000 ? 'debug_parallel_query' : 'force_parallel_mode';

# Runs a statement, and returns its row count and sorted rows, or its error.
sub outcome
{
	my ($db, $sql) = @_;
	return eval {
		my $statement = $db->prepare($sql);
		my $count = $statement->execute + 0;
		join "\n", $count, sort map { join '|', map { $_ // '~' } @$_ }
			$statement->{NUM_OF_FIELDS} ? @{ $statement->fetchall_arrayref } : ();
	} // 'failed: ' . $db->state . ' ' . $db->errstr;
}

# Returns true if EXPLAIN has failed or shows an undeclared parameter $n.  Before PostgreSQL 17 the results of
# sub-selects appear as $n, which a line "returns $n" declares.  PostgreSQL 15 itself does not name the parameter of a
# nested loop in an InitPlan.
sub explain_fault
{
	my ($plan) = @_;
	my %declared = map { $_ => 1 } map { /\$\d+/g } $plan =~ /\(returns (.*?)\)/g;
	return 1 if $plan =~ /^failed/;
	return 0 if $far->{pg_server_version} < 160000 && $plan =~ /Nested Loop.*InitPlan/s;
	return scalar grep { !$declared{$_} } $plan =~ /\$\d+/g;
}

sub has_gather_in_loop
{
	my ($node, $in_loop) = @_;
	my $looping = $node->{'Node Type'} eq 'Nested Loop' ? qr/^(?:Inner|SubPlan)$/ : qr/^SubPlan$/;
	return 1 if $in_loop && $node->{'Node Type'} =~ /^Gather/;
	return scalar grep { has_gather_in_loop($_, $in_loop || scalar($_->{'Parent Relationship'} =~ $looping)) }
		@{ $node->{Plans} // [] };
}

# Disables parallel workers if the plan has a Gather in a loop.  Where workers cost nothing, a plan may start them for
# each of 100 000 outer rows.
sub avoid_workers_in_loops
{
	my ($sql) = @_;
	my $plan = $far->selectrow_array("EXPLAIN (FORMAT JSON, COSTS OFF) $sql");
	$far->do('SET LOCAL max_parallel_workers = 0')
		if $plan =~ /Gather/ && has_gather_in_loop(decode_json($plan)->[0]{Plan}, 0);
	return;
}

my %shapes = (
	'lookup joins' => qr/HBase Lookup Join/,
	'lookup joins over the partitions that a statement changes' =>
		qr/HBase Lookup Join\).*\n.*\bw\.tableoid, w\.ctid.*\n\s*->  Append/,
	'foreign scans in loops of workers' => qr/Gather.*Nested Loop.*Foreign Scan/s,
	'foreign scans in sub-selects' => qr/^\s*SubPlan.*HBase Cond/ms);
my (%faults, %seen);
my $with_rows = 0;
for my $number (1 .. $statements)
{
	my ($sql, $table, $may_commit) = rand() < 0.3 ? random_write() : random_query();
	my $settings = random_settings() . "; SET $force_worker = " . (rand() < 0.1 ? 'on' : 'off');
	my $end = $may_commit && rand() < 0.4 ? 'COMMIT' : 'ROLLBACK';
	$settings .= "; SET LOCAL htable_fdw.write_mode = 'through'" if $end eq 'COMMIT' && rand() < 0.5;
	my $options = 'VERBOSE, COSTS OFF' . (!$table && rand() < 0.1 ? ', ANALYZE' : '');
	my @steps = ($sql, $table ? "TABLE $table" : (), $table && rand() < 0.2 ? random_query() : ());
	my $fault = sub {
		diag "statement $number: $_[0]\n$settings;\n" . join(";\n", @steps) . ";\n$_[1]" if ++$faults{ $_[0] } <= 10;
	};

	$far->do("BEGIN; $settings");
	$near->do('BEGIN');
	if ($settings =~ /parallel_setup_cost = 0/) { avoid_workers_in_loops($_) for @steps }
	my $plan = eval { join "\n", @{ $far->selectcol_arrayref("EXPLAIN ($options) $sql") } } // "failed: $@";
	$fault->('explain', $plan) if explain_fault($plan);
	$seen{$_} += $plan =~ $shapes{$_} for keys %shapes;
	for my $step ($plan =~ /^failed/ ? () : @steps)
	{
		my ($got, $wanted) = map { outcome($_, $step) } $far, $near;
		$with_rows++ if $step eq $sql && $got =~ /^[1-9]/;
		next if $got eq $wanted && $got !~ /^failed/;
		$fault->($got =~ /^failed/ ? 'error' : 'difference',
			sprintf "foreign: %.400s\nlocal: %.400s", map { tr/\n/ /r } $got, $wanted);
		$end = 'ROLLBACK';
		last;
	}
	$_->do($end) for $far, $near;
}

is($faults{error}, undef, "none of $statements statements fails");
is($faults{difference}, undef, '... each gives the rows of local tables');
is($faults{explain}, undef, '... and EXPLAIN VERBOSE names all that its conditions refer to');
cmp_ok($with_rows, '>', $statements / 2, "most return or change rows ($with_rows)");
cmp_ok($seen{$_}, '>', 0, "the plans have $_ ($seen{$_})") for sort keys %shapes;
$t->finish;
done_testing();
