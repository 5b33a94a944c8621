import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes the default settings of Hadoop and HBase without their descriptions into a directory that comes before the
 * jars in the class path.  This saves time: HBase parses all default settings again for each file that it writes,
 * and in tests it writes thousands.
 */
public final class Defaults {
    private static final String[] PARTS = {"core", "hdfs", "mapred", "yarn", "hbase"};

    private Defaults() { }

    public static void main(String[] args) throws IOException {
        for (String part : PARTS) {
            String name = part + "-default.xml";
            try (InputStream in = ClassLoader.getSystemResourceAsStream(name)) {
                if (in != null) {
                    String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
                    Files.writeString(Path.of(args[0], name), shorten(text));
                }
            }
        }
    }

    private static String shorten(String text) {
        return text.replaceAll("(?s)<!--.*?-->|<description>.*?</description>", "").replaceAll(">\\s*\n\\s*<", "><");
    }
}
