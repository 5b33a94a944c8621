import java.io.IOException;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.ColumnFamilyDescriptorBuilder;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.Put;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.client.TableDescriptorBuilder;
import org.apache.hadoop.hbase.security.visibility.CellVisibility;
import org.apache.hadoop.hbase.security.visibility.VisibilityClient;
import org.apache.hadoop.hbase.util.Bytes;

/** Creates a table with the row "r", whose cell d:secret has a visibility label that only one user holds. */
final class Labels {
    private static final String LABEL = "private";
    private static final byte[] FAMILY = Bytes.toBytes("d");

    private Labels() {}

    private static Put put(String column) {
        return new Put(Bytes.toBytes("r")).addColumn(FAMILY, Bytes.toBytes(column), Bytes.toBytes(column));
    }

    static void main(String[] args) throws IOException {
        if (args.length != 2) {
            throw new IllegalArgumentException("usage: HTool labels TABLE USER");
        }
        TableName name = TableName.valueOf(args[0]);
        try (Connection connection = HTool.connect()) {
            connection.getAdmin().createTable(TableDescriptorBuilder.newBuilder(name)
                .setColumnFamily(ColumnFamilyDescriptorBuilder.of(FAMILY)).build());
            try {
                VisibilityClient.addLabels(connection, new String[] {LABEL});
                VisibilityClient.setAuths(connection, new String[] {LABEL}, args[1]);
            } catch (Throwable e) {
                throw new IOException(e);
            }
            try (Table table = connection.getTable(name)) {
                table.put(put("name"));
                table.put(put("secret").setCellVisibility(new CellVisibility(LABEL)));
            }
        }
    }
}
