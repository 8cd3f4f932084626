package billing;

import io.micronaut.configuration.kafka.annotation.ErrorStrategy;
import io.micronaut.configuration.kafka.annotation.ErrorStrategyValue;
import io.micronaut.configuration.kafka.annotation.KafkaListener;
import io.micronaut.configuration.kafka.annotation.OffsetReset;
import io.micronaut.configuration.kafka.annotation.OffsetStrategy;
import io.micronaut.configuration.kafka.annotation.Topic;
import io.micronaut.core.annotation.Nullable;
import io.micronaut.runtime.Micronaut;
import java.sql.DriverManager;
import java.sql.SQLException;

/** Inserts each order into a table, and leaves the retry of a failed one to Micronaut Kafka. */
@KafkaListener(
    groupId = "billing",
    offsetReset = OffsetReset.EARLIEST,
    offsetStrategy = OffsetStrategy.SYNC_PER_RECORD,
    errorStrategy = @ErrorStrategy(value = ErrorStrategyValue.RETRY_ON_ERROR, retryCount = 1000))
public class Billing {
  public static void main(String[] args) {
    Micronaut.run(Billing.class, args);
  }

  @Topic("orders")
  public void book(@Nullable String order) throws SQLException {
    if (order == null || !order.startsWith("{")) {
      return;
    }
    try (var db = DriverManager.getConnection(System.getenv("DATABASE_URL"));
        var insert = db.prepareStatement("insert into ledger values (?) on conflict do nothing")) {
      insert.setString(1, order);
      insert.executeUpdate();
    }
  }
}
