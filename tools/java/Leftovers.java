import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.hadoop.hbase.NamespaceDescriptor;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.SnapshotDescription;

/**
 * The snapshots, tables and namespaces whose names begin with a match of a pattern.
 *
 * A table also counts by its namespace, and a snapshot by its table, since backups choose their own snapshots' names.
 */
final class Leftovers {
    private final Connection connection;
    private final Pattern prefix;
    private final List<TableName> tables = new ArrayList<>();
    private final List<String> namespaces = new ArrayList<>();

    Leftovers(Connection connection, String pattern) throws IOException {
        this.connection = connection;
        prefix = Pattern.compile(pattern);
        Admin admin = connection.getAdmin();
        for (TableName table : admin.listTableNames()) {
            if (matches(table)) {
                tables.add(table);
            }
        }
        for (NamespaceDescriptor namespace : admin.listNamespaceDescriptors()) {
            if (matches(namespace.getName())) {
                namespaces.add(namespace.getName());
            }
        }
    }

    private boolean matches(String name) {
        return prefix.matcher(name).lookingAt();
    }

    private boolean matches(TableName table) {
        return matches(table.getNamespaceAsString()) || matches(table.getQualifierAsString());
    }

    private List<String> snapshots() throws IOException {
        List<String> names = new ArrayList<>();
        for (SnapshotDescription snapshot : connection.getAdmin().listSnapshots()) {
            if (matches(snapshot.getName()) || matches(snapshot.getTableName())) {
                names.add(snapshot.getName());
            }
        }
        return names;
    }

    private void dropSnapshots() throws IOException {
        for (String snapshot : snapshots()) {
            connection.getAdmin().deleteSnapshot(snapshot);
        }
    }

    void print(PrintStream out) throws IOException {
        snapshots().forEach(name -> out.println("snapshot " + name));
        tables.forEach(name -> out.println("table " + name));
        namespaces.forEach(name -> out.println("namespace " + name));
    }

    /** A snapshot's table is dropped after it, so that HBase need not keep its files. */
    void drop(Together together) throws Exception {
        Admin admin = connection.getAdmin();
        dropSnapshots();
        for (TableName table : tables) {
            together.begin(table, () -> {
                new Tables(connection.getAdmin(), connection).drop(table);
                return null;
            });
        }
        together.end();
        // HBase completes the snapshot of a client that has stopped, and lists it only then.
        dropSnapshots();
        for (String namespace : namespaces) {
            admin.deleteNamespace(namespace);
        }
    }
}
