import java.util.List;
import org.apache.phoenix.queryserver.server.QueryServer;
import org.apache.phoenix.queryserver.server.ServerCustomizersFactory;
import org.apache.phoenix.util.InstanceResolver;
import org.eclipse.jetty.server.ServerConnector;

/**
 * Runs Phoenix's query server on loopback only.  The server has a setting for its port but none for its address, so
 * this class registers a ServerCustomizersFactory first; the first one registered is used.
 *
 * java -cp 'QUERYSERVER.jar:CONF:JARS/*' tools/phoenix/QueryServerHere.java -Dphoenix.queryserver.http.port=PORT
 */
final class QueryServerHere {
    private QueryServerHere() {}

    public static void main(String[] args) throws Exception {
        ServerCustomizersFactory loopback = (conf, authentication) ->
            List.of(server -> ((ServerConnector) server.getConnectors()[0]).setHost("127.0.0.1"));
        InstanceResolver.getSingleton(ServerCustomizersFactory.class, loopback);
        QueryServer.main(args);
    }
}
