package billing;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Writes a ledger row to SQLite for each order. The arguments are {@code DATABASE [--wrong]}.
 *
 * <p>The consumer commits every five seconds, so after a crash it reads orders again. The right version stores each offset in the
 * same database transaction as the row, and skips the offsets that it has. The wrong version writes the row again.
 */
public final class Billing {
  private Billing() {}

  public static void main(String[] args) throws SQLException {
    boolean wrong = List.of(args).contains("--wrong");
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"), "group.id", "billing", "auto.offset.reset", "earliest");
    // Closing the consumer after an exception would commit the offsets of orders that have no row.
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    try (var db = DriverManager.getConnection("jdbc:sqlite:" + args[0]); var statement = db.createStatement()) {
      statement.execute("create table if not exists ledger (order_id text, cents integer)");
      statement.execute("create table if not exists progress (part integer primary key, last integer)");
      db.setAutoCommit(false);
      consumer.subscribe(List.of("orders"));
      while (true) {
        for (var order : consumer.poll(Duration.ofSeconds(1))) {
          if (wrong || advance(db, order)) {
            bill(db, order.value());
          }
          db.commit();
        }
      }
    }
  }

  /** Stores the offset of an order, and reports whether it is new. */
  private static boolean advance(Connection db, ConsumerRecord<String, String> order) throws SQLException {
    try (var upsert = db.prepareStatement("insert into progress values (?1, ?2) on conflict do update set last = ?2 where last < ?2")) {
      upsert.setInt(1, order.partition());
      upsert.setLong(2, order.offset());
      return upsert.executeUpdate() > 0;
    }
  }

  private static void bill(Connection db, String json) throws SQLException {
    try (var insert = db.prepareStatement("insert into ledger values (?1 ->> 'id', ?1 ->> 'cents')")) {
      insert.setString(1, json);
      insert.executeUpdate();
    }
  }
}
