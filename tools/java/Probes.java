import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hbase.HBaseConfiguration;
import org.apache.hadoop.hbase.ServerName;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.ConnectionFactory;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.Put;
import org.apache.hadoop.hbase.client.RegionInfo;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.security.User;
import org.apache.hadoop.hbase.util.Bytes;
import org.apache.hadoop.security.UserGroupInformation;

/**
 * Measures how long HBase's Java client needs until an operation succeeds, for t/full/hosts_silent.pl.
 *
 * The arguments are the timeout of connects and RPCs, the pause between attempts, and the time after which no attempt
 * begins, all in ms.  The lines of the input run concurrently:
 *
 * <pre>
 * CLIENT OPERATION_TIMEOUT_MS read TABLE | write TABLE | list | move TABLE HOST
 * </pre>
 *
 * Each prints "CLIENT MS ATTEMPTS RESULT", with the result "failed" if no attempt succeeded.  A client whose name
 * begins with "new" logs in and connects for each attempt; the others keep their connections.
 */
final class Probes {
    private static final byte[] ROW = Bytes.toBytes("java");
    private static final byte[] FAMILY = Bytes.toBytes("cf");
    private static final byte[] QUALIFIER = Bytes.toBytes("v");
    private static final String[] RPC_TIMEOUTS = {"hbase.ipc.client.socket.timeout.connect", "hbase.rpc.timeout",
        "hbase.client.scanner.timeout.period", "hbase.client.meta.scanner.timeout.period"};

    private final Configuration conf = HBaseConfiguration.create();
    private final Map<String, Connection> kept = new ConcurrentHashMap<>();
    private final long pauseMs;
    private final long limitMs;

    private Probes(String[] args) {
        for (String name : RPC_TIMEOUTS) {
            conf.set(name, args[0]);
        }
        pauseMs = Long.parseLong(args[1]);
        limitMs = Long.parseLong(args[2]);
    }

    static void main(String[] args) {
        Probes probes = new Probes(args);
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).lines()
            .forEach(line -> new Thread(() -> probes.repeat(line.split(" "))).start());
    }

    private static long nowMs() {
        return System.nanoTime() / 1_000_000;
    }

    private void repeat(String[] words) {
        long begin = nowMs();
        int attempts = 0;
        String result = null;
        while (result == null && nowMs() - begin < limitMs) {
            try {
                Thread.sleep(attempts++ == 0 ? 0 : pauseMs);
                result = attempt(words);
            } catch (IOException | InterruptedException | RuntimeException e) {
                System.err.println(String.join(" ", words) + ": " + HTool.firstLine(e));
            }
        }
        long elapsed = nowMs() - begin;
        System.out.println(words[0] + " " + elapsed + " " + attempts + " " + (result == null ? "failed" : result));
    }

    private String attempt(String[] words) throws IOException {
        if (words[0].startsWith("new")) {
            try (Connection connection = connect(words[1])) {
                return run(connection, words);
            }
        }
        if (!kept.containsKey(words[0])) {
            kept.put(words[0], connect(words[1]));
        }
        return run(kept.get(words[0]), words);
    }

    private Connection connect(String operationTimeout) throws IOException {
        Configuration own = new Configuration(conf);
        own.set("hbase.client.operation.timeout", operationTimeout);
        own.set("hbase.client.meta.operation.timeout", operationTimeout);
        return ConnectionFactory.createConnection(own, User.create(UserGroupInformation.loginUserFromKeytabAndReturnUGI(
            own.get("hbase.client.keytab.principal"), own.get("hbase.client.keytab.file"))));
    }

    private static String run(Connection connection, String[] words) throws IOException {
        try (Admin admin = connection.getAdmin()) {
            switch (words[2]) {
                case "read": return read(connection, TableName.valueOf(words[3]), false);
                case "write": return read(connection, TableName.valueOf(words[3]), true);
                case "list":
                    return Arrays.stream(admin.listTableNames()).map(TableName::getNameAsString).sorted()
                        .collect(Collectors.joining(","));
                case "move": return move(admin, TableName.valueOf(words[3]), words[4]);
                default: throw new IllegalArgumentException("unknown operation: " + words[2]);
            }
        }
    }

    private static String read(Connection connection, TableName name, boolean writesFirst) throws IOException {
        try (Table table = connection.getTable(name)) {
            if (writesFirst) {
                table.put(new Put(ROW).addColumn(FAMILY, QUALIFIER, Bytes.toBytes("value")));
            }
            return Bytes.toString(table.get(new Get(ROW)).getValue(FAMILY, QUALIFIER));
        }
    }

    /** Returns the host if it serves the table's only region; otherwise moves that, and returns null. */
    private static String move(Admin admin, TableName table, String host) throws IOException {
        ServerName target = admin.getRegionServers().stream().filter(server -> server.getHostname().equals(host))
            .findAny().orElseThrow();
        if (admin.getRegions(target).stream().anyMatch(region -> region.getTable().equals(table))) {
            return host;
        }
        for (RegionInfo region : admin.getRegions(table)) {
            admin.move(region.getEncodedNameAsBytes(), target);
        }
        return null;
    }
}
