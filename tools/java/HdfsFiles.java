import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.HdfsConfiguration;

/**
 * Prepares and fills the sandbox's HDFS file systems, as their superuser.
 *
 * As a program, it prepares the HDFS of the cluster, whose configuration is on the class path.
 */
public final class HdfsFiles {
    private static final String HBASE_USER = "hbase";
    private static final FsPermission WORLD_WRITABLE = new FsPermission((short) 01777);
    private static final int POLL_MS = 50;

    /** Writing a small file is mostly waiting for round trips, so several are written at a time. */
    private static final int WRITERS = 4;

    private final DistributedFileSystem hdfs;

    HdfsFiles() throws IOException {
        hdfs = (DistributedFileSystem) FileSystem.get(new HdfsConfiguration());
    }

    public static void main(String[] args) throws Exception {
        HdfsFiles files = new HdfsFiles();
        Path root = new Path("/hbase");
        files.prepare();
        files.hdfs.mkdirs(root);
        // An HDFS that was formatted without permission checks has files of another owner.
        files.restrict(files.hdfs.getFileStatus(root), HBASE_USER, null);
    }

    /** Waits until HDFS can be written, and creates a /tmp that everybody may write. */
    void prepare() throws IOException, InterruptedException {
        Path tmp = new Path("/tmp");
        while (hdfs.isInSafeMode()) {
            Thread.sleep(POLL_MS);
        }
        hdfs.mkdirs(tmp);
        hdfs.setPermission(tmp, WORLD_WRITABLE);
    }

    /** Replaces target by a copy of a local tree.  An empty owner or mode (octal) keeps HDFS's default. */
    void put(String directory, String target, String owner, String mode) throws Exception {
        FsPermission permission = mode.isEmpty() ? null : new FsPermission(Short.parseShort(mode, 8));
        Path top = new Path(null, null, target);
        if (top.isRoot()) {
            throw new IOException("the root directory cannot be replaced");
        }
        hdfs.delete(top, true);
        copyTree(java.nio.file.Path.of(directory), target);
        if (!owner.isEmpty() || permission != null) {
            restrict(hdfs.getFileStatus(top), owner.isEmpty() ? null : owner, permission);
        }
    }

    private void copyTree(java.nio.file.Path directory, String target) throws Exception {
        List<Callable<Void>> copies = new ArrayList<>();
        try (Stream<java.nio.file.Path> tree = Files.walk(directory, FileVisitOption.FOLLOW_LINKS)) {
            tree.forEach(
                from -> copies.add(() -> copy(from, new Path(null, null, target + "/" + directory.relativize(from)))));
        }
        ExecutorService writers = Executors.newFixedThreadPool(WRITERS);
        try {
            for (Future<Void> copy : writers.invokeAll(copies)) {
                copy.get();
            }
        } finally {
            writers.shutdown();
        }
    }

    private Void copy(java.nio.file.Path from, Path to) throws IOException {
        if (Files.isDirectory(from)) {
            hdfs.mkdirs(to);
        } else {
            try (OutputStream out = hdfs.create(to)) {
                Files.copy(from, out);
            }
        }
        return null;
    }

    /** Sets the owner and the permission of a whole tree; null leaves either as it is. */
    private void restrict(FileStatus file, String owner, FsPermission permission) throws IOException {
        if (owner != null) {
            hdfs.setOwner(file.getPath(), owner, null);
        }
        if (permission != null) {
            hdfs.setPermission(file.getPath(), permission);
        }
        if (file.isDirectory()) {
            for (FileStatus child : hdfs.listStatus(file.getPath())) {
                restrict(child, owner, permission);
            }
        }
    }
}
