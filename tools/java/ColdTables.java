import java.io.IOException;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.apache.hadoop.hbase.ServerName;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.BufferedMutator;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.Delete;
import org.apache.hadoop.hbase.client.Durability;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.Mutation;
import org.apache.hadoop.hbase.client.Put;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.client.TableDescriptorBuilder;
import org.apache.hadoop.hbase.util.Bytes;

/**
 * Loads the tables of the cold benchmark, which bench/README.md describes, and reads the region servers' counters.
 *
 * A table is named cold_KIND, and Phoenix's copy of it cold_KIND_phoenix.  Row keys have eight digits.  Row i has the
 * key 2i, so odd keys are absent.  Each table has a snapshot of the same name, which undoes the benchmark's writes.
 */
final class ColdTables {
    static final byte[] SMALL = Bytes.toBytes("f");
    static final byte[] LARGE = Bytes.toBytes("d");
    static final byte[] MARKER = Bytes.toBytes("_0");
    static final byte[] N = Bytes.toBytes("n");
    static final byte[] A = Bytes.toBytes("a");
    static final byte[] BODY = Bytes.toBytes("body");
    static final byte[] X = Bytes.toBytes("x");

    private static final TableName METER = TableName.valueOf("cold_meter");
    private static final String STORAGE = ",DATA_BLOCK_ENCODING=FAST_DIFF,COMPRESSION=SNAPPY,BLOOMFILTER=ROW";
    private static final int REGIONS = 4;
    private static final int OVERLAPPING_FILES = 5;
    private static final int TEXT_BYTES = 96;
    private static final int BLOB_BYTES = 70_000;
    private static final int BODY_BYTES = 100_000;
    private static final int WIDE_CELLS = 20_000;
    private static final int DAYS = 8;
    private static final long DAY_MS = 86_400_000;

    // bench/lib/Bench/ColdLines.pm relies on these.
    private static final int BUCKETS = 8;
    private static final int PREFIXES = 50;
    private static final int KEYS_PER_PREFIX = 1_000_000;
    private static final int RECENT_ROWS = 1250;
    private static final int BLOB_ONLY_KEY = 90_000_000;
    private static final long RECENT_MS = 1_700_000_000_000L;

    private final Connection connection;
    private final Admin admin;
    private final Tables tables;
    private int servers;

    ColdTables(Connection connection) throws IOException {
        this.connection = connection;
        admin = connection.getAdmin();
        tables = new Tables(admin, connection);
    }

    private static String kind(TableName name) {
        return name.getNameAsString().split("_")[1];
    }

    static boolean hasBlobs(TableName name) {
        return kind(name).equals("docs") || kind(name).equals("mob");
    }

    /** Returns a row key.  The salt is that of Phoenix's SaltingUtil. */
    static byte[] key(TableName name, String digits) {
        byte[] key = Bytes.toBytes(digits);
        return kind(name).equals("salted")
            ? Bytes.add(new byte[] {(byte) Math.abs(Arrays.hashCode(key) % BUCKETS)}, key) : key;
    }

    private static byte[] key(TableName name, int number) {
        return key(name, Integer.toString(100_000_000 + number).substring(1));
    }

    /** Returns random letters that sort before "x", of which the last quarter can be compressed. */
    private static byte[] text(int seed, int length) {
        SplittableRandom random = new SplittableRandom(seed);
        byte[] text = new byte[length];
        for (int i = 0; i < length; i++) {
            text[i] = (byte) ('a' + (i < length * 3 / 4 ? random.nextInt(16) : 0));
        }
        return text;
    }

    static Put marked(Put put, int n) {
        return put.addColumn(SMALL, MARKER, X).addColumn(SMALL, N, Bytes.toBytes(n));
    }

    private static Put row(TableName name, int number, int daysAgo) {
        Put put = marked(new Put(key(name, number), RECENT_MS - daysAgo * DAY_MS), 1);
        if (hasBlobs(name)) {
            return put.addColumn(SMALL, A, Bytes.toBytes("s" + number % 100))
                .addColumn(LARGE, BODY, text(number, BLOB_BYTES));
        }
        if (kind(name).equals("bodies")) {
            put.addColumn(SMALL, BODY, text(number, BODY_BYTES));
        }
        for (int i = kind(name).equals("wide") ? WIDE_CELLS : 0; i > 0; i--) {
            put.addColumn(SMALL, Bytes.toBytes("u" + i), text(i, TEXT_BYTES / 4));
        }
        return put.addColumn(SMALL, A, text(number, TEXT_BYTES));
    }

    /** Writes one HFile in each store that the mutations concern. */
    private void writeFile(TableName name, int count, IntFunction<Mutation> mutation) throws IOException {
        try (BufferedMutator out = connection.getBufferedMutator(name)) {
            for (int i = 0; i < count; i++) {
                out.mutate(mutation.apply(i).setDurability(Durability.SKIP_WAL));
            }
        }
        tables.flush(name);
    }

    private void create(TableName name, int endKey) throws Exception {
        boolean salted = kind(name).equals("salted");
        byte[][] splits = new byte[(salted ? BUCKETS : REGIONS) - 1][];
        Arrays.setAll(splits, i -> salted ? new byte[] {(byte) (i + 1)} : key(name, endKey / REGIONS * (i + 1)));
        if (name.getNameAsString().endsWith("_phoenix")) {
            try (java.sql.Connection phoenix = DriverManager.getConnection("jdbc:phoenix")) {
                phoenix.createStatement().execute("DROP TABLE IF EXISTS \"" + name + '"');
                phoenix.createStatement().execute("CREATE TABLE \"" + name + "\" (k VARCHAR PRIMARY KEY,"
                    + " \"f\".\"n\" UNSIGNED_INT, \"f\".\"a\" VARCHAR) COLUMN_ENCODED_BYTES=0"
                    + STORAGE.replaceAll("=(\\w+)", "='$1'") + (salted ? ",SALT_BUCKETS=" + BUCKETS
                    : Arrays.stream(splits).map(Bytes::toString)
                        .collect(Collectors.joining("', '", " SPLIT ON ('", "')"))));
            }
        } else {
            tables.create(name, "f" + STORAGE + (hasBlobs(name) ? ";d" + STORAGE : "")
                + (kind(name).equals("mob") ? ",IS_MOB=true,MOB_THRESHOLD=1000" : ""), splits);
        }
        admin.modifyTable(TableDescriptorBuilder.newBuilder(admin.getDescriptor(name))
            .setCompactionEnabled(false).setSplitEnabled(false).build());
    }

    private static int dayKey(int row) {
        return row % PREFIXES * KEYS_PER_PREFIX + row / PREFIXES * 2;
    }

    /** One recent row in 49 is an old one with a new counter, which a time range alone would return in part. */
    private void fillDays(TableName name, int rows) throws IOException {
        for (int day = 0; day < DAYS; day++) {
            int first = rows / DAYS * day, daysAgo = DAYS - day;
            writeFile(name, rows / DAYS, i -> row(name, dayKey(first + i), daysAgo));
        }
        writeFile(name, RECENT_ROWS, i -> {
            int old = dayKey(i / PREFIXES * PREFIXES * (rows / RECENT_ROWS) + i % PREFIXES);
            return i % 49 == 0 ? marked(new Put(key(name, old), RECENT_MS), 2) : row(name, old + 1, 0);
        });
    }

    void load(TableName name, int rows) throws Exception {
        admin.deleteSnapshots(java.util.regex.Pattern.compile(name.getNameAsString()));
        create(name, kind(name).equals("days") ? PREFIXES * KEYS_PER_PREFIX : 2 * rows);
        switch (kind(name)) {
            case "days":
                fillDays(name, rows);
                break;
            case "events": case "salted":
                for (int file = 0; file < OVERLAPPING_FILES; file++) {
                    int first = file;
                    writeFile(name, rows / OVERLAPPING_FILES,
                        i -> row(name, 2 * (first + i * OVERLAPPING_FILES), OVERLAPPING_FILES - first));
                }
                break;
            case "queue":
                writeFile(name, rows, i -> row(name, 2 * i, 1));
                writeFile(name, rows / 31 * 30, i -> new Delete(key(name, 2 * i), RECENT_MS));
                break;
            default:
                writeFile(name, hasBlobs(name) ? rows + 1 : rows, i -> i < rows ? row(name, 2 * i, 1)
                    : new Put(key(name, BLOB_ONLY_KEY), RECENT_MS).addColumn(LARGE, BODY, text(i, BLOB_BYTES)));
        }
        admin.snapshot(name.getNameAsString(), name);
    }

    void restore(TableName name) throws IOException {
        if (admin.isTableEnabled(name)) {
            admin.disableTable(name);
        }
        admin.restoreSnapshot(name.getNameAsString(), false);
        admin.enableTable(name);
    }

    void uncache(TableName name) throws IOException {
        tables.uncache(name);
    }

    /** Puts one region with a {@link ColdMeter} on each region server, unless it is there. */
    void placeMeters() throws Exception {
        List<ServerName> all = new ArrayList<>(admin.getRegionServers());
        all.sort(null);
        servers = all.size();
        if (!admin.tableExists(METER) || !admin.getDescriptor(METER).hasCoprocessor("ColdMeter")) {
            byte[][] splits = new byte[servers - 1][];
            Arrays.setAll(splits, i -> Bytes.toBytes(i + 1));
            tables.create(METER, "f", splits);
            tables.load(METER, "ColdMeter", true);
        }
        for (int i = 0; i < servers; i++) {
            var location = connection.getRegionLocator(METER).getRegionLocation(Bytes.toBytes(i), true);
            if (!location.getServerName().equals(all.get(i))) {
                admin.move(location.getRegion().getEncodedNameAsBytes(), all.get(i));
            }
        }
    }

    /** Returns the sums of the meters' counters and the number of servers, separated by "|". */
    String counters() throws IOException {
        long[] sums = new long[3];
        try (Table table = connection.getTable(METER)) {
            for (int server = 0; server < servers; server++) {
                byte[] values = table.get(new Get(Bytes.toBytes(server))).value();
                Arrays.setAll(sums, i -> sums[i] + Bytes.toLong(values, i * Long.BYTES));
            }
        }
        return sums[0] + "|" + sums[1] + "|" + sums[2] + "|" + servers;
    }
}
