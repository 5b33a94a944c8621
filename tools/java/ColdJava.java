import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.hadoop.hbase.CompareOperator;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.CheckAndMutate;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.Delete;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.Put;
import org.apache.hadoop.hbase.client.Result;
import org.apache.hadoop.hbase.client.ResultScanner;
import org.apache.hadoop.hbase.client.Scan;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.filter.Filter;
import org.apache.hadoop.hbase.filter.FilterList;
import org.apache.hadoop.hbase.filter.FirstKeyOnlyFilter;
import org.apache.hadoop.hbase.filter.FuzzyRowFilter;
import org.apache.hadoop.hbase.filter.KeyOnlyFilter;
import org.apache.hadoop.hbase.filter.MultiRowRangeFilter;
import org.apache.hadoop.hbase.filter.SingleColumnValueFilter;
import org.apache.hadoop.hbase.util.Bytes;
import org.apache.hadoop.hbase.util.Pair;

/**
 * The Java side of the cold benchmark: the cheapest plain calls that give the guarantee of each statement, as listed in
 * bench/README.md.  A command is "NAME TABLE ARGUMENT...", and most arguments are row keys.
 */
final class ColdJava extends BenchSide {
    private static final byte[] SMALL = ColdTables.SMALL;
    private static final byte[] MARKER = ColdTables.MARKER;
    private static final byte[] N = ColdTables.N;
    private static final byte[] A = ColdTables.A;
    private static final byte[] X = ColdTables.X;

    private final Connection connection;
    private final ColdTables tables;
    private Table table;

    private ColdJava(Connection connection) throws IOException {
        this.connection = connection;
        tables = new ColdTables(connection);
    }

    static void main() throws Exception {
        try (Connection connection = HTool.connect()) {
            // The balancer could move two meters to one server.
            connection.getAdmin().balancerSwitch(false, true);
            try {
                ColdJava side = new ColdJava(connection);
                side.tables.placeMeters();
                side.serve();
            } finally {
                connection.getAdmin().balancerSwitch(true, true);
            }
        }
    }

    @Override
    String command(String[] word) throws Exception {
        if (word[0].equals("counters")) {
            return tables.counters();
        }
        TableName name = TableName.valueOf(word[1]);
        List<byte[]> keys = map(Arrays.asList(word).subList(2, word.length), key -> ColdTables.key(name, key));
        try (Table opened = connection.getTable(name)) {
            table = opened;
            switch (word[0]) {
                case "load": tables.load(name, Integer.parseInt(word[2])); break;
                case "restore": tables.restore(name); break;
                case "uncache": tables.uncache(name); break;
                case "upsert": table.put(map(keys, ColdJava::newRow)); break;
                case "upsert-text": upsertText(keys); break;
                case "insert": table.checkAndMutate(map(absent(keys), ColdJava::insertion)); break;
                case "insert-exclusive": table.put(map(absent(keys), ColdJava::newRow)); break;
                case "add": add(get(keys)); break;
                case "add-near": add(near(keys)); break;
                case "add-exclusive": table.put(map(get(keys), ColdJava::incremented)); break;
                case "set":
                    table.checkAndMutate(map(keys, key -> ifMarked(key).build(new Put(key).addColumn(SMALL, A, X))));
                    break;
                case "delete": table.checkAndMutate(map(keys, key -> ifMarked(key).build(new Delete(key)))); break;
                default: return query(word[0], keys);
            }
            return "done";
        }
    }

    private String query(String command, List<byte[]> arguments) throws IOException {
        byte[] first = arguments.isEmpty() ? null : arguments.get(0);
        switch (command) {
            case "get": return summary(get(arguments));
            case "near": return summary(near(arguments));
            case "scan":
                try (ResultScanner rows = table.getScanner(longScan())) {
                    return summary(rows);
                }
            case "page": return summary(scan(new Scan().withStartRow(first).setLimit(10)));
            case "descending": return descending(first, arguments.get(1));
            case "recent": return summary(recent(Long.parseLong(Bytes.toString(first))));
            case "skip": return summary(skip(first));
            case "newest-forward": return summary(newestForward(first));
            case "newest-reversed": return summary(newestReversed(first));
            case "filter": return summary(filter(first));
            case "blobs": return blobs(filter(first));
            case "count":
                return "" + scan(longScan().setFilter(keyOnly())
                    .setAttribute("hbase.mob.scan.raw", Bytes.toBytes(true))).size();
            case "count-markers": return "" + scan(new Scan().addColumn(SMALL, MARKER)).size();
            case "sum-changed":
                return "" + (get(arguments).size()
                    + scan(new Scan().addColumn(SMALL, N)).stream().mapToInt(ColdJava::counter).sum());
            default: throw new IllegalArgumentException("unknown command: " + command);
        }
    }

    private static <T, R> List<R> map(List<T> list, Function<T, R> function) {
        return list.stream().map(function).collect(Collectors.toList());
    }

    private static int counter(Result row) {
        byte[] value = row.getValue(SMALL, N);
        return value == null ? 0 : Bytes.toInt(value);
    }

    /** Returns count(*), sum(n), count(a) and max(a). */
    private static String summary(Iterable<Result> rows) {
        long count = 0, sum = 0, texts = 0;
        String max = "";
        for (Result row : rows) {
            String text = Bytes.toString(row.getValue(SMALL, A));
            count++;
            sum += counter(row);
            if (text != null) {
                texts++;
                max = text.compareTo(max) > 0 ? text : max;
            }
        }
        return count + "|" + sum + "|" + texts + "|" + max;
    }

    private static Filter keyOnly() {
        return new FilterList(new FirstKeyOnlyFilter(), new KeyOnlyFilter());
    }

    private static Scan longScan() {
        return new Scan().setCacheBlocks(false).setReadType(Scan.ReadType.STREAM);
    }

    private List<Result> scan(Scan scan) throws IOException {
        List<Result> rows = new ArrayList<>();
        try (ResultScanner scanner = table.getScanner(scan)) {
            scanner.forEach(rows::add);
        }
        return rows;
    }

    /** Returns the small columns of the rows that exist.  Only keys without them are looked up in the blob family. */
    private List<Result> get(List<byte[]> keys) throws IOException {
        boolean isWide = table.getName().getNameAsString().matches("cold_(wide|bodies)");
        List<Result> rows = new ArrayList<>(Arrays.asList(table.get(map(keys,
            key -> isWide ? new Get(key).addColumn(SMALL, A).addColumn(SMALL, N) : new Get(key).addFamily(SMALL)))));
        if (isWide || ColdTables.hasBlobs(table.getName())) {
            List<Get> again = new ArrayList<>();
            for (int i = 0; i < keys.size(); i++) {
                if (rows.get(i).isEmpty()) {
                    again.add(new Get(keys.get(i)).setFilter(keyOnly()));
                }
            }
            Collections.addAll(rows, table.get(again));
        }
        rows.removeIf(Result::isEmpty);
        return rows;
    }

    private List<Result> near(List<byte[]> keys) throws IOException {
        return scan(new Scan().withStartRow(keys.get(0)).withStopRow(keys.get(keys.size() - 1), true)
            .setReadType(Scan.ReadType.PREAD).setFilter(
                new MultiRowRangeFilter(map(keys, key -> new MultiRowRangeFilter.RowRange(key, true, key, true)))));
    }

    /** Returns the number of rows, and the first and the last text. */
    private String descending(byte[] start, byte[] stop) throws IOException {
        List<String> texts = map(scan(new Scan().withStartRow(start).withStopRow(stop)
            .setReadType(Scan.ReadType.PREAD)), row -> Bytes.toString(row.getValue(SMALL, A)));
        Collections.reverse(texts);
        return texts.size() + "|" + texts.get(0) + "|" + texts.get(texts.size() - 1);
    }

    /** A row that has all its columns within the time range is whole.  The others are read again. */
    private List<Result> recent(long since) throws IOException {
        var byWholeness = scan(new Scan().setTimeRange(since, Long.MAX_VALUE)).stream()
            .collect(Collectors.partitioningBy(row -> row.containsColumn(SMALL, A) && row.containsColumn(SMALL, N)));
        List<Result> rows = get(map(byWholeness.get(false), Result::getRow));
        rows.addAll(byWholeness.get(true));
        return rows;
    }

    /** Returns the rows whose keys have these bytes after any prefix of two. */
    private List<Result> skip(byte[] infix) throws IOException {
        byte[] pattern = Bytes.add(new byte[2], infix);
        return scan(new Scan().setReadType(Scan.ReadType.PREAD).setFilter(
            new FuzzyRowFilter(List.of(new Pair<>(pattern, Arrays.copyOf(new byte[] {1, 1}, pattern.length))))));
    }

    private static Filter hasCounter(byte[] digits) {
        return new SingleColumnValueFilter(SMALL, N, CompareOperator.EQUAL,
            Bytes.toBytes(Integer.parseInt(Bytes.toString(digits))));
    }

    /** Returns the last row with this counter of each prefix of two bytes, by one scan. */
    private Iterable<Result> newestForward(byte[] digits) throws IOException {
        Map<String, Result> last = new HashMap<>();
        try (ResultScanner rows = table.getScanner(longScan().setFilter(hasCounter(digits)))) {
            rows.forEach(row -> last.put(Bytes.toString(row.getRow(), 0, 2), row));
        }
        return last.values();
    }

    /** Returns the same rows by a reversed scan for each. */
    private List<Result> newestReversed(byte[] digits) throws IOException {
        List<Result> rows = new ArrayList<>();
        byte[] before = new byte[0];
        while (rows.addAll(scan(new Scan().setReversed(true).withStartRow(before, before.length == 0).setOneRowLimit()
            .setFilter(hasCounter(digits))))) {
            before = Bytes.head(rows.get(rows.size() - 1).getRow(), 2);
        }
        return rows;
    }

    private List<Result> filter(byte[] text) throws IOException {
        SingleColumnValueFilter filter = new SingleColumnValueFilter(SMALL, A, CompareOperator.EQUAL, text);
        filter.setFilterIfMissing(true);
        return scan(new Scan().addFamily(SMALL).setFilter(filter));
    }

    private String blobs(List<Result> matches) throws IOException {
        List<Result> rows = Arrays.asList(table.get(map(matches, row -> new Get(row.getRow()))));
        return summary(rows) + "|"
            + rows.stream().mapToInt(row -> row.getValue(ColdTables.LARGE, ColdTables.BODY).length).sum();
    }

    private List<byte[]> absent(List<byte[]> keys) throws IOException {
        if (!get(keys).isEmpty()) {
            throw new IOException("duplicate key");
        }
        return keys;
    }

    private static Put newRow(byte[] key) {
        return ColdTables.marked(new Put(key), 2).addColumn(SMALL, A, X);
    }

    /** Also writes a number as text, and keeps a stored spelling of it, such as "02". */
    private void upsertText(List<byte[]> keys) throws IOException {
        byte[] column = Bytes.toBytes("m");
        Result[] stored = table.get(map(keys, key -> new Get(key).addColumn(SMALL, column)));
        List<Put> puts = map(keys, ColdJava::newRow);
        for (int i = 0; i < stored.length; i++) {
            String text = Bytes.toString(stored[i].value());
            boolean isSame = text != null && Integer.parseInt(text) == 2;
            puts.get(i).addColumn(SMALL, column, Bytes.toBytes(isSame ? text : "2"));
        }
        table.put(puts);
    }

    private static CheckAndMutate insertion(byte[] key) {
        return CheckAndMutate.newBuilder(key).ifNotExists(SMALL, MARKER).build(newRow(key));
    }

    private static CheckAndMutate.Builder ifMarked(byte[] key) {
        return CheckAndMutate.newBuilder(key).ifEquals(SMALL, MARKER, X);
    }

    private static Put incremented(Result row) {
        return ColdTables.marked(new Put(row.getRow()), counter(row) + 1);
    }

    private void add(List<Result> rows) throws IOException {
        table.checkAndMutate(map(rows, row ->
            CheckAndMutate.newBuilder(row.getRow()).ifEquals(SMALL, N, row.getValue(SMALL, N))
                .build(incremented(row))));
    }
}
