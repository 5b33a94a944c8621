import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs tasks on different objects concurrently.  They mostly wait for the master, which works in parallel. */
final class Together {
    private final ExecutorService pool;
    private final Set<Object> things = new HashSet<>();
    private final List<Future<Void>> running = new ArrayList<>();

    Together(int threads) {
        pool = Executors.newFixedThreadPool(threads, task -> {
            Thread thread = new Thread(task);
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Starts a task on an object.  If that object has a task already, first waits for all running tasks. */
    void begin(Object thing, Callable<Void> work) throws Exception {
        if (things.contains(thing)) {
            end();
        }
        things.add(thing);
        running.add(pool.submit(work));
    }

    /** Waits for all tasks, and throws the exception of the first that failed. */
    void end() throws Exception {
        try {
            for (Future<Void> each : running) {
                each.get();
            }
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Exception ? (Exception) e.getCause() : e;
        } finally {
            running.clear();
            things.clear();
        }
    }

    void close() {
        pool.shutdownNow();
    }
}
