import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Scanner;
import org.apache.commons.io.FileUtils;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.ha.HAServiceProtocol.RequestSource;
import org.apache.hadoop.ha.HAServiceProtocol.StateChangeRequestInfo;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.datanode.DataNode;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;

/**
 * The HDFS of `sandbox storage`: an active NameNode, a standby NameNode and a DataNode in one JVM.
 * It formats a new file system at each start.  The configuration comes from the class path.
 *
 * The argument is a port on loopback that takes one command for each connection, so that commands
 * need not start a JVM.  Each word of a command ends with a NUL byte.  The answer is one line:
 * "ok" and the result, or "error" and the reason.
 *
 * <pre>
 * active                           names the active NameNode
 * failover                         makes the other NameNode active
 * put DIRECTORY PATH OWNER MODE    see {@link HdfsFiles#put}
 * </pre>
 */
public final class HaHdfs {
    /** The nameservice and NameNode IDs, as in tools/sandbox/storage/hdfs-site.xml.in. */
    private static final String NAMESERVICE = "sandbox";
    private static final String[] IDS = {"nn1", "nn2"};

    private static final StateChangeRequestInfo BY_USER = new StateChangeRequestInfo(RequestSource.REQUEST_BY_USER);
    private static final int POLL_MS = 50;

    private final NameNode[] nameNodes = new NameNode[IDS.length];
    private final HdfsFiles files;
    private int active;

    private HaHdfs() throws Exception {
        // Without this mode, the second server of a JVM cannot register its metrics.
        DefaultMetricsSystem.setMiniClusterMode(true);
        NameNode.format(configurationOf(IDS[0]));
        FileUtils.copyDirectory(directoryOf(IDS[0]), directoryOf(IDS[1]));
        for (int i = 0; i < IDS.length; i++) {
            nameNodes[i] = new NameNode(configurationOf(IDS[i]));
        }
        nameNodes[active].getRpcServer().transitionToActive(BY_USER);
        DataNode dataNode = DataNode.createDataNode(new String[0], new HdfsConfiguration());
        for (NameNode nameNode : nameNodes) {
            while (!dataNode.isDatanodeFullyStarted() || nameNode.getNamesystem().getCapacityTotal() == 0) {
                Thread.sleep(POLL_MS);
            }
        }
        files = new HdfsFiles();
        files.prepare();
    }

    public static void main(String[] args) {
        try (ServerSocket server = new ServerSocket(Integer.parseInt(args[0]), 0, InetAddress.getLoopbackAddress())) {
            HaHdfs hdfs = new HaHdfs();
            System.out.println("HaHdfs is ready");
            while (true) {
                Socket client = server.accept();
                new Thread(() -> hdfs.serve(client)).start();
            }
        } catch (Throwable e) {
            e.printStackTrace();
            // The threads of servers that have started would keep the JVM alive.
            System.exit(1);
        }
    }

    private static Configuration configurationOf(String id) {
        Configuration conf = new HdfsConfiguration();
        conf.set("dfs.nameservice.id", NAMESERVICE);
        conf.set("dfs.ha.namenode.id", id);
        return conf;
    }

    private static File directoryOf(String id) {
        return new File(URI.create(new HdfsConfiguration().get("dfs.namenode.name.dir." + NAMESERVICE + "." + id)));
    }

    private void serve(Socket client) {
        try (client; PrintStream out = new PrintStream(client.getOutputStream(), false, StandardCharsets.UTF_8)) {
            try {
                out.println("ok "
                    + run(new Scanner(client.getInputStream(), StandardCharsets.UTF_8).useDelimiter("\0")));
            } catch (Exception e) {
                out.println("error " + HTool.firstLine(e));
            }
        } catch (IOException e) {
            System.err.println("HaHdfs: " + e);
        }
    }

    private String run(Scanner words) throws Exception {
        String command = words.next();
        switch (command) {
            case "active": return activeId();
            case "failover": failover(); return "";
            case "put": files.put(words.next(), words.next(), words.next(), words.next()); return "";
            default: throw new IllegalArgumentException("unknown command: " + command);
        }
    }

    private synchronized String activeId() {
        return IDS[active];
    }

    /** Makes the other NameNode active.  Both are standby for a moment, as in the failover of a real cluster. */
    private synchronized void failover() throws IOException {
        nameNodes[active].getRpcServer().transitionToStandby(BY_USER);
        active = 1 - active;
        nameNodes[active].getRpcServer().transitionToActive(BY_USER);
    }
}
