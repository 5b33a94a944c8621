import java.io.File;
import java.io.IOException;
import java.util.Enumeration;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.apache.hadoop.hbase.DoNotRetryIOException;

/** Lists HBase's non-retriable exceptions: DoNotRetryIOException and its subclasses in the jars on the class path. */
final class Exceptions {
    private static final String PACKAGE = "org/apache/hadoop/hbase/";

    /** This package is skipped: it has thousands of generated message classes, and no exception. */
    private static final String GENERATED = PACKAGE + "shaded/";
    private static final String SUFFIX = ".class";

    private Exceptions() {}

    static void main(String[] args) throws IOException {
        TreeSet<String> found = new TreeSet<>();
        for (String path : System.getProperty("java.class.path").split(File.pathSeparator)) {
            File file = new File(path);
            if (file.isFile() && file.getName().startsWith("hbase-")) {
                look(file, found);
            }
        }
        found.forEach(System.out::println);
    }

    private static void look(File file, TreeSet<String> found) throws IOException {
        try (JarFile jar = new JarFile(file)) {
            for (Enumeration<JarEntry> entries = jar.entries(); entries.hasMoreElements();) {
                String name = entries.nextElement().getName();
                if (!name.startsWith(PACKAGE) || name.startsWith(GENERATED) || !name.endsWith(SUFFIX)) {
                    continue;
                }
                name = name.substring(0, name.length() - SUFFIX.length()).replace('/', '.');
                if (isFinal(name)) {
                    found.add(name);
                }
            }
        }
    }

    private static boolean isFinal(String name) {
        try {
            return DoNotRetryIOException.class.isAssignableFrom(
                Class.forName(name, false, Exceptions.class.getClassLoader()));
        } catch (ClassNotFoundException | LinkageError e) {
            // The class's superclass is in none of the jars, so no server throws it.
            return false;
        }
    }
}
