import java.sql.DriverManager;
import java.sql.SQLException;

/**
 * Runs statements, and prints what the Spring example does after their error.
 *
 * <p>Probe URL LOCK STATEMENT..., where another connection runs LOCK first, and commits it only at the statement UNLOCK.
 */
public class Probe {
  public static void main(String[] args) throws Exception {
    try (var other = DriverManager.getConnection(args[0]); var own = DriverManager.getConnection(args[0])) {
      other.setAutoCommit(false);
      other.createStatement().execute(args[1]);
      var statement = own.createStatement();
      statement.setQueryTimeout(3);
      for (int i = 2; i < args.length; i++) {
        if (args[i].equals("UNLOCK")) {
          other.commit();
        } else {
          statement.execute(args[i]);
        }
      }
    } catch (SQLException error) {
      var mustWait = Class.forName("billing.Failures").getDeclaredMethod("mustWait", Throwable.class);
      mustWait.setAccessible(true);
      var waits = (Boolean) mustWait.invoke(null, new RuntimeException(error));
      System.out.printf("%s after %s %d: %s%n", waits ? "waits" : "sets aside", error.getSQLState(), error.getErrorCode(), error);
    }
  }
}
