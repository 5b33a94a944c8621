import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.replication.ReplicationPeerConfig;
import org.apache.hadoop.hbase.replication.ReplicationPeerDescription;
import org.apache.hadoop.hbase.zookeeper.ZKConfig;

/** Peers of replication, as an operator handles them in HBase's shell: "peer" of {@link Script}. */
final class Peers {
    private Peers() {}

    static void command(Admin admin, String[] word, PrintStream out) throws IOException {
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
            case "remove": admin.removeReplicationPeer(word[2]); break;
            case "disable": admin.disableReplicationPeer(word[2]); break;
            case "enable": admin.enableReplicationPeer(word[2]); break;
            default: throw new IllegalArgumentException("unknown command: peer " + word[1]);
        }
    }
}
