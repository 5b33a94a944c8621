# expired_cells.pl - no write takes a cell whose own TTL has expired for a living one, whatever raw reads return.
#
# Each statement runs on the sandbox's HBase, and on one that behaves like 2.6.6.  "token" declares the column :ttl.
# "plain" does not, and another foreign table writes its TTLs from another database, as another program would.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNewerHBase;
use HTableRpcs qw(rpcs_of);
use HTableTest qw(raw_reads_omit_expired_cells release_is_before wait_for);
use HTableUtils qw(outcome);
use Test::More;

my $newer = HTableNewerHBase->start;
my ($t, $other) = map { HTableTest->begin($_) } 'expired_cells', 'expired_cells_writer';
my ($db, $writer) = map { $_->connect } $t, $other;
for my $session ($db, $writer)
{
	$session->do($_) for "CREATE SERVER newer FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum '@{[ $newer->quorum ]}')",
		'CREATE USER MAPPING FOR CURRENT_USER SERVER newer';
}

my $row = q{id text OPTIONS (column ':key') COLLATE "C", owner text, uses int};
my $version = "$row, at int8 OPTIONS (column ':timestamp')";
my $ttl = q{life interval OPTIONS (column ':ttl')};
my $long_ago = 1000 * (time() - 60);
my $until_soon = "clock_timestamp() - to_timestamp($long_ago / 1000) + '2 s'";

# Each statement has keys of its own.  Those in "lease" exist, but their owner has expired.
sub create_tables
{
	my ($server, %hbase) = @_;
	for my $name (sort keys %hbase)
	{
		my $options = "SERVER $server OPTIONS (table_name '$hbase{$name}', family 'f'";
		$db->do(qq{SELECT htable_create_table('$server', '$hbase{$name}', '{"f": {"VERSIONS": 5}}')});
		$db->do("CREATE FOREIGN TABLE $name (" . ($name eq 'token' ? "$row, $ttl" : $row) . ") $options)");
		$db->do("CREATE FOREIGN TABLE ${name}_versions ($version) $options, shape 'versions')");
		$writer->do($_) for "CREATE FOREIGN TABLE api ($version, $ttl) $options, shape 'versions')",
			"INSERT INTO api SELECT mode || n, 'old', 100, $long_ago, $until_soon"
			. q{ FROM unnest('{through,transaction}'::text[]) mode, generate_series(1, 12) n},
			"INSERT INTO api SELECT mode || '-lease', NULL, 0, $long_ago"
			. q{ FROM unnest('{through,transaction}'::text[]) mode}
			. " UNION ALL SELECT 'live' || n, 'old', 100, $long_ago FROM generate_series(1, 50) n",
			"INSERT INTO api SELECT id, 'old', NULL, at + 1, $until_soon FROM api WHERE id LIKE '%-lease'",
			'DROP FOREIGN TABLE api';
		wait_for(60, sub { outcome($db, "SELECT count(*) FROM $name WHERE owner = 'old'") == 50 });
	}
	return;
}

sub check_writes
{
	my ($table, $mode) = @_;
	my $check = sub { is(outcome($db, $_[0] =~ s/\bT(?=\b|_)/$table/gr =~ s/#/$mode/gr), $_[1], $_[0]) };
	$db->do("SET htable_fdw.write_mode = '$mode'");
	$check->(q{INSERT INTO T VALUES ('#1', 'new', 1)}, 1);
	$check->(q{INSERT INTO T VALUES ('#2', 'new', 1), ('live1', 'new', 1) ON CONFLICT DO NOTHING}, 1);
	$check->(q{INSERT INTO T VALUES ('live1', 'new', 1)}, 'SQLSTATE 23505');
	$check->(q{INSERT INTO T VALUES ('#3', 'new', 1) ON CONFLICT (id) DO UPDATE SET uses = T.uses + 1 RETURNING uses},
		1) if $mode eq 'transaction';
	$check->(q{UPDATE T SET owner = 'late' WHERE id IN ('#4', '#5')}, 0);
	$check->(q{UPDATE T SET uses = uses + 1 WHERE id = '#6'}, 0);
	$check->(q{DELETE FROM T WHERE id = '#7'}, 0);
	$check->(q{UPDATE T SET uses = NULL WHERE id = '#-lease'}, 'SQLSTATE 23502');
	$check->(q{UPDATE T SET owner = 'new' WHERE id = '#-lease' AND owner IS NULL}, 1);
	$check->(qq{INSERT INTO T_versions VALUES ('#8', 'new', 1, $long_ago), ('live1', 'new', 1, $long_ago)}
		. ' ON CONFLICT DO NOTHING', 1);
	$check->(q{SELECT replace(id, '#', ''), owner, uses FROM T WHERE id LIKE '#%'},
		join '; ', '-lease,new,0', map {"$_,new,1"} 1, 2, $mode eq 'transaction' ? 3 : (), 8);
	return $db->do('RESET htable_fdw.write_mode');
}

my %rpcs;
for my $server (qw(hbase newer))
{
	my %hbase = map { $_ => $server eq 'newer' ? $_ : $t->table("$_$$") } qw(token plain);
	create_tables($server, %hbase);
	$db->do(q{SET htable_fdw.write_mode = 'transaction'});
	$rpcs{$server} = { map { $_->[0] => rpcs_of($db, $_->[1], server => $server) }
		[ update => q{UPDATE plain SET uses = 1 WHERE id = 'live2'} ],
		[ batch => q{UPDATE plain SET uses = uses + 1 WHERE id LIKE 'live%'} ],
		[ insert => q{INSERT INTO plain VALUES ('x' || random(), 'new', 1)} ],
		[ skip => q{INSERT INTO plain VALUES ('live1', 'new', 1) ON CONFLICT DO NOTHING} ] };
	for my $table (qw(token plain))
	{
		subtest "$server: $table in mode $_" => sub { check_writes($table, $_) } for qw(through transaction);
	}

	$db->do(q{SET htable_fdw.write_mode = 'transaction'});
	my $late = q{SET owner = 'late' WHERE id = 'transaction9'};
	is(outcome($db, "UPDATE token $late"), 0, "$server: an UPDATE by key finds no expired row");
	like(outcome($db, "UPDATE plain $late"), qr/^(?:0|SQLSTATE 40001)$/, '... nor writes one without a column :ttl');
	is(outcome($db, "UPDATE plain $late"), 0, '... where a retry finds none');
	$db->do($_) for q{ALTER TABLE token OPTIONS (exclusive 'on')},
		q{INSERT INTO token VALUES ('brief', 'new', 1, '3 s')}, 'BEGIN',
		q{UPDATE token SET uses = 2 WHERE id IN ('brief', 'live3')},
		q{SELECT FROM token WHERE id = 'brief' FOR UPDATE};
	wait_for(60, sub { !$t->connect->selectrow_array(q{SELECT true FROM token WHERE id = 'brief'}) });
	outcome($db, 'COMMIT');
	is(outcome($db, q{SELECT id FROM token WHERE id = 'brief'}), '', 'COMMIT revives no row of an exclusive table');
	$db->do($_) for 'RESET htable_fdw.write_mode', 'DROP FOREIGN TABLE token, plain, token_versions, plain_versions';
}

SKIP:
{
	skip 'older releases need other RPCs', 2 if release_is_before('2.5');
	is($rpcs{hbase}{skip}, raw_reads_omit_expired_cells() ? 1 : 2, 'only a newer release confirms a skipped row');
	delete $_->{skip} for values %rpcs;
	is_deeply($rpcs{newer}, $rpcs{hbase}, 'ordinary writes take no more RPCs on a newer release');
}
done_testing();
