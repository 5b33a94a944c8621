import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.Optional;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.StorageStatistics;
import org.apache.hadoop.hbase.KeyValue;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.coprocessor.ObserverContext;
import org.apache.hadoop.hbase.coprocessor.RegionCoprocessor;
import org.apache.hadoop.hbase.coprocessor.RegionObserver;
import org.apache.hadoop.hbase.metrics.BaseSourceImpl;
import org.apache.hadoop.hbase.util.Bytes;
import org.apache.hadoop.metrics2.MetricHistogram;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;

/**
 * A coprocessor that answers every Get with three counters of its region server: the bytes read from HDFS, the CPU
 * time of the RPC handlers in ns, and the finished RPCs.  JMX would need another port, and caches HBase's metrics for
 * seconds.
 */
public final class ColdMeter implements RegionCoprocessor, RegionObserver {
    @Override
    public Optional<RegionObserver> getRegionObserver() {
        return Optional.of(this);
    }

    /** The types are raw, since their parameters differ between HBase 2 and 3. */
    @Override
    @SuppressWarnings({"rawtypes", "unchecked"})
    public void preGetOp(ObserverContext context, Get get, List cells) {
        // A standalone HBase has no HDFS.
        StorageStatistics hdfs = FileSystem.getGlobalStorageStatistics().get("hdfs");
        long bytes = hdfs == null ? 0 : hdfs.getLong("bytesRead");
        cells.add(new KeyValue(get.getRow(), Bytes.toBytes("f"), new byte[0],
            Bytes.add(Bytes.toBytes(bytes), Bytes.toBytes(handlerNanos()), Bytes.toBytes(rpcs()))));
        context.bypass();
    }

    private static long handlerNanos() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long nanos = 0;
        for (ThreadInfo thread : threads.getThreadInfo(threads.getAllThreadIds())) {
            if (thread != null && thread.getThreadName().startsWith("RpcServer.")) {
                nanos += threads.getThreadCpuTime(thread.getThreadId());
            }
        }
        return nanos;
    }

    private static long rpcs() {
        BaseSourceImpl source = (BaseSourceImpl) DefaultMetricsSystem.instance().getSource("RegionServer,sub=IPC");
        return ((MetricHistogram) source.getMetricsRegistry().get("totalCallTime")).getCount();
    }
}
