import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.hbase.ClusterMetrics;
import org.apache.hadoop.hbase.HConstants;
import org.apache.hadoop.hbase.HRegionLocation;
import org.apache.hadoop.hbase.NamespaceDescriptor;
import org.apache.hadoop.hbase.NamespaceExistException;
import org.apache.hadoop.hbase.ServerName;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.ColumnFamilyDescriptor;
import org.apache.hadoop.hbase.client.ColumnFamilyDescriptorBuilder;
import org.apache.hadoop.hbase.client.CompactionState;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.RegionInfo;
import org.apache.hadoop.hbase.client.RegionLocator;
import org.apache.hadoop.hbase.client.TableDescriptorBuilder;
import org.apache.hadoop.hbase.util.Bytes;

/** Changes tables and regions.  Every call returns only when clients can see the change. */
final class Tables {
    private static final long TIMEOUT_MS = 120_000;
    private static final long POLL_MS = 50;

    private final Admin admin;
    private final Connection connection;

    Tables(Admin admin, Connection connection) {
        this.admin = admin;
        this.connection = connection;
    }

    interface Condition {
        boolean holds() throws IOException;
    }

    static void await(String what, Condition condition) throws Exception {
        long end = System.currentTimeMillis() + TIMEOUT_MS;
        while (!condition.holds()) {
            if (System.currentTimeMillis() > end) {
                throw new IOException("gave up waiting for " + what);
            }
            Thread.sleep(POLL_MS);
        }
    }

    void namespace(String name) throws IOException {
        try {
            admin.createNamespace(NamespaceDescriptor.create(name).build());
        } catch (NamespaceExistException e) {
            // The namespace exists already, which is fine.
        }
    }

    /** Creates a table, after dropping any of that name.  `families` is such as "cf,VERSIONS=5;attr". */
    void create(TableName name, String families, byte[][] splits) throws IOException {
        drop(name);
        TableDescriptorBuilder table = TableDescriptorBuilder.newBuilder(name);
        for (String family : families.split(";")) {
            table.setColumnFamily(family(family.split(",")));
        }
        if (splits.length > 0) {
            admin.createTable(table.build(), splits);
        } else {
            admin.createTable(table.build());
        }
    }

    void load(TableName name, String coprocessor, boolean wanted) throws IOException {
        TableDescriptorBuilder table = TableDescriptorBuilder.newBuilder(admin.getDescriptor(name));
        if (wanted) {
            table.setCoprocessor(coprocessor);
        } else {
            table.removeCoprocessor(coprocessor);
        }
        admin.modifyTable(table.build());
    }

    void readOnly(TableName name, boolean on) throws IOException {
        admin.modifyTable(TableDescriptorBuilder.newBuilder(admin.getDescriptor(name)).setReadOnly(on).build());
    }

    void setAttribute(TableName name, String attribute, String value) throws IOException {
        admin.modifyTable(
            TableDescriptorBuilder.newBuilder(admin.getDescriptor(name)).setValue(attribute, value).build());
    }

    private static ColumnFamilyDescriptor family(String[] words) {
        ColumnFamilyDescriptorBuilder family =
            ColumnFamilyDescriptorBuilder.newBuilder(Bytes.toBytes(words[0]));
        for (int i = 1; i < words.length; i++) {
            int equals = words[i].indexOf('=');
            if (equals < 1) {
                throw new IllegalArgumentException("expected NAME=value: " + words[i]);
            }
            String value = words[i].substring(equals + 1);
            // HBase's shell accepts FOREVER, but the descriptor needs a number.
            family.setValue(words[i].substring(0, equals),
                value.equals("FOREVER") ? String.valueOf(HConstants.FOREVER) : value);
        }
        return family.build();
    }

    void drop(TableName name) throws IOException {
        if (!admin.tableExists(name)) {
            return;
        }
        if (admin.isTableEnabled(name)) {
            admin.disableTable(name);
        }
        admin.deleteTable(name);
    }

    void flush(TableName name) throws IOException {
        admin.flush(name);
    }

    long uncache(TableName name) throws IOException {
        return admin.clearBlockCache(name).getEvictedBlocks();
    }

    void compact(TableName name) throws Exception {
        long before = admin.getLastMajorCompactionTimestamp(name);
        admin.majorCompact(name);
        // The request is queued: give it a moment to begin, then wait for its end.
        long begun = System.currentTimeMillis();
        await("compaction of " + name, () ->
            admin.getCompactionState(name) == CompactionState.NONE
            && (System.currentTimeMillis() - begun > 1000
                || admin.getLastMajorCompactionTimestamp(name) > before));
    }

    void split(TableName name, byte[] key) throws Exception {
        RegionInfo parent = regionOf(name, key);
        admin.splitRegionAsync(parent.getRegionName(), key).get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        await("daughters of " + name, () -> {
            List<HRegionLocation> now = online(name);
            boolean left = false, right = false;
            for (HRegionLocation region : now) {
                left |= Bytes.equals(region.getRegion().getEndKey(), key);
                right |= Bytes.equals(region.getRegion().getStartKey(), key);
            }
            return left && right;
        });
    }

    void merge(TableName name, byte[] key) throws Exception {
        RegionInfo left = regionOf(name, key);
        if (left.getEndKey().length == 0) {
            throw new IllegalArgumentException("the last region of " + name + " has no next one to merge with");
        }
        RegionInfo right = regionOf(name, left.getEndKey());
        admin.mergeRegionsAsync(
            new byte[][] {left.getEncodedNameAsBytes(), right.getEncodedNameAsBytes()}, true)
            .get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        await("merged region of " + name, () -> {
            for (HRegionLocation region : online(name)) {
                if (Bytes.equals(region.getRegion().getStartKey(), left.getStartKey())
                        && Bytes.equals(region.getRegion().getEndKey(), right.getEndKey())) {
                    return true;
                }
            }
            return false;
        });
    }

    /**
     * Moves the key's region to the named server, else to any other server, else reopens it in place.  HBase loses
     * a move of a region in transition, as after its server's death, so the request is repeated until the region
     * has moved.
     */
    void move(TableName name, byte[] key, String server) throws Exception {
        HRegionLocation from = locate(name, key);
        ServerName before = from.getServerName();
        boolean reopened = otherServer(from, server) == null;
        long[] asked = {0};
        if (reopened) {
            admin.unassign(from.getRegion().getRegionName());
            admin.assign(from.getRegion().getRegionName());
        }
        await("moved region of " + name, () -> {
            ServerName now = locate(name, key).getServerName();
            if (now != null && (reopened ? now.equals(before)
                    : server != null ? now.toString().startsWith(server) : !now.equals(before))) {
                return true;
            }
            if (!reopened && System.currentTimeMillis() - asked[0] > 10_000) {
                asked[0] = System.currentTimeMillis();
                ask(from, otherServer(from, server));
            }
            return false;
        });
    }

    /** Closes, opens or truncates a region.  Finds it in the master's list, since a closed region cannot be located. */
    void changeRegion(TableName name, byte[] key, String change) throws IOException {
        byte[] region = admin.getRegions(name).stream().filter(each -> each.containsRow(key))
            .findFirst().orElseThrow().getRegionName();
        switch (change) {
            case "close": admin.unassign(region); break;
            case "open": admin.assign(region); break;
            case "truncate": truncateRegion(region); break;
            default: throw new IllegalArgumentException("a region cannot " + change);
        }
    }

    /** Calls Admin.truncateRegion by reflection, since the client of HBase 2.5 lacks that method. */
    private void truncateRegion(byte[] region) throws IOException {
        try {
            Admin.class.getMethod("truncateRegion", byte[].class).invoke(admin, region);
        } catch (ReflectiveOperationException e) {
            throw new IOException(e.getCause() == null ? e : e.getCause());
        }
    }

    /** Returns the named live server or, without a name, any but the region's own; null if there is none. */
    private ServerName otherServer(HRegionLocation from, String server) throws IOException {
        // Admin.getRegionServers() of this client fails on the answer of HBase 2.1.
        ClusterMetrics metrics = admin.getClusterMetrics(EnumSet.of(ClusterMetrics.Option.LIVE_SERVERS));
        for (ServerName each : metrics.getLiveServerMetrics().keySet()) {
            if (server == null ? !each.equals(from.getServerName())
                    : each.toString().startsWith(server)) {
                return each;
            }
        }
        return null;
    }

    /** Requests a move.  A refusal is only logged, since a later request may succeed. */
    private void ask(HRegionLocation region, ServerName to) {
        try {
            if (to != null) {
                admin.move(region.getRegion().getEncodedNameAsBytes(), to);
            }
        } catch (IOException e) {
            System.err.println("move: " + e.getMessage());
        }
    }

    void disable(TableName name) throws IOException {
        if (admin.isTableEnabled(name)) {
            admin.disableTable(name);
        }
    }

    void enable(TableName name) throws IOException {
        if (!admin.isTableEnabled(name)) {
            admin.enableTable(name);
        }
    }

    HRegionLocation locate(TableName name, byte[] key) throws IOException {
        try (RegionLocator locator = connection.getRegionLocator(name)) {
            return locator.getRegionLocation(key, true);
        }
    }

    RegionInfo regionOf(TableName name, byte[] key) throws IOException {
        return locate(name, key).getRegion();
    }

    /** Returns the online regions, without split parents and unassigned regions. */
    @SuppressWarnings("deprecation") // RegionInfo offers clients no other way to tell these states.
    List<HRegionLocation> online(TableName name) throws IOException {
        List<HRegionLocation> list = new ArrayList<>();
        try (RegionLocator locator = connection.getRegionLocator(name)) {
            locator.clearRegionLocationCache();
            for (HRegionLocation region : locator.getAllRegionLocations()) {
                if (region.getServerName() != null && !region.getRegion().isSplitParent()
                        && !region.getRegion().isOffline()) {
                    list.add(region);
                }
            }
        }
        return list;
    }
}
