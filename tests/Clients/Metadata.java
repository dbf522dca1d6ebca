import java.sql.*;

/** What tools on top of pgjdbc ask a database for. */
public class Metadata {
    public static void main(String[] arguments) throws SQLException {
        try (Connection connection = DriverManager.getConnection(arguments[0])) {
            DatabaseMetaData data = connection.getMetaData();
            String[] types = {"TABLE", "VIEW", "SEQUENCE"};
            ResultSet[] all = {
                data.getCatalogs(), data.getSchemas(), data.getSchemas(null, "public"), data.getTableTypes(), data.getTypeInfo(), data.getTables(null, "public", "%", types), data.getTables(null, null, "t", null),
                data.getColumns(null, "public", "t", "%"), data.getColumns(null, null, "%", "id"), data.getPrimaryKeys(null, "public", "t"), data.getIndexInfo(null, "public", "t", false, false),
                data.getIndexInfo(null, null, "c", true, true), data.getImportedKeys(null, "public", "c"), data.getExportedKeys(null, "public", "t"), data.getCrossReference(null, null, "t", null, null, "c"),
                data.getProcedures(null, "public", "%"), data.getFunctions(null, "pg_catalog", "lower"), data.getFunctionColumns(null, "pg_catalog", "lower", "%"), data.getTablePrivileges(null, "public", "t"),
                data.getColumnPrivileges(null, "public", "t", "%"), data.getBestRowIdentifier(null, "public", "t", DatabaseMetaData.bestRowSession, true), data.getUDTs(null, null, "%", null), data.getClientInfoProperties(),
            };
            for (ResultSet one : all) {
                while (one.next()) { }
                one.close();
            }
            data.getMaxColumnNameLength();
            data.getSQLKeywords();
            try (PreparedStatement statement = connection.prepareStatement("select id, name, amt from t where id = ?")) {
                ResultSetMetaData columns = statement.getMetaData();
                for (int at = 1; at <= columns.getColumnCount(); at++) {
                    columns.isAutoIncrement(at);
                    columns.isNullable(at);
                }
                statement.getParameterMetaData().getParameterTypeName(1);
            }
            try (Statement statement = connection.createStatement(ResultSet.TYPE_SCROLL_SENSITIVE, ResultSet.CONCUR_UPDATABLE); ResultSet rows = statement.executeQuery("select * from t")) {
                rows.moveToInsertRow();
                rows.updateString("name", "by jdbc");
                rows.insertRow();
            }
        }
    }
}
