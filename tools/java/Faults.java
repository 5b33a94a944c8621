import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import org.apache.hadoop.hbase.ClusterMetrics;
import org.apache.hadoop.hbase.HRegionLocation;
import org.apache.hadoop.hbase.ServerName;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.RegionInfo;
import org.apache.hadoop.hbase.client.RegionInfoBuilder;
import org.apache.hadoop.hbase.client.RegionReplicaUtil;
import org.apache.hadoop.hbase.client.TableDescriptorBuilder;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.util.Bytes;

/**
 * Changes the regions of one table while it is read, and reports the cluster's state.  The program survives the
 * failure of masters and region servers, so a test can go on giving it commands.
 *
 * A command a line, words separated by tabs; each is answered by one line, "ok"
 * and its results or "failed" and the reason.
 *
 * <pre>
 * balance            the master moves regions now, and no longer by itself
 * split KEY          the region of KEY, at KEY
 * merge KEY          the region of KEY with the one after it (before it, if it is the last)
 * move KEY           the region of KEY to another server
 * compact            major, of the whole table, and waits
 * regions            how many there are
 * server KEY         the port of the server of KEY's region
 * meta               the port of the server of hbase:meta
 * meta-replicas N    gives hbase:meta N replicas, the second on another server than the first
 * master             the port of the active master
 * settle SERVERS     waits until SERVERS region servers serve all regions
 * </pre>
 *
 * HBase does not split or merge a region that still references its parents' files.  Such a region is compacted
 * first, and the command waits.
 */
final class Faults {
    private static final int RETRIES = 30;      // enough for a master failover, which takes about 10 s
    private static final long CHANGE_TIMEOUT_MS = 300_000;
    private static final long PAUSE_MS = 500;

    private final Connection connection;
    private final Admin admin;
    private final Tables tables;
    private final TableName table;

    private Faults(Connection connection, TableName table) throws Exception {
        this.connection = connection;
        this.table = table;
        admin = connection.getAdmin();
        tables = new Tables(admin, connection);
    }

    static void main(String[] args) throws Exception {
        if (args.length != 1) {
            throw new IllegalArgumentException("usage: HTool faults TABLE");
        }
        try (Connection connection = HTool.connect(RETRIES);
             BufferedReader in = new BufferedReader(
                 new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            Faults faults = new Faults(connection, TableName.valueOf(args[0]));
            for (String line; (line = in.readLine()) != null;) {
                System.out.println(faults.answer(line.split("\t", -1)));
                System.out.flush();
            }
        }
    }

    private String answer(String[] word) {
        try {
            String result = command(word);
            return result == null ? "ok" : "ok\t" + result;
        } catch (Exception e) {
            return "failed\t" + String.valueOf(e).split("\n")[0];
        }
    }

    private String command(String[] word) throws Exception {
        switch (word[0]) {
            case "balance": balance(); return null;
            case "split": split(Escapes.bytes(word[1])); return null;
            case "merge": merge(Escapes.bytes(word[1])); return null;
            case "move": tables.move(table, Escapes.bytes(word[1]), null); return null;
            case "compact": tables.compact(table); return null;
            case "regions": return String.valueOf(tables.online(table).size());
            case "server": return port(tables.locate(table, Escapes.bytes(word[1])));
            case "meta": return port(tables.locate(TableName.META_TABLE_NAME, new byte[0]));
            case "meta-replicas": metaReplicas(Integer.parseInt(word[1])); return null;
            case "master":
                return String.valueOf(metrics(ClusterMetrics.Option.MASTER).getMasterName().getPort());
            case "settle": settle(Integer.parseInt(word[1])); return null;
            default: throw new IllegalArgumentException("unknown command: " + word[0]);
        }
    }

    private static String port(HRegionLocation location) {
        return String.valueOf(location.getServerName().getPort());
    }

    private ClusterMetrics metrics(ClusterMetrics.Option... options) throws Exception {
        return admin.getClusterMetrics(EnumSet.of(options[0], options));
    }

    private void balance() throws Exception {
        admin.balancerSwitch(true, true);
        admin.balance();
        admin.balancerSwitch(false, true);
    }

    /**
     * Sets the number of replicas of hbase:meta.  Flushes it first, since a secondary replica reads only the files that
     * exist when it opens.
     */
    private void metaReplicas(int count) throws Exception {
        TableName meta = TableName.META_TABLE_NAME;
        admin.flush(meta);
        admin.modifyTable(TableDescriptorBuilder.newBuilder(admin.getDescriptor(meta))
            .setRegionReplication(count).build());
        if (count == 1) {
            return;
        }
        ServerName primary = tables.locate(meta, new byte[0]).getServerName();
        RegionInfo replica = RegionReplicaUtil.getRegionInfoForReplica(RegionInfoBuilder.FIRST_META_REGIONINFO, 1);
        for (ServerName server : admin.getRegionServers()) {
            if (!server.equals(primary) && !admin.getRegions(server).contains(replica)) {
                admin.move(replica.getEncodedNameAsBytes(), server);
            }
        }
    }

    private interface Change {
        void make() throws Exception;
    }

    /** Retries a split or merge until it succeeds, and compacts the regions between attempts. */
    private void whenPossible(byte[] key, Change change) throws Exception {
        long end = System.currentTimeMillis() + CHANGE_TIMEOUT_MS;
        for (;;) {
            try {
                change.make();
                return;
            } catch (Exception e) {
                if (System.currentTimeMillis() > end) {
                    throw e;
                }
                rewrite(key);
                Thread.sleep(PAUSE_MS);
            }
        }
    }

    /** Requests a major compaction of the key's region and the next, and the removal of old rows of hbase:meta. */
    private void rewrite(byte[] key) {
        try {
            RegionInfo region = tables.regionOf(table, key);
            admin.majorCompactRegion(region.getRegionName());
            if (region.getEndKey().length > 0) {
                admin.majorCompactRegion(tables.regionOf(table, region.getEndKey()).getRegionName());
            }
            admin.runCatalogJanitor();
        } catch (Exception e) {
            // The next attempt of the change reports the problem.
        }
    }

    private void split(byte[] key) throws Exception {
        whenPossible(key, () -> {
            // An earlier attempt may have succeeded although its response was lost.
            if (!Bytes.equals(tables.regionOf(table, key).getStartKey(), key)) {
                tables.split(table, key);
            }
        });
    }

    private void merge(byte[] key) throws Exception {
        byte[] left = tables.regionOf(table, key).getEndKey().length > 0 ? key : lastButOne();
        byte[] end = tables.regionOf(table, tables.regionOf(table, left).getEndKey()).getEndKey();
        whenPossible(left, () -> {
            if (!Bytes.equals(tables.regionOf(table, left).getEndKey(), end)) {
                tables.merge(table, left);
            }
        });
    }

    /** Returns the start key of the second-to-last region. */
    private byte[] lastButOne() throws Exception {
        List<HRegionLocation> all = tables.online(table);
        if (all.size() < 2) {
            throw new IllegalStateException("there is one region only");
        }
        return all.get(all.size() - 2).getRegion().getStartKey();
    }

    /**
     * Waits until the servers serve all regions.  Also reads from every region, since hbase:meta can be ahead of
     * the servers.
     */
    private void settle(int servers) throws Exception {
        Tables.await(servers + " servers that serve all regions", () -> {
            ClusterMetrics now = admin.getClusterMetrics(EnumSet.of(
                ClusterMetrics.Option.SERVERS_NAME, ClusterMetrics.Option.REGIONS_IN_TRANSITION));
            return now.getServersName().size() == servers
                && now.getRegionStatesInTransition().isEmpty();
        });
        try (Table rows = connection.getTable(table)) {
            for (HRegionLocation region : tables.online(table)) {
                byte[] start = region.getRegion().getStartKey();
                rows.exists(new Get(start.length > 0 ? start : new byte[] {0}));
            }
        }
    }
}
