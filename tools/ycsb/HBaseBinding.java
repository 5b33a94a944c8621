import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Vector;
import org.apache.hadoop.hbase.Cell;
import org.apache.hadoop.hbase.CellUtil;
import org.apache.hadoop.hbase.HBaseConfiguration;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.ConnectionFactory;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.Put;
import org.apache.hadoop.hbase.client.Result;
import org.apache.hadoop.hbase.client.ResultScanner;
import org.apache.hadoop.hbase.client.Scan;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.filter.PageFilter;
import org.apache.hadoop.hbase.util.Bytes;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DBException;

/** HBase's own client: one connection for all threads, a Get or a Put for each operation. */
final class HBaseBinding extends Binding {
    private static final byte[] FAMILY = Bytes.toBytes("cf");

    private static Connection connection;

    private Table table;

    @Override
    public void init() throws DBException {
        try {
            synchronized (HBaseBinding.class) {
                if (connection == null) {
                    connection = ConnectionFactory.createConnection(HBaseConfiguration.create());
                }
            }
            table = connection.getTable(TableName.valueOf(getProperties().getProperty("table")));
        } catch (IOException e) {
            throw new DBException(e);
        }
    }

    @Override
    public void cleanup() throws DBException {
        try {
            table.close();
        } catch (IOException e) {
            throw new DBException(e);
        }
    }

    private static void take(Result result, Map<String, ByteIterator> row) {
        for (Cell cell : result.rawCells()) {
            row.put(Bytes.toString(CellUtil.cloneQualifier(cell)),
                new ByteArrayByteIterator(CellUtil.cloneValue(cell)));
        }
    }

    @Override
    boolean get(String name, String key, Map<String, ByteIterator> row) throws IOException {
        take(table.get(new Get(Bytes.toBytes(key)).addFamily(FAMILY)), row);
        return true;
    }

    @Override
    void list(String name, String from, int count, Vector<HashMap<String, ByteIterator>> rows) throws IOException {
        Scan scan = new Scan().withStartRow(Bytes.toBytes(from)).addFamily(FAMILY).setCaching(count)
            .setFilter(new PageFilter(count));
        try (ResultScanner scanner = table.getScanner(scan)) {
            for (Result result; rows.size() < count && (result = scanner.next()) != null;) {
                HashMap<String, ByteIterator> row = new HashMap<>();
                take(result, row);
                rows.add(row);
            }
        }
    }

    @Override
    boolean set(String name, String key, Map<String, ByteIterator> fields) throws IOException {
        Put put = new Put(Bytes.toBytes(key));
        for (Map.Entry<String, ByteIterator> field : fields.entrySet()) {
            put.addColumn(FAMILY, Bytes.toBytes(field.getKey()), field.getValue().toArray());
        }
        table.put(put);
        return true;
    }

    @Override
    boolean add(String name, String key, Map<String, ByteIterator> fields) throws IOException {
        return set(name, key, fields);
    }
}
