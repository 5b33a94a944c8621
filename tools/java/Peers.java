import java.io.IOException;
import java.io.PrintStream;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hbase.ClusterMetrics;
import org.apache.hadoop.hbase.HBaseConfiguration;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.AsyncAdmin;
import org.apache.hadoop.hbase.client.AsyncConnection;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.ConnectionFactory;
import org.apache.hadoop.hbase.replication.ReplicationPeerConfig;
import org.apache.hadoop.hbase.replication.ReplicationPeerDescription;
import org.apache.hadoop.hbase.zookeeper.ZKConfig;

/** Manages replication peers as an operator does in HBase's shell, for the command "peer" of {@link Script}. */
final class Peers {
    /** Few client retries, so that a peer that does not answer is reported within seconds. */
    private static final int RETRIES = 2;

    private static final EnumSet<ClusterMetrics.Option> ID = EnumSet.of(ClusterMetrics.Option.CLUSTER_ID);

    private Peers() {}

    static void command(Admin admin, String[] word, PrintStream out) throws IOException, InterruptedException {
        switch (word[1]) {
            case "list":
                for (ReplicationPeerDescription peer : admin.listReplicationPeers()) {
                    out.println(peer.getPeerId() + "\t" + peer.getPeerConfig().getTableCFsMap());
                }
                break;
            case "add":
                admin.addReplicationPeer(word[2], ReplicationPeerConfig.newBuilder()
                    .setClusterKey(ZKConfig.getZKQuorumServersString(admin.getConfiguration()) + ":" + word[3])
                    .setReplicateAllUserTables(false)
                    .setTableCFsMap(Map.of(TableName.valueOf(word[4]), List.of())).build(), false);
                break;
            case "ask": ask(clusterOf(admin, word[2]), out); break;
            case "get": out.println(admin.getReplicationPeerConfig(word[2]).getConfiguration().get(word[3])); break;
            case "set":
                admin.updateReplicationPeerConfig(word[2],
                    ReplicationPeerConfig.newBuilder(admin.getReplicationPeerConfig(word[2]))
                        .putConfiguration(word[3], word[4]).build());
                break;
            case "remove": admin.removeReplicationPeer(word[2]); break;
            case "disable": admin.disableReplicationPeer(word[2]); break;
            case "enable": admin.enableReplicationPeer(word[2]); break;
            default: throw new IllegalArgumentException("unknown command: peer " + word[1]);
        }
    }

    /** Returns the configuration by which a region server reaches the peer's cluster. */
    private static Configuration clusterOf(Admin admin, String id) throws IOException {
        ReplicationPeerConfig peer = admin.getReplicationPeerConfig(id);
        Configuration conf = HBaseConfiguration.createClusterConf(admin.getConfiguration(), peer.getClusterKey());
        peer.getConfiguration().forEach(conf::set);
        conf.setInt("hbase.client.retries.number", RETRIES);
        return conf;
    }

    /**
     * Prints the id and the region servers that a cluster's master names.  The first line is by the
     * asynchronous client, as a region server of HBase 3.0.0 asks; the second is by the blocking one.
     */
    private static void ask(Configuration conf, PrintStream out) throws InterruptedException {
        try (AsyncConnection async = ConnectionFactory.createAsyncConnection(conf).get();
             Connection blocking = ConnectionFactory.createConnection(conf);
             Admin second = blocking.getAdmin()) {
            AsyncAdmin first = async.getAdmin();
            out.println(UUID.fromString(first.getClusterMetrics(ID).get().getClusterId()) + "\t"
                + first.getRegionServers(true).get());
            out.println(UUID.fromString(second.getClusterMetrics(ID).getClusterId()) + "\t"
                + second.getRegionServers(true));
        } catch (ExecutionException | IOException e) {
            out.println("no answer: " + HTool.firstLine(e));
        }
    }
}
