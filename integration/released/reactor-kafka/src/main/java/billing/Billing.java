package billing;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.kafka.receiver.KafkaReceiver;
import reactor.kafka.receiver.ReceiverOptions;
import reactor.kafka.receiver.ReceiverRecord;
import reactor.util.retry.Retry;

/** Inserts orders with four workers, and acknowledges each one when its row is stored. */
public class Billing {
  private static final int WORKERS = 4;

  public static void main(String[] args) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"),
            "group.id", "billing",
            "auto.offset.reset", "earliest");
    var options =
        ReceiverOptions.<String, String>create(settings)
            .withKeyDeserializer(new StringDeserializer())
            .withValueDeserializer(new StringDeserializer())
            .commitInterval(Duration.ofSeconds(1))
            .maxDeferredCommits(Integer.parseInt(args[0]))
            .subscription(List.of("orders"));
    try {
      KafkaReceiver.create(options).receive().flatMap(Billing::handle, WORKERS).blockLast();
    } catch (RuntimeException e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private static Mono<Integer> handle(ReceiverRecord<String, String> order) {
    return Mono.fromCallable(() -> book(order.value()))
        .subscribeOn(Schedulers.boundedElastic())
        .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(200)))
        .doOnNext(rows -> order.receiverOffset().acknowledge());
  }

  private static int book(String order) throws SQLException {
    if (order == null || !order.startsWith("{")) {
      return 0;
    }
    try (var db = DriverManager.getConnection(System.getenv("DATABASE_URL"));
        var insert = db.prepareStatement("insert into ledger values (?) on conflict do nothing")) {
      insert.setString(1, order);
      return insert.executeUpdate();
    }
  }
}
