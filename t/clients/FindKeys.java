// FindKeys.java - uses the primary key and the indexes of the table book through pgjdbc, for t/full/orm_keys.pl.
//
// Its argument is the JDBC URL.  It prints a line with the result of each probe, or with "fails".
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

public class FindKeys {
    private static List<String> values(ResultSet rows, String column) throws SQLException {
        List<String> values = new ArrayList<>();
        while (rows.next())
            values.add(rows.getString(column));
        return values;
    }

    public static void main(String[] arguments) throws SQLException {
        try (Connection db = DriverManager.getConnection(arguments[0])) {
            System.out.println("getPrimaryKeys: "
                + values(db.getMetaData().getPrimaryKeys(null, "public", "book"), "COLUMN_NAME"));
            System.out.println("getIndexInfo: "
                + values(db.getMetaData().getIndexInfo(null, "public", "book", false, true), "INDEX_NAME"));
            try (ResultSet row = db.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE)
                     .executeQuery("SELECT id, year FROM book WHERE id = 2")) {
                row.next();
                row.updateInt("year", 1899);
                row.updateRow();
                System.out.println("updateRow: "
                    + values(db.createStatement().executeQuery("SELECT year FROM book WHERE id = 2"), "year"));
            } catch (SQLException e) {
                System.out.println("updateRow: fails");
            }
        }
    }
}
