import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hbase.ArrayBackedTag;
import org.apache.hadoop.hbase.CellComparator;
import org.apache.hadoop.hbase.KeyValue;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.Tag;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.ColumnFamilyDescriptor;
import org.apache.hadoop.hbase.client.TableDescriptorBuilder;
import org.apache.hadoop.hbase.io.hfile.HFile;
import org.apache.hadoop.hbase.io.hfile.HFileContextBuilder;
import org.apache.hadoop.hbase.tool.BulkLoadHFiles;
import org.apache.hadoop.hbase.util.ChecksumType;
import org.apache.hadoop.util.Tool;
import org.apache.hadoop.util.ToolRunner;

/** The commands of {@link Script} for snapshots, and those that determine which files a snapshot has. */
final class Snapshots {
    private static final int TINY_BLOCK_BYTES = 80;

    private final Admin admin;

    Snapshots(Admin admin) {
        this.admin = admin;
    }

    void take(TableName table, String name) throws IOException {
        drop(name);
        admin.snapshot(name, table);
    }

    void drop(String name) throws IOException {
        admin.deleteSnapshots(Pattern.compile(Pattern.quote(name)));
    }

    /** Restores the snapshot, or clones it if the table does not exist. */
    void restore(TableName table, String name) throws IOException {
        if (admin.tableExists(table)) {
            admin.restoreSnapshot(name, false);
        } else {
            admin.cloneSnapshot(name, table);
        }
    }

    void export(String name, String folder) throws Exception {
        String[] args = {"--snapshot", name, "--copy-to", "file://" + folder, "--no-checksum-verify", "--mappers", "1"};
        // The class is loaded by name, since the jars of HBase 3 lack it.
        Tool export = (Tool) Class.forName("org.apache.hadoop.hbase.snapshot.ExportSnapshot")
            .getConstructor().newInstance();
        if (ToolRunner.run(new Configuration(admin.getConfiguration()), export, args) != 0) {
            throw new IOException("snapshot " + name + " was not exported");
        }
    }

    void compactions(TableName table, boolean on) throws IOException {
        admin.modifyTable(TableDescriptorBuilder.newBuilder(admin.getDescriptor(table))
            .setCompactionEnabled(on).build());
    }

    /**
     * Writes an HFile and bulk-loads it.  `words` has the row, qualifier, timestamp, value and tag of each cell.
     * The file has CRC32 checksums, which servers do not use, and smaller blocks than servers allow.
     */
    void bulk(TableName table, byte[] family, String[] words) throws IOException {
        Configuration conf = new Configuration(admin.getConfiguration());
        conf.setInt("hfile.index.block.max.size", TINY_BLOCK_BYTES);
        conf.setInt("hfile.index.block.min.entries", 2);
        ColumnFamilyDescriptor as = admin.getDescriptor(table).getColumnFamily(family);
        FileSystem files = FileSystem.getLocal(conf);
        Path folder = new Path(Files.createTempDirectory("bulk").toUri());
        Path file = new Path(folder, as.getNameAsString() + "/cells");
        try {
            try (HFile.Writer out = HFile.getWriterFactoryNoCache(conf)
                    .withPath(files, file)
                    .withFileContext(new HFileContextBuilder().withCompression(as.getCompressionType())
                        .withDataBlockEncoding(as.getDataBlockEncoding()).withBlockSize(TINY_BLOCK_BYTES)
                        .withIncludesTags(true).withCompressTags(as.isCompressTags())
                        .withChecksumType(ChecksumType.CRC32).build()).create()) {
                for (KeyValue cell : cells(family, words)) {
                    out.append(cell);
                }
            }
            load(table, files, file);
        } finally {
            files.delete(folder, true);
        }
    }

    /** Loads a copy of a store file. */
    void bulkFile(TableName table, String family, String path) throws IOException {
        FileSystem files = FileSystem.getLocal(admin.getConfiguration());
        Path folder = new Path(Files.createTempDirectory("bulk").toUri());
        Path file = new Path(folder, family + "/cells");
        try {
            files.copyFromLocalFile(new Path(path), file);
            load(table, files, file);
        } finally {
            files.delete(folder, true);
        }
    }

    private void load(TableName table, FileSystem files, Path file) throws IOException {
        // The region server checks that the caller may write the file, and a Kerberos user does not own it.
        files.setPermission(file, FsPermission.getFileDefault());
        BulkLoadHFiles.create(admin.getConfiguration()).bulkLoad(table, file.getParent().getParent());
    }

    private static List<KeyValue> cells(byte[] family, String[] words) {
        List<KeyValue> cells = new ArrayList<>();
        for (int i = 0; i < words.length; i += 5) {
            byte[] tag = Escapes.bytes(words[i + 4]);
            cells.add(new KeyValue(Escapes.bytes(words[i]), family, Escapes.bytes(words[i + 1]),
                Long.parseLong(words[i + 2]), Escapes.bytes(words[i + 3]),
                tag.length == 0 ? new Tag[0]
                    : new Tag[] {new ArrayBackedTag(tag[0], Arrays.copyOfRange(tag, 1, tag.length))}));
        }
        cells.sort(CellComparator.getInstance());
        return cells;
    }
}
