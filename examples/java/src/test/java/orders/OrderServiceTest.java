package orders;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.fencepostmq.Fencepost;
import io.github.fencepostmq.Scenario;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Scenario(faults = "disconnect after produce topic=orders attempt=1 times=all", topics = "orders")
class OrderServiceTest {
  @RegisterExtension static Fencepost kafka = new Fencepost();

  @Test
  void ordersSurviveLostAcks() throws Exception {
    placeOrders(true);
  }

  @Test
  void withoutIdempotenceOrdersAreDuplicated() throws Exception {
    placeOrders(false);
    var report = assertThrows(AssertionError.class, kafka::check).getMessage();
    assertTrue(report.contains("duplicated") && report.contains("o-0"), report);
  }

  private static void placeOrders(boolean idempotent) throws Exception {
    try (var producer = OrderService.producer(kafka.bootstrapServers(), idempotent)) {
      OrderService.place(producer, 10);
    }
  }
}
