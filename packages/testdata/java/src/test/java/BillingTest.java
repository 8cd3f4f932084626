import io.github.fencepostmq.Sweep;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BillingTest {
  @Test
  void everyOrderIsBilledOnce() {
    Sweep.of(Billing.class, "{dir}/db")
        .input("orders", IntStream.range(10, 22).mapToObj(n -> Map.of("id", "o-" + n)).toList())
        .effects("sqlite3 {dir}/db 'select order_id from ledger'")
        .run();
  }
}
