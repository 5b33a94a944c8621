# HTableAppend - transactions that append unique numbers to lists, and a checker of their dependencies, after Elle.
#
#	$run = HTableAppend->new($t, $pg)	begins backups on an HTableNode, and creates the tables
#	$run->play($level, $each_moment)	runs the clients until $each_moment returns false, and returns the anomalies
#	$run->outcomes						counts the outcomes so far: "committed", "unknown", or an SQLSTATE
#
# One table is packed, one also has a cell of its own and a unique index, one is under a parent, and one is local.  They
# are read by key, by index, by range and whole.  A read of several keys includes the absent ones.
package HTableAppend;

use strict;
use warnings;

use HTableNode qw(eventually);
use HTableUtils qw(chance pick);
use HTableWorkers;
use JSON::PP qw(decode_json encode_json);
use List::Util qw(any uniq);
use Time::HiRes qw(sleep time);

# The clients use two groups of keys at a time, so that the lists stay short.
use constant { CLIENTS => 5, KEYS_PER_GROUP => 3, SECONDS_PER_GROUP => 1 };

my @TABLES = qw(plain own parent near);

sub new
{
	my ($class, $t, $pg) = @_;
	my $self = bless { pg => $pg, started => time }, $class;
	$t->make_server($pg->db, 'hbase');
	$pg->run(q{CALL htable_backup(ttl => '14 days')});
	for my $table (@TABLES)
	{
		my ($unique, $storage) = $table eq 'own' ? qw(UNIQUE EXTERNAL) : ('', 'EXTENDED');
		$pg->run("CREATE TABLE $table (id int PRIMARY KEY, fixed int, moving int, list text);"
			. " CREATE $unique INDEX ON $table (fixed); CREATE INDEX ON $table (moving);"
			. " ALTER TABLE $table ALTER list SET STORAGE $storage;"
			. " INSERT INTO $table SELECT -g, -g, -g, '' FROM generate_series(1, 3000) g; ANALYZE $table");
		next if $table eq 'near';
		push @{ $self->{hbase_tables} }, $t->table("$table$$");
		$pg->run("SELECT htable_move('$table', 'hbase', '$self->{hbase_tables}[-1]')");
	}
	$pg->run(q{SELECT htable_add_parent('parent')});
	return $self;
}

sub hbase_tables { return @{ $_[0]{hbase_tables} } }

sub _current_group { return int((time - $_[0]{started}) / SECONDS_PER_GROUP) }

# Returns a key that the clients are using.
sub current_key { return ($_[0]->_current_group + 1) * KEYS_PER_GROUP }

# ---- the clients ----

sub _append
{
	my ($self, $db, $transaction, $group) = @_;
	my ($table, $id) = (pick(@TABLES), $group * KEYS_PER_GROUP + int rand KEYS_PER_GROUP);
	my ($number, $moving) = ("$$-" . ++$self->{appends}, $group * 100 + int rand 100);
	my $change = "SET list = t.list || ' $number'" . pick('', ", moving = $moving");
	push @{ $transaction->{steps} }, { key => "$table $id", appends => $number };
	return if chance(0.7) && $db->do("UPDATE $table t $change WHERE " . pick(qw(id id fixed)) . " = $id") > 0;
	return $db->do("INSERT INTO $table AS t VALUES ($id, $id, $moving, ' $number')"
		. (chance(0.8) ? " ON CONFLICT (id) DO UPDATE $change" : ''));
}

sub _read
{
	my ($self, $db, $transaction, $group) = @_;
	my @ids = map { $group * KEYS_PER_GROUP + $_ } 0 .. KEYS_PER_GROUP - 1;
	@ids = pick(@ids) if chance(0.5);
	my $where = @ids == 1 ? pick('id', 'fixed') . " = $ids[0]" : chance(0.05) ? "id + 0 BETWEEN $ids[0] AND $ids[-1]"
		: pick("id BETWEEN $ids[0] AND $ids[-1]", "moving BETWEEN $group * 100 AND $group * 100 + 99");
	my @tables = uniq pick(@TABLES), pick(@TABLES);
	my $rows = $db->selectall_arrayref(join ' UNION ALL ',
		map {"SELECT '$_ ' || id, list FROM $_ WHERE $where"} @tables);
	my %found = map {@$_} @$rows;
	$transaction->{has_row_twice} = 1 if keys %found != @$rows;
	for my $table (@tables)
	{
		push @{ $transaction->{steps} }, map { +{ key => "$table $_", sees => $found{"$table $_"} // '' } } @ids;
	}
	return;
}

sub _transaction
{
	my ($self, $level) = @_;
	my $db = $self->{pg}->db;
	my $transaction = { began => time, steps => [] };
	my $commits = 0;
	my $has_committed = eval {
		$db->do("BEGIN ISOLATION LEVEL $level");
		for (1 .. pick(1, 1, 2, 3, 4, 5))
		{
			my $step = chance(0.45) ? \&_append : \&_read;
			$self->$step($db, $transaction, $self->_current_group + int rand 2);
			sleep pick(0, 0, 0, 0.002, 0.02);
		}
		$commits = 1;
		$db->do('COMMIT');
	};
	my $state = $db->state;
	$transaction->{ended} = time;
	$transaction->{outcome} = $has_committed ? 'committed' : $commits && $state !~ /^(?:40001|40P01|23505|57014)$/
		? 'unknown' : $state;
	# A cancel can hit ROLLBACK too.
	eventually(sub { !$db->ping || $db->pg_ping == 1 || eval { $db->do('ROLLBACK'); 0 } }) if !$has_committed;
	return 'transaction ' . encode_json($transaction), "outcome $transaction->{outcome}";
}

sub outcomes
{
	my ($self) = @_;
	my %counts = (committed => 0);
	$counts{$_}++ for $self->{workers}->logged('outcome');
	return \%counts;
}

sub play
{
	my ($self, $level, $each_moment) = @_;
	my $workers = $self->{workers} = HTableWorkers->new($self->{pg});
	$self->{started} -= 2 * SECONDS_PER_GROUP;    # The keys of an earlier run are not used again.
	my $first_key = $self->_current_group * KEYS_PER_GROUP;
	my @pids = map { $workers->start("client$_", sub { $self->_transaction($level) }) } 1 .. CLIENTS;
	sleep 0.05 while $each_moment->();
	die "a client has died\n" if $workers->stop(@pids);
	my $sql = join ' UNION ALL ', map {"SELECT '$_ ' || id, list FROM $_ WHERE id >= $first_key"} @TABLES;
	my $rows = eventually(sub { eval { $self->{pg}->db->selectall_arrayref($sql) } }, 300) or die "$@\n";
	return anomalies([ map { decode_json($_) } $workers->logged('transaction') ],
		{ map { $_->[0] => [ split ' ', $_->[1] ] } @$rows });
}

# ---- the checker ----

# Returns whether a graph, given as the successors of each node, has a cycle.
sub _has_cycle
{
	my ($edges) = @_;
	my %predecessors = map { $_ => 0 } keys %$edges;
	$predecessors{$_}++ for map {@$_} values %$edges;
	my @free = grep { !$predecessors{$_} } keys %predecessors;
	while (defined(my $node = pop @free))
	{
		delete $predecessors{$node};
		push @free, grep { !--$predecessors{$_} } @{ $edges->{$node} // [] };
	}
	return scalar %predecessors;
}

# Checks what a transaction has read, and adds its dependencies.
sub _check_reads
{
	my ($check, $n) = @_;
	my ($history, $writer, $found) = @$check{qw(history writer found)};
	my %own;
	for my $step (@{ $history->[$n]{steps} })
	{
		$own{ $step->{key} } .= " $step->{appends}", next if $step->{appends};
		my ($seen, $own, $order) = ($step->{sees}, $own{ $step->{key} } // '', $check->{lists}{ $step->{key} } // []);
		$found->{'own write missing'}++, next if $seen !~ s/\Q$own\E$//;
		my @seen = split ' ', $seen;
		$found->{'read of a list that was never committed'}++, next
			if @seen > @$order || "@seen" ne "@$order[ 0 .. $#seen ]";
		next if !$check->{counts}[$n];
		my ($before, $after) = @$writer{ $seen[-1] // '', $order->[@seen] // '' };
		push @{ $check->{precedes}{$before} }, $n if defined $before;
		next if !defined $after || $after == $n;
		push @{ $check->{misses}{$n} }, $after;
		$found->{'stale read'}++
			if $history->[$after]{outcome} eq 'committed' && $history->[$after]{ended} < $history->[$n]{began};
	}
	return;
}

# Returns the sorted names of the anomalies in a history that has ended with these lists.
sub anomalies
{
	my ($history, $lists) = @_;
	my $check = { history => $history, lists => $lists, map { $_ => {} } qw(writer found precedes misses) };
	my ($writer, $found, $precedes, $misses) = @$check{qw(writer found precedes misses)};
	my %stored;
	$found->{'append stored twice'}++ if grep { $stored{$_}++ } map {@$_} values %$lists;
	for my $n (0 .. $#$history)
	{
		my $outcome = $history->[$n]{outcome};
		my @numbers = map { $_->{appends} // () } @{ $history->[$n]{steps} };
		my $kept = grep { $stored{$_} } @numbers;
		$writer->{$_} = $n for @numbers;
		$check->{counts}[$n] = $outcome eq 'committed' || $kept;
		$found->{'row returned twice'}++ if $history->[$n]{has_row_twice};
		$found->{'lost write'}++ if $check->{counts}[$n] && $kept < @numbers;
		$found->{'failed transaction stored'}++ if $kept && !any { $outcome eq $_ } qw(committed unknown);
	}
	for my $order (values %$lists)
	{
		my @writers = map { $writer->{$_} } @$order;
		push @{ $precedes->{ $writers[ $_ - 1 ] } }, $writers[$_]
			for grep { $writers[$_] != $writers[ $_ - 1 ] } 1 .. $#writers;
	}
	_check_reads($check, $_) for 0 .. $#$history;

	# Snapshot isolation allows only cycles with two successive anti-dependencies.  A node "N missed" is reached by one.
	my (%all, %forbidden);
	for my $n (0 .. $#$history)
	{
		my ($later, $missed) = map { $_->{$n} // [] } $precedes, $misses;
		$all{$n} = [ @$later, @$missed ];
		$forbidden{$n} = [ @$later, map {"$_ missed"} @$missed ];
		$forbidden{"$n missed"} = $later;
	}
	$found->{ _has_cycle(\%forbidden) ? 'cycle that snapshot isolation forbids' : 'write skew' }++ if _has_cycle(\%all);
	return [ sort keys %$found ];
}

1;
