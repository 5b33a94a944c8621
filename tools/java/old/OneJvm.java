import java.io.File;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hbase.HBaseConfiguration;
import org.apache.hadoop.hbase.HConstants;
import org.apache.hadoop.hbase.master.HMaster;
import org.apache.hadoop.hbase.regionserver.HRegionServer;
import org.apache.hadoop.hbase.util.VersionInfo;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/**
 * Runs ZooKeeper, a master and a region server of an HBase before 2.5 in one JVM.
 *
 * It replaces HBase's standalone mode, whose ZooKeeper listens on all addresses before 2.3, and
 * which ignores the configured ports in 1.2.  One process lets a test pause all of HBase with
 * one signal.  The class is compiled for Java 8 against the jars of the release that it starts.
 */
public final class OneJvm {
    /** ZooKeeper's tick, as in standalone mode (MiniZooKeeperCluster). */
    private static final int TICK_MS = 2000;

    /** After a crash, the next master waits this long for the znode of the previous one to expire. */
    private static final int SESSION_MS = 20_000;

    /** All clients have the same address, so ZooKeeper's limit per address is turned off. */
    private static final int UNLIMITED_CONNECTIONS = 0;

    private static final long POLL_MS = 50;

    private OneJvm() {}

    public static void main(String[] args) {
        try {
            run();
        } catch (Throwable e) {
            e.printStackTrace();
        }
        // ZooKeeper's threads would keep a JVM without HBase alive.
        System.exit(1);
    }

    /**
     * Starts ZooKeeper, the master and the region server, and returns when one of the latter two has ended.  On SIGTERM
     * their own shutdown hooks stop them.
     */
    private static void run() throws Exception {
        Configuration conf = HBaseConfiguration.create();
        conf.setInt(HConstants.ZK_SESSION_TIMEOUT, SESSION_MS);
        startZooKeeper(conf);

        HMaster master = newMaster(new Configuration(conf));
        Thread masterThread = start("master", master);
        while (masterThread.isAlive() && !master.isActiveMaster()) {
            Thread.sleep(POLL_MS);
        }
        Thread serverThread = start("regionserver", new HRegionServer(new Configuration(conf)));
        while (masterThread.isAlive() && serverThread.isAlive()) {
            masterThread.join(TICK_MS);
        }
    }

    /**
     * Creates the master by reflection: HBase 1's constructor also takes a CoordinatedStateManager, whose factory HBase
     * 2 lacks.
     */
    private static HMaster newMaster(Configuration conf) throws ReflectiveOperationException {
        if (!VersionInfo.getVersion().startsWith("1.")) {
            return HMaster.class.getConstructor(Configuration.class).newInstance(conf);
        }
        Method factory = Class.forName("org.apache.hadoop.hbase.CoordinatedStateManagerFactory")
            .getMethod("getCoordinatedStateManager", Configuration.class);
        return HMaster.class.getConstructor(Configuration.class, factory.getReturnType())
            .newInstance(conf, factory.invoke(null, conf));
    }

    private static void startZooKeeper(Configuration conf) throws Exception {
        File data = new File(conf.get(HConstants.ZOOKEEPER_DATA_DIR));
        int port = Integer.parseInt(conf.get(HConstants.ZOOKEEPER_CLIENT_PORT));
        // The transaction log grows by this many kilobytes, instead of 64 MB.  ZooKeeper 3.4.10
        // damages its log with an entry that is larger than that.
        System.setProperty("zookeeper.preAllocSize", "4096");
        ServerCnxnFactory
            .createFactory(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), UNLIMITED_CONNECTIONS)
            .startup(new ZooKeeperServer(data, data, TICK_MS));
    }

    private static Thread start(String name, Runnable server) {
        Thread thread = new Thread(server, name);
        thread.start();
        return thread;
    }
}
