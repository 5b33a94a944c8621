import java.io.BufferedReader;
import java.io.Closeable;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.util.Bytes;

/**
 * Runs line-oriented scripts over one connection.
 *
 * A line is a command and its arguments, separated by tabs.  Bytes are written as
 * HBase's shell shows them: printable ASCII as such, anything else as \xNN.  An
 * empty argument is an empty byte string.  "#" begins a comment line.  "-" stands
 * for "none" where the table below says so.
 *
 * <pre>
 * namespace NAME                                   created unless it exists
 * create    TABLE FAMILY[,NAME=value...][;FAMILY...] [SPLITKEY...]   dropped first if it exists
 * drop      TABLE                                  nothing when it does not exist
 * load      TABLE CLASS                            a coprocessor that the servers have
 * unload    TABLE CLASS
 * put       TABLE ROW FAMILY QUALIFIER TS|- VALUE
 * delete    TABLE ROW FAMILY|- QUALIFIER|- TS|-    row, family or all versions of a column
 * delete-version TABLE ROW FAMILY QUALIFIER|- TS|-   exactly one version of a column (TS "-": the newest) or family
 * increment TABLE ROW FAMILY QUALIFIER AMOUNT TIMES   so many Increments, one after the other
 * fill      TABLE FAMILY TS FROM BEHIND KEY COLUMN...   a row for each number n, see fill()
 * random    TABLE SEED                             writes and prints typed values, see RandomTable
 * flush     TABLE
 * uncache   TABLE                                  takes its blocks out of the block cache, and tells how many
 * compact   TABLE                                  major, and waits
 * split     TABLE KEY                              waits until both daughters are online
 * merge     TABLE KEY                              the region of KEY with the one after it
 * move      TABLE KEY [SERVER]                     reopens it when there is one server
 * region    TABLE KEY close|open|truncate          truncate needs HBase 2.6
 * grant     USER TABLE FAMILY|- QUALIFIER|- RIGHTS  letters of R, W, X, C and A; on a secured HBase
 * disable   TABLE
 * enable    TABLE
 * dump      TABLE                                  all versions: row family qualifier ts type value
 * dump-raw  TABLE                                  with delete markers, and what they hide
 * dump-gets TABLE                                  as dump, by a Get of each row that a raw scan finds
 * regions   TABLE                                  start key, end key, server
 * count     TABLE
 * examined  TABLE                                  the rows that its open regions have returned or filtered out
 * large-log                                        the connection attributes of large calls; needs HBase 2.6
 * snapshot  TABLE NAME                             in place of one of that name
 * restore   TABLE NAME                             of a disabled table; one that is not there becomes a clone
 * export    NAME FOLDER                            by ExportSnapshot
 * compactions TABLE on|off
 * read-only TABLE on|off
 * attribute TABLE NAME VALUE                       of the table; it overrides a setting of the region servers
 * bulk-file TABLE FAMILY PATH                              loads a copy of a store file
 * bulk      TABLE FAMILY [ROW QUALIFIER TS VALUE TAG]...   loads a file; a tag is its type and bytes, or empty
 * check-hfile PATH...                              runs HBase's HFile tool with its checks;
 *                                                  prints each path and its number of cells
 * drop-snapshot NAME                               nothing when it does not exist
 * list-all  PATTERN                                the snapshots, tables and namespaces that begin so, see Leftovers
 * drop-all  PATTERN                                drops them
 * peer      list | remove ID | disable ID | enable ID | add ID ZNODE TABLE   one that is added is disabled
 * peer      get ID NAME | set ID NAME VALUE        a setting of the peer
 * peer      ask ID                                 prints what the peer's master says of its cluster, twice
 * sleep     MILLISECONDS
 * znode     PATH DATA                              of ZooKeeper; made or overwritten
 * drop-znode PATH                                  with all below it
 * </pre>
 *
 * Family attributes are those of the HBase shell: VERSIONS, MIN_VERSIONS, TTL,
 * KEEP_DELETED_CELLS, COMPRESSION, BLOOMFILTER, DATA_BLOCK_ENCODING, IN_MEMORY...
 *
 * Puts and deletes are buffered and sent before any other command and at the end,
 * in the order they were given.  Several "create", "drop" or "flush" in a row run side by side.
 */
final class Script implements Closeable {
    /** Maximum number of script files that run concurrently. */
    private static final int PARALLEL_FILES = 4;

    /** Maximum number of tables that are created, dropped or flushed concurrently. */
    private static final int PARALLEL_TABLES = 8;

    private final Connection connection;
    private final PrintStream out;
    private final Writer writer;
    private final Tables tables;
    private final Snapshots snapshots;
    private final Together together = new Together(PARALLEL_TABLES);
    private final Reader reader;
    private final Znodes znodes = new Znodes();

    static void main(String[] files) throws Exception {
        if (files.length == 0) {
            files = new String[] {"-"};
        }
        Together together = new Together(PARALLEL_FILES);
        try {
            for (String file : files) {
                together.begin(file, () -> runFile(file));
            }
            together.end();
        } finally {
            together.close();
        }
    }

    private static Void runFile(String file) throws Exception {
        try (Script script = new Script(System.out);
             InputStream in = file.equals("-") ? System.in : new FileInputStream(file)) {
            script.run(file.equals("-") ? "standard input" : file, in);
            return null;
        }
    }

    Script(PrintStream out) throws IOException {
        this.out = out;
        connection = HTool.connect();
        writer = new Writer(connection);
        tables = new Tables(connection.getAdmin(), connection);
        snapshots = new Snapshots(connection.getAdmin());
        reader = new Reader(connection, out);
    }

    void run(String name, InputStream in) throws Exception {
        BufferedReader lines =
            new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
        String line;
        for (int number = 1; (line = lines.readLine()) != null; number++) {
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            try {
                command(line.split("\t", -1));
            } catch (ArrayIndexOutOfBoundsException e) {
                throw new IOException(name + ":" + number + ": too few arguments: " + line);
            } catch (Exception e) {
                throw new IOException(name + ":" + number + ": " + e, e);
            }
        }
        together.end();
        writer.flush();
    }

    private void command(String[] word) throws Exception {
        switch (word[0]) {
            case "create":
            case "drop":
            case "flush":
                writer.flush();
                together.begin(table(word), () -> change(word));
                return;
            default:
                together.end();
        }
        switch (word[0]) {
            case "put":
                writer.put(table(word), Escapes.bytes(word[2]), Escapes.bytes(word[3]),
                    Escapes.bytes(word[4]), Escapes.timestamp(word[5]), Escapes.bytes(word[6]));
                return;
            case "delete":
                writer.delete(table(word), Escapes.bytes(word[2]), Escapes.bytesOrNone(word[3]),
                    Escapes.bytesOrNone(word[4]), Escapes.timestamp(word[5]));
                return;
            case "delete-version":
                writer.deleteVersion(table(word), Escapes.bytes(word[2]), Escapes.bytes(word[3]),
                    Escapes.bytesOrNone(word[4]), Escapes.timestamp(word[5]));
                return;
            case "fill":
                fill(word);
                return;
            default:
                writer.flush();
        }
        switch (word[0]) {
            case "namespace": tables.namespace(word[1]); break;
            case "increment": increment(word); break;
            case "random": new RandomTable(Long.parseLong(word[2])).write(writer, table(word), out); break;
            case "load": tables.load(table(word), word[2], true); break;
            case "unload": tables.load(table(word), word[2], false); break;
            case "read-only": tables.readOnly(table(word), word[2].equals("on")); break;
            case "attribute": tables.setAttribute(table(word), word[2], word[3]); break;
            case "uncache": out.println(tables.uncache(table(word))); break;
            case "compact": tables.compact(table(word)); break;
            case "split": tables.split(table(word), Escapes.bytes(word[2])); break;
            case "merge": tables.merge(table(word), Escapes.bytes(word[2])); break;
            case "move":
                tables.move(table(word), Escapes.bytes(word[2]), word.length > 3 ? word[3] : null);
                break;
            case "grant":
                Grants.grant(connection.getAdmin(), word[1], TableName.valueOf(word[2]),
                    Escapes.bytesOrNone(word[3]), Escapes.bytesOrNone(word[4]), word[5]);
                break;
            case "region": tables.changeRegion(table(word), Escapes.bytes(word[2]), word[3]); break;
            case "disable": tables.disable(table(word)); break;
            case "enable": tables.enable(table(word)); break;
            case "dump": reader.dump(table(word), false); break;
            case "dump-raw": reader.dump(table(word), true); break;
            case "dump-gets": reader.dumpByGets(table(word)); break;
            case "regions": reader.regions(table(word)); break;
            case "count": reader.count(table(word)); break;
            case "large-log": reader.largeLog(); break;
            case "examined": reader.examined(table(word)); break;
            case "snapshot": snapshots.take(table(word), word[2]); break;
            case "restore": snapshots.restore(table(word), word[2]); break;
            case "export": snapshots.export(word[1], word[2]); break;
            case "drop-snapshot": snapshots.drop(word[1]); break;
            case "list-all": new Leftovers(connection, word[1]).print(out); break;
            case "drop-all": new Leftovers(connection, word[1]).drop(together); break;
            case "compactions": snapshots.compactions(table(word), word[2].equals("on")); break;
            case "bulk-file": snapshots.bulkFile(table(word), word[2], word[3]); break;
            case "bulk":
                snapshots.bulk(table(word), Escapes.bytes(word[2]), Arrays.copyOfRange(word, 3, word.length));
                break;
            case "peer": Peers.command(connection.getAdmin(), word, out); break;
            case "check-hfile": HFiles.check(out, Arrays.copyOfRange(word, 1, word.length)); break;
            case "sleep": Thread.sleep(Long.parseLong(word[1])); break;
            case "znode": znodes.write(word[1], Escapes.bytes(word[2])); break;
            case "drop-znode": znodes.drop(word[1]); break;
            default: throw new IllegalArgumentException("unknown command: " + word[0]);
        }
    }

    /** Creates, drops or flushes a table.  It runs concurrently with other commands, so it needs its own Admin. */
    private Void change(String[] word) throws Exception {
        Tables mine = new Tables(connection.getAdmin(), connection);
        switch (word[0]) {
            case "create": mine.create(table(word), word[2], Escapes.list(word, 3)); break;
            case "drop": mine.drop(table(word)); break;
            default: mine.flush(table(word));
        }
        return null;
    }

    /**
     * Writes one row for each number.  KEY is "int64", or a format (java.util.Formatter) whose arguments are the
     * number, number / 1000 and number % 1000.  A column is QUALIFIER/N for the number divided by N, or QUALIFIER%N
     * for the remainder; both are stored as text.
     */
    private void fill(String[] word) throws IOException {
        byte[] family = Escapes.bytes(word[2]);
        long ts = Escapes.timestamp(word[3]);
        for (long n = Long.parseLong(word[4]); n < Long.parseLong(word[5]); n++) {
            byte[] key = word[6].equals("int64") ? Bytes.toBytes(n)
                : Bytes.toBytes(String.format(word[6], n, n / 1000, n % 1000));
            for (int i = 7; i < word.length; i++) {
                String[] column = word[i].split("[/%]");
                long by = Long.parseLong(column[1]);
                writer.put(table(word), key, family, Bytes.toBytes(column[0]), ts,
                    Bytes.toBytes(Long.toString(word[i].contains("/") ? n / by : n % by)));
            }
        }
    }

    private void increment(String[] word) throws IOException {
        try (Table table = connection.getTable(table(word))) {
            for (int i = Integer.parseInt(word[6]); i > 0; i--) {
                table.incrementColumnValue(Escapes.bytes(word[2]), Escapes.bytes(word[3]), Escapes.bytes(word[4]),
                    Long.parseLong(word[5]));
            }
        }
    }

    private static TableName table(String[] word) {
        return TableName.valueOf(word[1]);
    }

    @Override
    public void close() throws IOException {
        together.close();
        znodes.close();
        writer.close();
        connection.close();
    }
}
