import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import site.ycsb.measurements.Measurements;
import site.ycsb.workloads.CoreWorkload;

/**
 * Runs the core workloads of YCSB with one binding, in a JVM that stays warm, so that a driver can alternate
 * between bindings.
 *
 * <pre>
 * java Ycsb hbase|jdbc TABLE ROWS THREADS
 *
 * load              writes the rows
 * A ... F SECONDS   runs this workload for SECONDS
 * </pre>
 *
 * It prints "ready" when it accepts commands.  Each answer is: operations, tab, ms, tab, the first failure.
 */
final class Ycsb {
    /** The operation mixes of YCSB's core workloads, by workload letter. */
    private static final Map<String, String[]> WORKLOADS = Map.of(
        "A", new String[] {"read", "0.5", "update", "0.5"},
        "B", new String[] {"read", "0.95", "update", "0.05"},
        "C", new String[] {"read", "1"},
        "D", new String[] {"read", "0.95", "insert", "0.05"},
        "E", new String[] {"scan", "0.95", "insert", "0.05"},
        "F", new String[] {"read", "0.5", "readmodifywrite", "0.5"});
    private static final String[] OPERATIONS = {"read", "update", "insert", "scan", "readmodifywrite"};
    private static final int LONGEST_SCAN = 100;

    private final String binding;
    private final String table;
    private final int threads;
    private final long loaded;

    private Ycsb(String[] args) {
        binding = args[0];
        table = args[1];
        loaded = Long.parseLong(args[2]);
        threads = Integer.parseInt(args[3]);
    }

    private interface Step {
        void run(CoreWorkload workload, Binding store);
    }

    private Properties properties(String letter, long rows) {
        Properties properties = new Properties();
        String[] mix = WORKLOADS.getOrDefault(letter, new String[0]);
        properties.setProperty("table", table);
        properties.setProperty("recordcount", String.valueOf(rows));
        properties.setProperty("operationcount", String.valueOf(rows));
        properties.setProperty("requestdistribution", letter.equals("D") ? "latest" : "zipfian");
        properties.setProperty("maxscanlength", String.valueOf(LONGEST_SCAN));
        for (String operation : OPERATIONS) {
            properties.setProperty(operation + "proportion", "0");
        }
        for (int i = 0; i < mix.length; i += 2) {
            properties.setProperty(mix[i] + "proportion", mix[i + 1]);
        }
        return properties;
    }

    /** Runs the step in all threads, and returns the time in ms, a tab, and the first failure. */
    private String run(Properties properties, Step step) throws Exception {
        Measurements.setProperties(properties);
        CoreWorkload workload = new CoreWorkload();
        workload.init(properties);
        List<Binding> stores = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            Binding store = binding.equals("jdbc") ? new JdbcBinding() : new HBaseBinding();
            store.setProperties(properties);
            store.init();
            stores.add(store);
        }
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        List<Future<?>> running = new ArrayList<>();
        long begin = System.nanoTime();
        for (Binding store : stores) {
            running.add(pool.submit(() -> step.run(workload, store)));
        }
        for (Future<?> one : running) {
            one.get();
        }
        double ms = (System.nanoTime() - begin) / 1e6;
        pool.shutdown();
        for (Binding store : stores) {
            store.cleanup();
        }
        String failure = Binding.failure.getAndSet(null);
        return String.format("%.3f\t%s", ms, failure == null ? "" : failure);
    }

    private String load() throws Exception {
        long each = loaded / threads;
        String answer = run(properties("load", loaded), (workload, store) -> {
            for (long i = 0; i < each; i++) {
                workload.doInsert(store, null);
            }
        });
        return each * threads + "\t" + answer;
    }

    /**
     * Runs a workload.  The record count includes the rows that earlier runs inserted, so that inserted keys are
     * new.
     */
    private String work(String letter, double seconds) throws Exception {
        AtomicLong operations = new AtomicLong();
        String answer = run(properties(letter, loaded + Binding.inserted.get()), (workload, store) -> {
            long end = System.nanoTime() + (long) (seconds * 1e9);
            long done = 0;
            for (; System.nanoTime() < end; done++) {
                workload.doTransaction(store, null);
            }
            operations.addAndGet(done);
        });
        return operations + "\t" + answer;
    }

    public static void main(String[] args) throws Exception {
        Ycsb ycsb = new Ycsb(args);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        System.out.println("ready");
        for (String line; (line = in.readLine()) != null;) {
            String[] word = line.trim().split("\\s+");
            String answer;
            if (word[0].equals("load")) {
                answer = ycsb.load();
                Binding.inserted.set(0);
            } else {
                answer = ycsb.work(word[0], Double.parseDouble(word[1]));
            }
            System.out.println(answer);
            System.out.flush();
        }
        System.exit(0);         // HBase's client leaves threads running.
    }
}
