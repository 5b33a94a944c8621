import java.io.File;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.hbase.HBaseConfiguration;
import org.apache.hadoop.mapreduce.Counter;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.util.Tool;

/**
 * Runs Phoenix's IndexTool in this JVM, to compare an index with its table without repairing it.
 *
 * Needs Phoenix on the class path when it runs, not when it is compiled.
 */
final class PhoenixIndexCheck {
    private static final String PACKAGE = "org.apache.phoenix.mapreduce.index.";
    private static final int POLL_MS = 50;

    private PhoenixIndexCheck() {}

    /** Returns a line with the name and the value of each of the job's counters. */
    static String counters(Properties properties, String schema, String table, String index) throws Exception {
        File scratch = Files.createTempDirectory("index-tool").toFile();
        // HBase's JarFinder packs directories of classes into test.build.dir, by default below the current directory.
        System.setProperty("test.build.dir", scratch + "/jars");
        try {
            Tool tool = (Tool) Class.forName(PACKAGE + "IndexTool").getConstructor().newInstance();
            tool.setConf(localJob(properties, scratch));
            List<String> arguments = new ArrayList<>(
                List.of("-dt", table, "-it", index, "-v", "ONLY", "-runfg", "-op", scratch + "/output"));
            if (!schema.isEmpty()) {
                arguments.addAll(List.of("-s", schema));
            }
            if (tool.run(arguments.toArray(new String[0])) != 0) {
                throw new IllegalStateException("IndexTool failed: " + arguments);
            }
            Job job = (Job) tool.getClass().getMethod("getJob").invoke(tool);
            StringBuilder lines = new StringBuilder();
            for (Counter counter : job.getCounters().getGroup(PACKAGE + "PhoenixIndexToolJobCounters")) {
                lines.append(counter.getName()).append('\t').append(counter.getValue()).append('\n');
            }
            return lines.toString();
        } finally {
            FileUtil.fullyDelete(scratch);
        }
    }

    private static Configuration localJob(Properties properties, File scratch) {
        Configuration conf = HBaseConfiguration.create();
        properties.forEach((name, value) -> conf.set((String) name, (String) value));
        conf.set("mapreduce.framework.name", "local");
        conf.set("fs.defaultFS", "file:///");
        conf.set("mapreduce.cluster.local.dir", scratch + "/local");
        conf.set("mapreduce.jobtracker.staging.root.dir", scratch + "/staging");
        conf.setInt("mapreduce.task.io.sort.mb", 1);
        conf.setInt(Job.COMPLETION_POLL_INTERVAL_KEY, POLL_MS);
        conf.setInt(Job.PROGRESS_MONITOR_POLL_INTERVAL_KEY, POLL_MS);
        return conf;
    }
}
