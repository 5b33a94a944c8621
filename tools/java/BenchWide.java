import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.zip.CRC32;
import org.apache.hadoop.hbase.Cell;
import org.apache.hadoop.hbase.CellUtil;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.BufferedMutator;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.Durability;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.Put;
import org.apache.hadoop.hbase.client.Result;
import org.apache.hadoop.hbase.client.ResultScanner;
import org.apache.hadoop.hbase.client.Scan;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.filter.ColumnRangeFilter;
import org.apache.hadoop.hbase.filter.FuzzyRowFilter;
import org.apache.hadoop.hbase.util.Bytes;
import org.apache.hadoop.hbase.util.Pair;

/**
 * The Java side of bench/wide, which also writes its tables.  Times are in ms since 1970.
 *
 * <pre>
 * bench_inbox    key: user; qualifier: Long.MAX_VALUE less the time; value: the message
 * bench_counter  key: user; qualifier: an item's number, 8 bytes; value: a counter
 * bench_event    key: salt (1 byte), time (8), user (6); cells "kind" and "page"
 *
 * create                              the tables, empty
 * fill USER CELLS NEWEST STEP         messages up to the time NEWEST, and counters of the even items from 0
 * events ROWS USERS FROM STEP         events from the time FROM
 * flush                               flushes the tables, and reads them into the block cache
 * drop
 * digest TABLE USER                   the number of a row's cells, and a checksum of their qualifiers and values
 * rpcs                                the region server's count of RPCs, without this one
 *
 * first USER N...                     the newest messages, once for each N
 * before USER TIME...                 the newest messages before each time
 * insert USER TIME...                 a Put for each
 * increment USER ITEM...              an Increment by 1 for each
 * search USER N...                    the user's events by time, once for each N
 * </pre>
 */
final class BenchWide extends BenchSide {
    private static final TableName INBOX = TableName.valueOf("bench_inbox");
    private static final TableName COUNTER = TableName.valueOf("bench_counter");
    private static final TableName EVENT = TableName.valueOf("bench_event");
    private static final TableName METER = TableName.valueOf("bench_meter");
    private static final byte[] CF = BenchLoad.CF;
    private static final byte[] KIND = Bytes.toBytes("kind");
    private static final byte[] PAGE = Bytes.toBytes("page");

    // bench/wide has the same page size and messages.
    private static final int PAGE_CELLS = 20;
    private static final String PADDING = "x".repeat(137);

    private static final int SALTS = 16;
    private static final byte[][] EVENT_SPLITS = {{4}, {8}, {12}};
    private static final int USER_OFFSET = 1 + Long.BYTES;
    private static final int CELLS_PER_RESULT = 1000;

    private final Connection connection;

    private BenchWide(Connection connection) {
        this.connection = connection;
    }

    static void main() throws Exception {
        try (Connection connection = HTool.connect()) {
            new BenchWide(connection).serve();
        }
    }

    @Override
    String command(String[] word) throws Exception {
        switch (word[0]) {
            case "create": create(); return "";
            case "fill": fill(Bytes.toBytes(word[1]), numbers(word, 2)); return "";
            case "events": fillEvents(numbers(word, 1)); return "";
            case "flush": flush(); return "";
            case "drop": drop(); return "";
            case "digest":
                byte[] row = Bytes.toBytes(word[2]);
                return digest(TableName.valueOf(word[1]), new Scan().withStartRow(row).withStopRow(row, true));
            case "rpcs": return Long.toString(rpcs());
            case "first": return repeat(INBOX, word, (table, user, n, found) -> page(table, new Get(user), found));
            case "before": return repeat(INBOX, word, BenchWide::pageBefore);
            case "insert": return repeat(INBOX, word, (table, user, time, found) -> table.put(message(user, time)));
            case "increment":
                return repeat(COUNTER, word,
                    (table, user, item, found) -> table.incrementColumnValue(user, CF, Bytes.toBytes(item), 1));
            case "search": return repeat(EVENT, word, (table, user, n, found) -> search(table, user, found));
            default: throw new IllegalArgumentException("unknown command: " + word[0]);
        }
    }

    private static long[] numbers(String[] word, int from) {
        return Arrays.stream(word, from, word.length).mapToLong(Long::parseLong).toArray();
    }

    // ---- the measured operations ----

    private interface Operation {
        void run(Table table, byte[] user, long number, StringJoiner found) throws IOException;
    }

    /** Runs an operation for each number of the command, and returns all values that it has read. */
    private String repeat(TableName name, String[] word, Operation operation) throws IOException {
        StringJoiner found = new StringJoiner("|");
        try (Table table = connection.getTable(name)) {
            for (long number : numbers(word, 2)) {
                operation.run(table, Bytes.toBytes(word[1]), number, found);
            }
        }
        return found.toString();
    }

    private static byte[] reversed(long time) {
        return Bytes.toBytes(Long.MAX_VALUE - time);
    }

    private static Put message(byte[] user, long time) {
        return new Put(user).addColumn(CF, reversed(time), Bytes.toBytes(time + PADDING));
    }

    private static void page(Table table, Get get, StringJoiner found) throws IOException {
        for (Cell cell : table.get(get.addFamily(CF).setMaxResultsPerColumnFamily(PAGE_CELLS)).rawCells()) {
            long time = Long.MAX_VALUE - Bytes.toLong(cell.getQualifierArray(), cell.getQualifierOffset());
            found.add(Long.toString(time))
                .add(Bytes.toString(cell.getValueArray(), cell.getValueOffset(), cell.getValueLength()));
        }
    }

    private static void pageBefore(Table table, byte[] user, long time, StringJoiner found) throws IOException {
        page(table, new Get(user).setFilter(new ColumnRangeFilter(reversed(time), false, null, false)), found);
    }

    private static void search(Table table, byte[] user, StringJoiner found) throws IOException {
        byte[] key = Bytes.add(new byte[USER_OFFSET], user);
        // In the mask, 1 stands for any byte.
        byte[] mask = new byte[key.length];
        Arrays.fill(mask, 0, USER_OFFSET, (byte) 1);
        Scan scan = new Scan().setFilter(new FuzzyRowFilter(List.of(new Pair<>(key, mask))));
        Map<Long, String> byTime = new TreeMap<>();
        try (ResultScanner rows = table.getScanner(scan)) {
            for (Result row : rows) {
                byTime.put(Bytes.toLong(row.getRow(), 1),
                    Bytes.toString(row.getValue(CF, KIND)) + "|" + Bytes.toString(row.getValue(CF, PAGE)));
            }
        }
        byTime.forEach((time, values) -> found.add(time + "|" + values));
    }

    // ---- the tables ----

    private Tables tables() throws IOException {
        return new Tables(connection.getAdmin(), connection);
    }

    private void create() throws Exception {
        for (TableName name : List.of(INBOX, COUNTER, METER)) {
            tables().create(name, "cf", new byte[0][]);
        }
        tables().create(EVENT, "cf", EVENT_SPLITS);
        tables().load(METER, "ColdMeter", true);
    }

    private void write(TableName name, long count, LongFunction<Put> puts) throws IOException {
        try (BufferedMutator out = connection.getBufferedMutator(name)) {
            for (long i = 0; i < count; i++) {
                // The tables are flushed, so no WAL is needed.
                out.mutate(puts.apply(i).setDurability(Durability.SKIP_WAL));
            }
        }
    }

    private void fill(byte[] user, long[] numbers) throws IOException {
        long cells = numbers[0], newest = numbers[1], step = numbers[2];
        write(INBOX, cells, i -> message(user, newest - i * step));
        write(COUNTER, cells, i -> new Put(user).addColumn(CF, Bytes.toBytes(2 * i), Bytes.toBytes(i)));
    }

    /** The salt depends on the time, so a user's events lie in all regions. */
    private void fillEvents(long[] numbers) throws IOException {
        long rows = numbers[0], users = numbers[1], from = numbers[2], step = numbers[3];
        write(EVENT, rows, i -> {
            long time = from + i * step;
            byte[] salt = {(byte) Math.floorMod(Long.toString(time).hashCode(), SALTS)};
            return new Put(Bytes.add(salt, Bytes.toBytes(time), Bytes.toBytes(String.format("u%05d", i % users))))
                .addColumn(CF, KIND, Bytes.toBytes(i % 7 == 0 ? "buy" : "view"))
                .addColumn(CF, PAGE, Bytes.toBytes("/page/" + i));
        });
    }

    private void flush() throws Exception {
        for (TableName name : List.of(INBOX, COUNTER, EVENT)) {
            tables().flush(name);
            tables().compact(name);
            digest(name, new Scan());
        }
    }

    private void drop() throws Exception {
        for (TableName name : List.of(INBOX, COUNTER, EVENT, METER)) {
            tables().drop(name);
        }
    }

    private String digest(TableName name, Scan scan) throws IOException {
        CRC32 checksum = new CRC32();
        long cells = 0;
        try (Table table = connection.getTable(name);
             ResultScanner parts = table.getScanner(scan.setBatch(CELLS_PER_RESULT))) {
            for (Result part : parts) {
                for (Cell cell : part.rawCells()) {
                    checksum.update(CellUtil.cloneQualifier(cell));
                    checksum.update(CellUtil.cloneValue(cell));
                    cells++;
                }
            }
        }
        return cells + " cells with checksum " + checksum.getValue();
    }

    /** Returns the third of {@link ColdMeter}'s counters. */
    private long rpcs() throws IOException {
        try (Table table = connection.getTable(METER)) {
            return Bytes.toLong(table.get(new Get(CF)).value(), 2 * Long.BYTES);
        }
    }
}
