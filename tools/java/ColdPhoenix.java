import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** Phoenix's side of the cold benchmark: the commands of {@link ColdJava} for key lists, time ranges and writes. */
final class ColdPhoenix extends BenchSide {
    private final Connection connection;

    private ColdPhoenix(Connection connection) {
        this.connection = connection;
    }

    static void main() throws Exception {
        try (Connection connection = DriverManager.getConnection("jdbc:phoenix")) {
            new ColdPhoenix(connection).serve();
        }
    }

    @Override
    String command(String[] word) throws Exception {
        String table = '"' + word[1] + '"';
        List<String> keys = Arrays.asList(word).subList(2, word.length);
        String listed = table + " WHERE k IN ('" + String.join("', '", keys) + "')";
        String upsert = "UPSERT INTO " + table + " VALUES (?, 2, 'x')";
        switch (word[0]) {
            case "get": case "near": return summary(listed);
            case "recent": return summary(table + " WHERE PHOENIX_ROW_TIMESTAMP() >= CAST(" + word[2] + " AS DATE)");
            case "upsert": return write(upsert, keys);
            case "insert": case "insert-exclusive": return write(upsert + " ON DUPLICATE KEY IGNORE", keys);
            case "add": case "add-near": case "add-exclusive":
                return write(upsert + " ON DUPLICATE KEY UPDATE \"n\" = \"n\" + 1", keys);
            case "delete": return write("DELETE FROM " + table + " WHERE k = ?", keys);
            default: throw new IllegalArgumentException("unknown command: " + word[0]);
        }
    }

    private String summary(String from) throws SQLException {
        try (Statement query = connection.createStatement();
             ResultSet row = query.executeQuery("SELECT count(*), sum(\"n\"), count(\"a\"), max(\"a\") FROM " + from)) {
            row.next();
            return row.getLong(1) + "|" + row.getLong(2) + "|" + row.getLong(3) + "|"
                + Objects.toString(row.getString(4), "");
        }
    }

    /** Runs a statement for each key.  The client sends all mutations at the commit. */
    private String write(String sql, List<String> keys) throws SQLException {
        connection.setAutoCommit(false);
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (String key : keys) {
                statement.setString(1, key);
                statement.execute();
            }
        }
        connection.commit();
        return "done";
    }
}
