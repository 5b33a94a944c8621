import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/**
 * Runs the scripts of many programs in one JVM, since starting one takes seconds.
 *
 * Prints its port on loopback, and ends with the program that started it.  A client sends a Script, and receives
 * the script's output.  If the script fails, the last line is "HTool: " and the reason.
 */
final class Server {
    private Server() {}

    static void main() throws IOException {
        ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        Thread accepting = new Thread(() -> accept(server));
        accepting.setDaemon(true);
        accepting.start();
        System.out.println(server.getLocalPort());
        System.out.flush();
        ProcessHandle.current().parent().orElseThrow().onExit().join();
    }

    private static void accept(ServerSocket server) {
        try {
            while (true) {
                Socket client = server.accept();
                Thread serving = new Thread(() -> serve(client));
                serving.setDaemon(true);
                serving.start();
            }
        } catch (IOException e) {
            System.err.println("HTool: " + e);
        }
    }

    private static void serve(Socket client) {
        try (client; PrintStream out = new PrintStream(new BufferedOutputStream(client.getOutputStream()))) {
            try (Script script = new Script(out)) {
                script.run("a script", client.getInputStream());
            } catch (Exception e) {
                out.println("HTool: " + HTool.firstLine(e));
            }
        } catch (IOException e) {
            System.err.println("HTool: " + e);
        }
    }
}
