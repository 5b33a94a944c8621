import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.permission.FsPermission;

/**
 * Hadoop's local file system, but without a child process for each file.  Without its native library, which the
 * jars lack, Hadoop runs chmod for every file and directory that it creates; HBase creates dozens for a table.
 */
public final class LocalFiles extends LocalFileSystem {
    public LocalFiles() {
        super(new RawLocalFileSystem() {
            @Override
            public void setPermission(Path path, FsPermission permission) throws IOException {
                if (permission.getStickyBit()) {
                    super.setPermission(path, permission);
                } else {
                    Files.setPosixFilePermissions(pathToFile(path).toPath(),
                        PosixFilePermissions.fromString(permission.toString()));
                }
            }
        });
    }
}
