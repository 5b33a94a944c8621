import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.Status;

/**
 * Base class of the YCSB database bindings.  YCSB's own bindings are not published as jars; these make the same
 * calls.  All threads of a run share the counters, and the first failure is kept.
 */
abstract class Binding extends DB {
    static final int FIELDS = 10;

    static final AtomicLong inserted = new AtomicLong();
    static final AtomicReference<String> failure = new AtomicReference<>();

    /** One YCSB operation. done() runs it, and returns false if the row is missing or incomplete. */
    private interface Work {
        boolean done() throws Exception;
    }

    abstract boolean get(String table, String key, Map<String, ByteIterator> row) throws Exception;

    /** Reads up to `count` rows, starting at the key `from`. */
    abstract void list(String table, String from, int count, Vector<HashMap<String, ByteIterator>> rows)
            throws Exception;

    /** Updates some fields of an existing row. */
    abstract boolean set(String table, String key, Map<String, ByteIterator> fields) throws Exception;

    abstract boolean add(String table, String key, Map<String, ByteIterator> fields) throws Exception;

    private static Status attempt(String what, String key, Work work) {
        String wrong;
        try {
            if (work.done()) {
                return Status.OK;
            }
            wrong = "no whole row";
        } catch (Exception e) {
            wrong = e.toString();
        }
        failure.compareAndSet(null, what + " " + key + ": " + wrong.replaceAll("\\s+", " "));
        return Status.ERROR;
    }

    @Override
    public final Status read(String table, String key, Set<String> fields, Map<String, ByteIterator> result) {
        return attempt("read", key, () -> get(table, key, result) && result.size() == FIELDS);
    }

    @Override
    public final Status scan(String table, String from, int count, Set<String> fields,
            Vector<HashMap<String, ByteIterator>> result) {
        return attempt("scan", from, () -> {
            list(table, from, count, result);
            return !result.isEmpty() && result.size() <= count && result.lastElement().size() == FIELDS;
        });
    }

    @Override
    public final Status update(String table, String key, Map<String, ByteIterator> values) {
        return attempt("update", key, () -> set(table, key, values));
    }

    @Override
    public final Status insert(String table, String key, Map<String, ByteIterator> values) {
        inserted.incrementAndGet();
        return attempt("insert", key, () -> add(table, key, values));
    }

    @Override
    public final Status delete(String table, String key) {
        return Status.NOT_IMPLEMENTED;          // No core workload deletes rows.
    }
}
