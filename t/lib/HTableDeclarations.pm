# HTableDeclarations - random declarations of a foreign table, each with a local twin, and values for their columns.
#
# A declaration is a hash with `columns`, `key` (the key columns in the row key's order) and the table's `options`.
# A column has a `name`, a `type` of %types and its `options`, and may have these fields:
#
#	needed		it never gets NULL; with `not_null` it is declared so
#	generated	the expression of a stored generated column
#	fixed		statements never assign it, and this clause gives the twin its value
#	varies		it is fixed, and its values differ from the twin's
#
# random_declaration chooses everything.  A test that needs certain columns passes them to store_randomly.
package HTableDeclarations;

use strict;
use warnings;

use Exporter 'import';
use HTableUtils qw(chance pick);
use List::Util qw(shuffle);

our @EXPORT_OK = qw(locale_of_seed
	random_declaration pack_cells store_randomly store_key_part store_cell random_cell values_of literal_of
	column_definition create_foreign create_parent create_twin restrict_to_release);

# The type "small" needs this statement.
use constant CREATE_DOMAIN => 'CREATE DOMAIN public.small AS int CHECK (VALUE < 10)';

# The families that declarations use.  Only b keeps fewer versions than a test writes.  Only large tables have e.
use constant FAMILIES => { a => 1000, b => 1, c => 100, d => 1, e => 1 };

my @everywhere = qw(text postgres);
my @sorted = ('ordered', 'ordered order=desc', 'phoenix', 'phoenix order=desc');
my @unix_times = map { ("binary format=epoch_$_", "text format=epoch_$_") } qw(milliseconds microseconds nanoseconds);

# For each type: its values, and the ways to store it, as an encoding with further options.  A way that begins with
# "+" needs a terminator or a length in a row key, as encoding text does without a format.
my %types = (
	text => {
		values => [ "''", "'a'", "'ab'", "'b'", "'x y'", "'\xC3\xA9'", "'007'", "'NULL'", "'z'" ],
		ways => [ @everywhere, @sorted, qw(+binary +hive +json) ]
	},
	int4 => {
		values => [ -300, -1, 0, 1, 2, 7, 42, 1000 ],
		ways => [ @everywhere, @sorted, qw(binary +hive hive_binary +json), 'text format=0000',
			'+text format=canonical', 'binary unsigned=true length=3' ]
	},
	int8 => {
		values => [ -9000000000, -1, 0, 1, 3, 255, 9000000000 ],
		ways => [ @everywhere, @sorted, 'binary', 'binary', 'binary order=desc' ]
	},
	small => { values => [ 0, 1, 2, 9 ], ways => [ @everywhere, @sorted, 'binary' ] },
	int2 => { values => [ -1, 0, 1, 300 ], ways => [ @everywhere, @sorted, 'binary' ] },
	float8 => { values => [ -2.25, 0.5, 1.5, 1e300, "'-Infinity'" ], ways => [ @everywhere, @sorted, 'binary' ] },
	'numeric(8,2)' => {
		values => [ -12345.67, 0, 0.5, 7, 100 ],
		ways => [ @everywhere, 'phoenix', 'ordered order=desc', '+binary', '+text format=canonical' ]
	},
	bool => { values => [qw(true false)], ways => [ @everywhere, qw(binary phoenix hive_binary) ] },
	timestamptz => {
		values => [ map {"'$_+00'"} '2002-02-03 04:05:06.789', '2025-12-31 23:59:59',
			'2026-01-01', '2026-01-01 05:00', '1999-12-31', '1969-07-21' ],
		ways => [ @everywhere, @sorted, @unix_times, 'binary', 'binary order=desc', '+hive',
			'text format=epoch_milliseconds order=desc' ]
	},
	date => {
		values => [ "'1960-02-29'", "'2001-02-03'", "'2026-01-01'", "'2026-01-02'" ],
		ways => [ @everywhere, 'phoenix', 'hive', 'text format=YYYYMMDD', 'text format=DDMMYYYY',
			'binary format=epoch_days' ]
	},
	uuid => {
		values => [ map {"'${_}0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'"} qw(0 7 a f) ],
		ways => [ @everywhere, 'binary', 'text format=canonical' ]
	},
	bytea => { values => [ q{'\x01ff'}, q{'\x02'}, "'abc'" ], ways => [ @everywhere, qw(ordered +binary +hive) ] },
	'char(3)' => { values => [ "'a'", "'a b'", "'ab'", "'b'" ], ways => [@everywhere] },
	# The remaining types are never part of a row key.
	jsonb => { values => [ q('{"a": 1}'), q('[]'), q('"s"') ], ways => [ @everywhere, 'json' ], cells_only => 1 },
	'int4[]' => { values => [ "'{1,2}'", "'{7}'" ], ways => [ @everywhere, qw(hive json) ], cells_only => 1 },
	interval => { values => [ "'1 day'", "'-2 hours'" ], ways => [@everywhere], cells_only => 1 },
	map => { values => [ q('{"m_p": "1"}'), q('{"m_q": "", "m_r": "x"}'), q('{"m_p": "2", "m_q": "y"}') ] },
);

# Makes later declarations omit the ways that this release of the extension lacks.
sub restrict_to_release
{
	my ($version) = @_;
	my $ways = $types{timestamptz}{ways};
	@$ways = grep { !/epoch_(?:micro|nano)/ } @$ways if $version =~ /^1\.[0-6]$/;
	@$ways = grep { !/^text .*order=desc/ } @$ways if $version =~ /^(?:1\.\d+|2\.0)$/;
	return;
}

sub _type_names { return grep { $types{$_}{ways} } sort keys %types }

sub _sql_type { my ($column) = @_; return $column->{type} eq 'map' ? 'jsonb' : $column->{type} }

# Returns the values that a column can store, as typed SQL constants.
sub values_of
{
	my ($column) = @_;
	my $options = $column->{options} // {};
	my @values = @{ $column->{values} // $types{ $column->{type} }{values} };
	@values = grep { !/^-/ } @values if $options->{unsigned} || ($options->{format} // '') eq '0000';
	my $is_decimal_epoch = ($options->{encoding} // '') eq 'text' && ($options->{format} // '') =~ /^epoch/;
	# A Unix time in a row key has the number of digits that it has today, and a reversed one is not negative.
	@values = grep { !/^'19/ } @values
		if ($column->{is_key} || $options->{order}) && $is_decimal_epoch;
	# An empty row key is refused, and Phoenix stores an empty string as NULL.
	@values = grep { $_ ne "''" } @values if $column->{is_whole_key} || ($options->{encoding} // '') eq 'phoenix';
	return map { "($_)::" . _sql_type($column) } @values;
}

sub literal_of
{
	my ($column, $nulls) = @_;
	return !$column->{needed} && chance($nulls // 0.2) ? 'NULL::' . _sql_type($column) : pick(values_of($column));
}

# ---- storage ----

# Chooses a column's encoding and format, and returns whether its length varies.
sub _choose_way
{
	my ($column) = @_;
	my $way = pick(@{ $column->{ways} // $types{ $column->{type} }{ways} });
	my ($first, @options) = split ' ', $way =~ s/^\+//r;
	$column->{options} = { encoding => $first, map { split /=/ } @options };
	return $way =~ /^(?:\+|text$)/;
}

sub store_key_part
{
	my ($column, $is_last) = @_;
	my $varies = _choose_way($column);
	my $options = $column->{options};
	@$column{qw(needed not_null is_key)} = (1, $column->{not_null} // chance(0.6), 1);
	$options->{column} = ':key';
	return if !$varies || ($is_last && chance(0.8));
	my $is_number = $options->{encoding} eq 'binary' && $column->{type} =~ /^numeric/;
	if ($is_number || ($options->{encoding} =~ /^(?:text|binary)$/ && chance(0.2)))
	{
		$options->{length_prefix} = pick(qw(1 2 varint vint));
	}
	elsif ($column->{type} eq 'text' && $options->{encoding} eq 'text' && chance(0.3))
	{
		$options->{length} = 5;
	}
	else
	{
		$options->{terminator} = pick('#', '\x00');
	}
	return;
}

sub store_cell
{
	my ($column, @families) = @_;
	my $family = $column->{family} //= pick(@families);
	_choose_way($column) if $column->{type} ne 'map';
	$column->{options}{column} = $column->{type} eq 'map' ? "$family:m_*" : "$family:$column->{name}";
	return $column;
}

# Chooses how the given columns are stored, and returns a declaration in shape "row".  Those with `is_key` form the row
# key; a column's `ways` replace those of its type.  Options: `families` lists those that cells may use, and `is_salted`
# demands a salt.
sub store_randomly
{
	my ($columns, %wanted) = @_;
	my @key = grep { $_->{is_key} } @$columns;
	my @families = @{ $wanted{families} // pick(['a'], [qw(a b)], [qw(a b c)]) };
	$key[0]{is_whole_key} = 1 if @key == 1;
	store_key_part($_, $_ == $key[-1]) for @key;
	store_cell($_, @families) for grep { !$_->{is_key} && !$_->{options} } @$columns;
	my $salt = [ salt_buckets => pick(3, 9, $wanted{is_salted} ? () : 1) ];
	my %options = (family => 'a', @{ $wanted{is_salted} ? $salt : pick([], [], $salt, [ key_prefix => 'u#' ]) });
	return { columns => $columns, key => \@key, options => \%options, shape => 'row' };
}

sub random_cell
{
	my ($name, %fields) = @_;
	my $type = pick(_type_names(), qw(text text int4 int8));
	return { name => $name, type => $type, collate => $type eq 'text' && chance(0.5), %fields };
}

# ---- whole declarations ----

sub _random_key
{
	my @types = ((grep { !$types{$_}{cells_only} } _type_names()), qw(text text int4 int4 timestamptz));
	my @key = map { { name => "k$_", type => pick(@types), is_key => 1 } } 1 .. pick(1, 1, 2, 2, 3);
	$_->{collate} = chance(0.7) for grep { $_->{type} eq 'text' } @key;
	return @key;
}

sub _special
{
	my ($name, $type, $word, %fields) = @_;
	return { name => $name, type => $type, %fields, options => { column => $word } };
}

# An Avro record is read-only, so it is written through a second column for its cell.
sub _record_columns
{
	my $cell = pick(qw(a c)) . ':record';
	my $schema = '{"type": "record", "name": "R", "fields": [{"name": "n", "type": "int"}]}';
	return _special('bytes', 'bytea', $cell, values => [ q{'\x02'}, q{'\x04'} ]),
		{ name => 'record', type => 'jsonb', values => [ q('{"n": 1}'), q('{"n": 2}') ], is_read_only => 1,
			fixed => q{GENERATED ALWAYS AS (('{"n": ' || (get_byte(bytes, 0) / 2)::text || '}')::jsonb) STORED},
			options => { column => $cell, encoding => 'avro', schema => $schema } };
}

sub _vary_cells
{
	my ($declaration, @cells) = @_;
	for my $column (@cells)
	{
		$column->{options}{null} = 'N/A'
			if $column->{name} =~ /^c/ && $column->{options}{encoding} eq 'text' && chance(0.2);
		next if $column->{type} ne 'map' || chance(0.8);
		$column->{options}{map_encoding} = 'bigint';
		$column->{values} = [ q('{"m_p": 1}'), q('{"m_p": 2, "m_q": -5}') ];
	}
	my ($any) = grep { $_->{name} =~ /^c/ } @cells;
	push @{ $declaration->{constraints} }, "CHECK (num_nulls($any->{name}, k1) < 2)" if $any && chance(0.1);
	return;
}

sub _row_declaration
{
	my @key = _random_key();
	my @cells = map { random_cell("c$_") } 1 .. pick(0, 1, 1, 2, 3, 3, 5);
	my $is_stamped = @cells && chance(0.12);
	my $has_marker = $is_stamped || !@cells || chance(0.6);
	@{ $cells[0] }{qw(needed not_null)} = (1, chance(0.5)) if @cells && (!$has_marker || chance(0.2));
	my ($number) = grep { $_->{type} eq 'int4' } @cells;
	push @cells, { name => 'g', type => 'int8', generated => "$number->{name}::int8 * 2" } if $number && chance(0.4);
	unshift @key, { name => 'h', type => 'int4', is_key => 1, generated => 'abs(k1) % 3' }
		if $key[0]{type} eq 'int4' && chance(0.3);
	push @cells, { name => 'm', type => 'map' } if chance(0.4);
	push @cells, _special('w', 'map', 'd:') if chance(0.15);
	push @cells, _record_columns() if chance(0.08);
	push @cells, _special('at', 'int8', ':timestamp', is_clock => 1, needed => 1) if $is_stamped;
	push @cells, _special('seen', 'timestamptz', ':timestamp', fixed => 'DEFAULT now()', varies => 1,
		values => [ "'2001-01-01'", "'2200-01-01'" ]) if !$is_stamped && chance(0.2);
	push @cells, _special('ttl', 'interval', ':ttl', fixed => '') if chance(0.05);
	push @cells, _special('as_of', 'int8', ':as_of', fixed => 'DEFAULT 9223372036854775807', is_unsearchable => 1)
		if chance(0.05);
	my $declaration = store_randomly([ @key, @cells ]);
	_vary_cells($declaration, @cells);
	my $family = pick(map { $_->{options}{column} =~ /^([abc]):/ } @cells);
	$declaration->{options}{row_marker} = ($family // 'a') . ':_' if $has_marker;
	$declaration->{options}{extra_families} = 'a' if !$family && (@cells || chance(0.5));
	$declaration->{options}{row_ttl} = '1d' if $has_marker && !$is_stamped && chance(0.06);
	$declaration->{options}{insert_mode} = 'upsert' if !$is_stamped && chance(0.12);
	return $declaration;
}

# With `has_surplus`, family b is written more often than it keeps versions.
sub _versions_declaration
{
	my $has_surplus = chance(0.4);
	my @cells = (random_cell('c1', family => 'a', needed => 1), map { random_cell("c$_") } 2 .. pick(1, 2, 3));
	push @cells, random_cell('c0', family => 'b', is_surplus => 1) if $has_surplus;
	my $at = _special('at', 'int8', ':timestamp', is_clock => 1, needed => 1, is_unsearchable => $has_surplus);
	return { %{ store_randomly([ _random_key(), $at, @cells ], families => [qw(a c)]) },
		shape => 'versions', has_surplus => $has_surplus };
}

sub _cells_declaration
{
	my $value = random_cell('v', needed => 1);
	my $has_family = chance(0.5);
	_choose_way($value);
	$value->{options}{column} = ':value';
	my $declaration = store_randomly([ _random_key(), $value,
		_special('f', 'text', ':family', needed => 1, collate => 1, values => [ "'a'", $has_family ? () : "'c'" ]),
		_special('q', 'text', ':qualifier', needed => 1, collate => chance(0.5), values => [ "'a'", "'ab'", "'z'" ]),
		_special('at', 'int8', ':timestamp', is_clock => 1, needed => 1),
		chance(0.3) ? _special('kind', 'text', ':type', fixed => "DEFAULT 'Put'", values => [ "'Put'", "'x'" ]) : () ]);
	delete $declaration->{options}{family} unless $has_family;
	return { %$declaration, shape => 'cells' };
}

# $has_virtual_columns says that PostgreSQL supports them.
sub random_declaration
{
	my ($has_virtual_columns) = @_;
	my $declaration = pick((\&_row_declaration) x 7, (\&_versions_declaration) x 2, \&_cells_declaration)->();
	my $options = $declaration->{options};
	$options->{shape} = $declaration->{shape};
	$options->{write_mode} = pick(qw(through transaction transaction));
	$options->{exclusive} = 'on' if chance($options->{write_mode} eq 'transaction' ? 0.5 : 0.1);
	$options->{use_remote_estimate} = 'off' if chance(0.5);
	$options->{on_bad_value} = 'null' if chance(0.1);
	$options->{on_bad_key} = 'skip' if chance(0.1);
	$options->{batch_size} = 2 if chance(0.1);
	my ($part) = grep { $_->{name} eq 'k1' && $_->{type} ne 'small' } @{ $declaration->{key} };
	push @{ $declaration->{columns} }, { name => 'virtual', type => $part->{type}, generated => 'k1', is_virtual => 1 }
		if $part && chance(0.15) && $has_virtual_columns;
	if (chance(0.5))
	{
		$declaration->{columns} = [ shuffle @{ $declaration->{columns} } ];
		$options->{key} = join ', ', map { $_->{name} } @{ $declaration->{key} };
	}
	return $declaration;
}

my %widths = (bool => 1, int2 => 2, int4 => 4, small => 4, date => 4, int8 => 8, float8 => 8, timestamptz => 8,
	uuid => 16);

# Packs the cells of a declaration in shape "row" into one cell of each family, which is the row marker if it can be.
# Two of three columns get encoding "postgres", and a position if their width is fixed.  It draws no random number, so
# a seed gives the same tables in both layouts.  Returns the number of packed columns.
sub pack_cells
{
	my ($declaration, @except) = @_;
	my %is_excepted = map { $_ => 1 } @except, qw(bytes record);
	my @cells = grep { !$is_excepted{ $_->{name} } && $_->{type} ne 'map' && ($_->{options}{column} // '') =~ /^\w:/ }
		grep { $_->{options} } $declaration->{shape} eq 'row' ? @{ $declaration->{columns} } : ();
	# The time of a row needs a marker that each UPDATE writes.
	my $is_timed = $declaration->{options}{row_ttl} || grep { $_->{is_clock} } @{ $declaration->{columns} };
	my $qualifier = $is_timed ? 'packed' : '_';
	my (%elements, %ends);
	$cells[$_]{options} = { column => $cells[$_]{options}{column}, encoding => 'postgres' }
		for grep { $_ % 3 < 2 } keys @cells;
	my %width = map { $_ => $_->{options}{encoding} eq 'postgres' ? $widths{ $_->{type} } : undef } @cells;
	for my $column ((grep { $width{$_} } @cells), grep { !$width{$_} } @cells)
	{
		my $options = $column->{options};
		$options->{column} =~ s/:.*/:$qualifier/;
		$options->{element} = ++$elements{ $options->{column} };
		next if !$width{$column};
		$options->{position} = $ends{ $options->{column} } // 1;
		$ends{ $options->{column} } = $options->{position} + $width{$column};
	}
	return scalar @cells;
}

# ---- DDL ----

sub _option_list
{
	my ($options) = @_;
	return 'OPTIONS (' . join(', ', map {qq{"$_" '$options->{$_}'}} sort keys %$options) . ')';
}

sub column_definition
{
	my ($column, $is_foreign) = @_;
	return join ' ', $column->{name}, _sql_type($column),
		$is_foreign ? ($column->{options} ? _option_list($column->{options}) : ()) : $column->{fixed} // (),
		$column->{collate} ? 'COLLATE "C"' : (), $column->{not_null} ? 'NOT NULL' : (),
		$column->{generated} ? "GENERATED ALWAYS AS ($column->{generated})" : (),
		$column->{generated} && !$column->{is_virtual} ? 'STORED' : ();
}

# Returns the statements that create the foreign table.  Some of its attribute numbers may be those of dropped columns.
sub create_foreign
{
	my ($declaration, $name, $hbase_table) = @_;
	my @list = map { column_definition($_, 1) } @{ $declaration->{columns} };
	my @dropped = map {"dropped$_"} 1 .. ($declaration->{shape} eq 'row' ? pick(0, 0, 1, 3) : 0);
	my $options = _option_list({ %{ $declaration->{options} }, table_name => $hbase_table });
	splice @list, rand(@list + 1), 0, "$_ int" for @dropped;
	return "CREATE FOREIGN TABLE $name (" . join(', ', @list, @{ $declaration->{constraints} // [] })
		. ") SERVER hbase $options", map {"ALTER FOREIGN TABLE $name DROP $_"} @dropped;
}

# Returns the statements that create a partitioned table, whose only partition is the foreign table.
sub create_parent
{
	my ($declaration, $name, $partition, $hbase_table) = @_;
	my @list = map { column_definition({ %$_, fixed => undef }, 0) } @{ $declaration->{columns} };
	my @columns = $declaration->{options}{key} ? shuffle @{ $declaration->{columns} } : @{ $declaration->{columns} };
	return "CREATE TABLE $name (" . join(', ', @list) . ') PARTITION BY LIST (k1)',
		create_foreign({ %$declaration, columns => \@columns }, $partition, $hbase_table),
		"ALTER TABLE $name ATTACH PARTITION $partition DEFAULT";
}

# Returns the statement that creates the twin.  In shape "row" its primary key is the row key.
sub create_twin
{
	my ($declaration, $name) = @_;
	my @list = map { column_definition($_, 0) } @{ $declaration->{columns} };
	push @list, @{ $declaration->{constraints} // [] };
	push @list, 'PRIMARY KEY (' . join(', ', map { $_->{name} } @{ $declaration->{key} }) . ')'
		if $declaration->{shape} eq 'row' && !$declaration->{has_equal_keys};
	return "CREATE TABLE $name (" . join(', ', @list) . ')';
}

# Returns the language of a run's database; an empty one sorts by bytes.  The default seed has the commonest.
sub locale_of_seed { my ($seed) = @_; return ('', 'en-US', 'da-DK')[ $seed % 3 ] }

1;
