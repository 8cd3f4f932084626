package billing;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.fencepostmq.Scenario;
import io.github.fencepostmq.StoredRecord;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest
class InvoiceTest extends KafkaTest {
  /** The second time, the listener and the producer are still connected. */
  @RepeatedTest(2)
  @Scenario(faults = "disconnect after produce topic=invoices", identity = "key")
  void eachOrderHasOneInvoice() {
    kafka.write("orders", "o-1", 1250);
    kafka.write("orders", "o-2", 499);
    kafka.write("orders", "o-3", 9900);
    kafka.waitConsumed("billing", "orders");

    assertThat(kafka.records("invoices")).extracting(StoredRecord::key).containsExactlyInAnyOrder("o-1", "o-2", "o-3");
    assertThat(listener.ledger).containsExactlyInAnyOrder("o-1", "o-2", "o-3");
  }
}
