package billing;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.fencepostmq.Scenario;
import io.github.fencepostmq.StoredRecord;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;

/** Because of its property this class has another context, whose listener starts before the first test. */
@SpringBootTest(properties = "spring.kafka.consumer.group-id=billing-eu")
class DeadLetterTest extends KafkaTest {
  @Test
  @Scenario(faults = "disconnect after produce topic=orders-dlt", identity = "key") // the error handler reads the order again
  void invalidOrderIsMovedOnce() {
    kafka.write("orders", "o-7", "many");
    kafka.write("orders", "o-8", 100);
    kafka.waitConsumed("billing-eu", "orders");

    assertThat(kafka.records("orders-dlt")).extracting(StoredRecord::value).containsExactly("many");
    assertThat(listener.ledger).containsExactly("o-8");
    assertThat(kafka.request("GET", "/topics")).contains("\"topic\":\"orders\",\"partitions\":3");
  }
}
