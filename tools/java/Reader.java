import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.hbase.Cell;
import org.apache.hadoop.hbase.HRegionLocation;
import org.apache.hadoop.hbase.RegionMetrics;
import org.apache.hadoop.hbase.ServerName;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.LogEntry;
import org.apache.hadoop.hbase.client.OnlineLogRecord;
import org.apache.hadoop.hbase.client.RegionLocator;
import org.apache.hadoop.hbase.client.Result;
import org.apache.hadoop.hbase.client.ResultScanner;
import org.apache.hadoop.hbase.client.Scan;
import org.apache.hadoop.hbase.client.ServerType;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.filter.FirstKeyOnlyFilter;

/** Prints what HBase's own client sees, tab separated and escaped, in HBase's order. */
final class Reader {
    private final Connection connection;
    private final PrintStream out;

    Reader(Connection connection, PrintStream out) {
        this.connection = connection;
        this.out = out;
    }

    private void print(Result row) {
        for (Cell cell : row.isEmpty() ? new Cell[0] : row.rawCells()) {
            out.println(Escapes.text(row.getRow())
                + "\t" + Escapes.text(cell.getFamilyArray(), cell.getFamilyOffset(),
                    cell.getFamilyLength())
                + "\t" + Escapes.text(cell.getQualifierArray(), cell.getQualifierOffset(),
                    cell.getQualifierLength())
                + "\t" + cell.getTimestamp()
                + "\t" + cell.getType()
                + "\t" + Escapes.text(cell.getValueArray(), cell.getValueOffset(),
                    cell.getValueLength()));
        }
    }

    /** Prints all cell versions; with `raw`, also the delete markers and the versions that they hide. */
    void dump(TableName name, boolean raw) throws IOException {
        try (Table table = connection.getTable(name);
             ResultScanner rows = table.getScanner(new Scan().readAllVersions().setRaw(raw))) {
            for (Result row : rows) {
                print(row);
            }
        }
        out.flush();
    }

    /** Prints all versions by Gets, which rely on the indexes and Bloom filters that a scan does not use. */
    void dumpByGets(TableName name) throws IOException {
        try (Table table = connection.getTable(name);
             ResultScanner rows = table.getScanner(new Scan().setRaw(true))) {
            for (Result[] some; (some = rows.next(1000)).length > 0;) {
                List<Get> gets = new ArrayList<>();
                for (Result row : some) {
                    gets.add(new Get(row.getRow()).readAllVersions());
                }
                for (Result row : table.get(gets)) {
                    print(row);
                }
            }
        }
        out.flush();
    }

    void regions(TableName name) throws IOException {
        try (RegionLocator locator = connection.getRegionLocator(name)) {
            for (HRegionLocation region : locator.getAllRegionLocations()) {
                out.println(Escapes.text(region.getRegion().getStartKey())
                    + "\t" + Escapes.text(region.getRegion().getEndKey())
                    + "\t" + region.getServerName());
            }
        }
        out.flush();
    }

    void examined(TableName name) throws IOException {
        long rows = 0;
        try (Admin admin = connection.getAdmin()) {
            for (ServerName server : admin.getRegionServers()) {
                for (RegionMetrics region : admin.getRegionMetrics(server, name)) {
                    rows += region.getReadRequestCount() + region.getFilteredReadRequestCount();
                }
            }
        }
        out.println(rows);
        out.flush();
    }

    /** Prints the method and connection attributes of each call in the servers' log of large responses. */
    void largeLog() throws Exception {
        try (Admin admin = connection.getAdmin()) {
            Set<ServerName> servers = new HashSet<>(admin.getRegionServers());
            for (LogEntry entry : admin.getLogEntries(servers, "LARGE_LOG", ServerType.REGION_SERVER, 256, Map.of())) {
                OnlineLogRecord call = (OnlineLogRecord) entry;
                Map<?, ?> attributes = (Map<?, ?>) call.getClass().getMethod("getConnectionAttributes").invoke(call);
                attributes.forEach((name, value) ->
                    out.println(call.getMethodName() + "\t" + name + "\t" + Escapes.text((byte[]) value)));
            }
        }
        out.flush();
    }

    void count(TableName name) throws IOException {
        long count = 0;
        Scan scan = new Scan().setFilter(new FirstKeyOnlyFilter());
        try (Table table = connection.getTable(name);
             ResultScanner rows = table.getScanner(scan)) {
            while (rows.next() != null) {
                count++;
            }
        }
        out.println(count);
        out.flush();
    }
}
