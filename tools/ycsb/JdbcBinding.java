import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Vector;
import java.util.stream.Collectors;
import site.ycsb.ByteIterator;
import site.ycsb.DBException;
import site.ycsb.StringByteIterator;

/** PostgreSQL by JDBC: a connection for each thread, a prepared statement for each operation, no transaction blocks. */
final class JdbcBinding extends Binding {
    private Connection connection;
    private final Map<String, PreparedStatement> prepared = new HashMap<>();

    @Override
    public void init() throws DBException {
        try {
            connection = DriverManager.getConnection(System.getenv("YCSB_URL"));
        } catch (SQLException e) {
            throw new DBException(e);
        }
    }

    @Override
    public void cleanup() throws DBException {
        try {
            connection.close();
        } catch (SQLException e) {
            throw new DBException(e);
        }
    }

    private PreparedStatement prepare(String sql) throws SQLException {
        PreparedStatement statement = prepared.get(sql);
        if (statement == null) {
            statement = connection.prepareStatement(sql);
            prepared.put(sql, statement);
        }
        return statement;
    }

    /** Copies the fields of the current result row into `row`, skipping the first column, which is the key. */
    private static void take(ResultSet result, Map<String, ByteIterator> row) throws SQLException {
        for (int i = 0; i < FIELDS; i++) {
            String value = result.getString(i + 2);
            if (value != null) {
                row.put("field" + i, new StringByteIterator(value));
            }
        }
    }

    @Override
    boolean get(String table, String key, Map<String, ByteIterator> row) throws SQLException {
        PreparedStatement query = prepare("SELECT * FROM " + table + " WHERE ycsb_key = ?");
        query.setString(1, key);
        try (ResultSet result = query.executeQuery()) {
            if (!result.next()) {
                return false;
            }
            take(result, row);
            return !result.next();
        }
    }

    @Override
    void list(String table, String from, int count, Vector<HashMap<String, ByteIterator>> rows) throws SQLException {
        PreparedStatement query = prepare("SELECT * FROM " + table + " WHERE ycsb_key >= ? ORDER BY ycsb_key LIMIT ?");
        query.setString(1, from);
        query.setInt(2, count);
        try (ResultSet result = query.executeQuery()) {
            while (result.next()) {
                HashMap<String, ByteIterator> row = new HashMap<>();
                take(result, row);
                rows.add(row);
            }
        }
    }

    @Override
    boolean set(String table, String key, Map<String, ByteIterator> fields) throws SQLException {
        List<String> names = fields.keySet().stream().sorted().collect(Collectors.toList());
        PreparedStatement update = prepare("UPDATE " + table + " SET "
            + names.stream().map(name -> name + " = ?").collect(Collectors.joining(", ")) + " WHERE ycsb_key = ?");
        for (int i = 0; i < names.size(); i++) {
            update.setString(i + 1, fields.get(names.get(i)).toString());
        }
        update.setString(names.size() + 1, key);
        return update.executeUpdate() == 1;
    }

    @Override
    boolean add(String table, String key, Map<String, ByteIterator> fields) throws SQLException {
        List<String> names = fields.keySet().stream().sorted().collect(Collectors.toList());
        PreparedStatement insert = prepare("INSERT INTO " + table + " (ycsb_key, " + String.join(", ", names)
            + ") VALUES (?" + String.join("", Collections.nCopies(names.size(), ", ?")) + ")");
        insert.setString(1, key);
        for (int i = 0; i < names.size(); i++) {
            insert.setString(i + 2, fields.get(names.get(i)).toString());
        }
        return insert.executeUpdate() == 1;
    }
}
