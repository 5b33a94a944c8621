import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.sql.Array;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/**
 * Apache Phoenix by JDBC, for tests: statements on standard input, one a line.
 *
 * Parameters follow the statement behind tabs, each a letter and a value: n (NULL), s text,
 * i integer, d decimal, f double, b boolean (0, 1), x bytes in hexadecimal, t, D and T a
 * TIMESTAMP, DATE and TIME in microseconds since 1970, a an array: the type of its elements,
 * and these as parameters with "|" between.  Text is escaped as in {@link Script}.
 *
 * The answer is a line for each row, its values behind tabs: numbers in plain digits, floats
 * by their IEEE 754 bits and bytes in hexadecimal, times in microseconds since 1970, arrays
 * in braces with commas between, NULL as "~".  Then comes "ok", or "error" and the message.
 * Arguments are properties of the connection, name=value.
 *
 * The statement "!verify", with a schema, a table and an index behind tabs, runs {@link PhoenixIndexCheck}.
 *
 * Needs Phoenix on the class path when it runs, not when it is compiled.
 */
final class PhoenixSql {
    private PhoenixSql() {}

    static void main(String[] args) throws Exception {
        Properties properties = new Properties();
        for (String arg : args) {
            String[] pair = arg.split("=", 2);
            properties.setProperty(pair[0], pair[1]);
        }
        // hbase-site.xml on the class path says which cluster to use.
        try (Connection connection = DriverManager.getConnection("jdbc:phoenix", properties);
             BufferedReader in = new BufferedReader(
                 new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            connection.setAutoCommit(true);
            for (String line; (line = in.readLine()) != null;) {
                String[] words = line.split("\t", -1);
                System.out.println(words[0].equals("!verify")
                    ? PhoenixIndexCheck.counters(properties, words[1], words[2], words[3]) + "ok"
                    : answer(connection, words));
                System.out.flush();
            }
        }
    }

    private static String answer(Connection connection, String[] words) {
        StringBuilder out = new StringBuilder();
        try (PreparedStatement statement = connection.prepareStatement(words[0])) {
            for (int i = 1; i < words.length; i++) {
                statement.setObject(i, words[i].startsWith("a") ? array(connection, words[i])
                    : parameter(words[i]));
            }
            if (statement.execute()) {
                try (ResultSet results = statement.getResultSet()) {
                    rows(results, out);
                }
            }
            return out.append("ok").toString();
        } catch (SQLException | RuntimeException e) {
            return "error\t" + String.valueOf(e.getMessage()).replaceAll("\\s+", " ");
        }
    }

    private static Object parameter(String word) {
        String value = word.substring(1);
        switch (word.charAt(0)) {
            case 'n': return null;
            case 's': return new String(Escapes.bytes(value), StandardCharsets.UTF_8);
            case 'i': return Long.valueOf(value);
            case 'd': return new BigDecimal(value);
            case 'f': return Double.valueOf(value);
            case 'b': return value.equals("1");
            case 'x': return bytes(value);
            case 't': return time(Long.parseLong(value));
            case 'T': return new java.sql.Time(Long.parseLong(value) / 1000);
            case 'D': return new java.sql.Date(Long.parseLong(value) / 1000);
            default: throw new IllegalArgumentException("unknown parameter: " + word);
        }
    }

    private static Array array(Connection connection, String word) throws SQLException {
        String[] parts = word.substring(1).split("\\|", -1);
        Object[] elements = new Object[parts.length - 1];
        for (int i = 0; i < elements.length; i++) {
            elements[i] = element(parts[0], parameter(parts[i + 1]));
        }
        return connection.createArrayOf(parts[0], elements);
    }

    /** Converts an array element to the Java type of its SQL type.  The driver does that only for scalar parameters. */
    private static Object element(String type, Object value) {
        if (value == null) {
            return null;
        }
        switch (type) {
            case "INTEGER": case "UNSIGNED_INT": return ((Long) value).intValue();
            case "SMALLINT": case "UNSIGNED_SMALLINT": return ((Long) value).shortValue();
            case "FLOAT": case "UNSIGNED_FLOAT": return ((Double) value).floatValue();
            default: return value;
        }
    }

    private static byte[] bytes(String hex) {
        byte[] bytes = new byte[hex.length() / 2];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) Integer.parseInt(hex.substring(2 * i, 2 * i + 2), 16);
        }
        return bytes;
    }

    private static Timestamp time(long micros) {
        Timestamp time = new Timestamp(Math.floorDiv(micros, 1000L));
        time.setNanos((int) (Math.floorMod(micros, 1_000_000L) * 1000));
        return time;
    }

    private static void rows(ResultSet results, StringBuilder out) throws SQLException {
        int columns = results.getMetaData().getColumnCount();
        while (results.next()) {
            for (int i = 1; i <= columns; i++) {
                out.append(i > 1 ? "\t" : "").append(show(results.getObject(i)));
            }
            out.append('\n');
        }
    }

    private static String show(Object value) throws SQLException {
        if (value == null) {
            return "~";
        }
        if (value instanceof byte[]) {
            StringBuilder hex = new StringBuilder();
            for (byte b : (byte[]) value) {
                hex.append(String.format("%02x", b));
            }
            return hex.toString();
        }
        if (value instanceof BigDecimal) {
            BigDecimal number = (BigDecimal) value;
            return number.signum() == 0 ? "0" : number.stripTrailingZeros().toPlainString();
        }
        if (value instanceof Double) {
            return String.format("%016x", Double.doubleToRawLongBits((Double) value));
        }
        if (value instanceof Float) {
            return String.format("%08x", Float.floatToRawIntBits((Float) value));
        }
        if (value instanceof Timestamp) {
            Timestamp time = (Timestamp) value;
            return String.valueOf(Math.floorDiv(time.getTime(), 1000L) * 1_000_000 + time.getNanos() / 1000);
        }
        if (value instanceof java.util.Date) {
            return String.valueOf(((java.util.Date) value).getTime() * 1000);
        }
        if (value instanceof Array) {
            String shown = elements(((Array) value).getArray());
            // Strip the trailing blanks of CHAR elements, as Phoenix does for a scalar CHAR.
            return ((Array) value).getBaseTypeName().equals("CHAR") ? shown.replaceAll(" +([,}])", "$1") : shown;
        }
        if (value instanceof String) {
            return Escapes.text(((String) value).getBytes(StandardCharsets.UTF_8));
        }
        return value.toString();
    }

    /** Formats an array, which Phoenix returns as an array of either objects or primitives. */
    private static String elements(Object array) throws SQLException {
        List<String> shown = new ArrayList<>();
        for (int i = 0; i < java.lang.reflect.Array.getLength(array); i++) {
            shown.add(show(java.lang.reflect.Array.get(array, i)));
        }
        return "{" + String.join(",", shown) + "}";
    }
}
