import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.StringJoiner;
import org.apache.hadoop.hbase.Cell;
import org.apache.hadoop.hbase.CellUtil;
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
import org.apache.hadoop.hbase.filter.SingleColumnValueFilter;
import org.apache.hadoop.hbase.filter.SkipFilter;
import org.apache.hadoop.hbase.filter.TimestampsFilter;
import org.apache.hadoop.hbase.util.Bytes;

/**
 * Reads and changes single rows as a careful application would that knows nothing of PostgreSQL's
 * locks.  It is the Java client of t/write/commit/history.pl.
 *
 * Each line of standard input is a command with tab-separated arguments, and gets one line as its
 * answer.  All cells are in the family "cf".  Values are written as in Script.
 *
 * <pre>
 * get    TABLE ROW                        QUALIFIER VALUE..., or an empty line if there is no row
 * swap   TABLE ROW QUALIFIER OLD NEW      "written" or "refused"
 * delete TABLE ROW QUALIFIER VALUE        likewise; deletes the row if it has this value
 * insert TABLE ROW SKEW QUALIFIER VALUE...   likewise, or "unknown"; writes if the first cell is
 *                                         absent, by a clock that is SKEW milliseconds ahead
 * clock  TABLE ROW                        the region server's time in milliseconds
 * </pre>
 *
 * Rows may have cells and delete markers with timestamps in the future.  No command leaves half
 * a row because of them, or says "written" of a change that they hide.  For that, "delete" needs a
 * filter in its condition; an HBase before 2.3 answers it with an error and writes nothing.
 */
final class Rows {
    private static final byte[] FAMILY = Bytes.toBytes("cf");

    private Rows() {}

    static void main() throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (Connection connection = HTool.connect()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] word = line.split("\t", -1);
                try (Table table = connection.getTable(TableName.valueOf(word[1]))) {
                    System.out.println(command(table, word));
                    System.out.flush();
                }
            }
        }
    }

    private static String command(Table table, String[] word) throws IOException {
        byte[][] arg = new byte[word.length - 2][];
        for (int i = 0; i < arg.length; i++) {
            arg[i] = Bytes.toBytesBinary(word[i + 2]);
        }
        switch (word[0]) {
            case "get": return get(table, arg[0]);
            case "swap": return swap(table, arg[0], arg[1], arg[2], arg[3]);
            case "delete": return delete(table, arg[0], arg[1], arg[2]);
            case "insert":
                return insert(table, arg[0], Long.parseLong(word[3]), Arrays.copyOfRange(arg, 2, arg.length));
            case "clock": return clock(table, arg[0]);
            default: throw new IllegalArgumentException("unknown command: " + word[0]);
        }
    }

    private static String get(Table table, byte[] row) throws IOException {
        StringJoiner line = new StringJoiner("\t");
        Result result = table.get(new Get(row));
        while (result.advance()) {
            line.add(Bytes.toStringBinary(CellUtil.cloneQualifier(result.current())));
            line.add(Bytes.toStringBinary(CellUtil.cloneValue(result.current())));
        }
        return line.toString();
    }

    /**
     * Sets a column to `value` if it equals `old`.  HBase gives the Put a timestamp no earlier than that of the
     * compared cell, so nothing hides the new value.
     */
    private static String swap(Table table, byte[] row, byte[] qualifier, byte[] old, byte[] value) throws IOException {
        return send(table, CheckAndMutate.newBuilder(row).ifEquals(FAMILY, qualifier, old)
            .build(new Put(row).addColumn(FAMILY, qualifier, value)));
    }

    /**
     * Deletes the row if the column has this value.  The delete marker gets the timestamp of the newest cell.  The
     * condition refuses a row with any timestamp that was not read, so no cell can be newer than the marker.
     */
    private static String delete(Table table, byte[] row, byte[] qualifier, byte[] value) throws IOException {
        List<Long> timestamps = new ArrayList<>();
        Result result = table.get(new Get(row));
        while (result.advance()) {
            timestamps.add(result.current().getTimestamp());
        }
        if (timestamps.isEmpty()) {
            return "refused";
        }
        SingleColumnValueFilter same = new SingleColumnValueFilter(FAMILY, qualifier, CompareOperator.EQUAL, value);
        same.setFilterIfMissing(true);
        Filter unchanged = new FilterList(new SkipFilter(new TimestampsFilter(timestamps)), same);
        long newest = timestamps.stream().max(Long::compare).orElseThrow();
        return send(table, CheckAndMutate.newBuilder(row).ifMatches(unchanged)
            .build(new Delete(row).addFamily(FAMILY, newest)));
    }

    /**
     * Inserts the row if its first cell is absent, with a timestamp above all its delete markers.  No condition can
     * rule out that another marker comes meanwhile and hides the cells, so the outcome is "unknown" unless the row is
     * seen afterwards.
     */
    private static String insert(Table table, byte[] row, long skew, byte[][] cells) throws IOException {
        Put put = new Put(row, Math.max(System.currentTimeMillis() + skew, newestTimestamp(table, row) + 1));
        for (int i = 0; i < cells.length; i += 2) {
            put.addColumn(FAMILY, cells[i], cells[i + 1]);
        }
        if (!table.checkAndMutate(CheckAndMutate.newBuilder(row).ifNotExists(FAMILY, cells[0]).build(put))
                .isSuccess()) {
            return "refused";
        }
        return Bytes.equals(table.get(new Get(row)).getValue(FAMILY, cells[0]), cells[1]) ? "written" : "unknown";
    }

    /** Returns the newest timestamp of the row's cells and delete markers, or 0. */
    private static long newestTimestamp(Table table, byte[] row) throws IOException {
        long newest = 0;
        try (ResultScanner scanner =
                table.getScanner(new Scan().withStartRow(row).withStopRow(row, true).setRaw(true))) {
            for (Result result : scanner) {
                for (Cell cell : result.rawCells()) {
                    newest = Math.max(newest, cell.getTimestamp());
                }
            }
        }
        return newest;
    }

    private static String clock(Table table, byte[] row) throws IOException {
        table.put(new Put(row).addColumn(FAMILY, row, row));
        return Long.toString(table.get(new Get(row)).rawCells()[0].getTimestamp());
    }

    private static String send(Table table, CheckAndMutate change) throws IOException {
        return table.checkAndMutate(change).isSuccess() ? "written" : "refused";
    }
}
