import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/** Prints what a JDBC driver shows of a deadlock. TestDriversDeadlock runs it with the scheme and the parameters of the URL. */
final class Victim {
    private Victim() {}

    public static void main(String[] args) throws Exception {
        URI url = URI.create(System.getenv("DATABASE_URL"));
        String[] login = url.getUserInfo().split(":", 2);
        String jdbc = "jdbc:" + args[0] + "://" + url.getHost() + ":" + url.getPort() + url.getPath() + args[1];
        String sql = "UPDATE accounts SET balance = balance + 1 WHERE customer = ?";
        try (Connection db = DriverManager.getConnection(jdbc, login[0], login[1]);
                PreparedStatement first = db.prepareStatement(sql);
                PreparedStatement second = db.prepareStatement(sql)) {
            db.setAutoCommit(false);
            raise(first, "ana");
            System.in.readAllBytes();
            raise(second, "bob");
            raise(second, "bob");
            db.commit();
            raise(second, "bob");
            db.commit();
        }
    }

    private static void raise(PreparedStatement update, String customer) {
        try {
            update.setString(1, customer);
            System.out.println(update.executeUpdate());
        } catch (SQLException e) {
            System.out.println(e.getClass() + " " + e.getSQLState() + " " + e.getErrorCode() + " " + e.getMessage().lines().findFirst());
        }
    }
}
