package billing;

import io.github.fencepostmq.Fencepost;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** One broker for all test classes. */
@DirtiesContext
abstract class KafkaTest {
  @RegisterExtension static Fencepost kafka = new Fencepost();

  @DynamicPropertySource
  static void kafka(DynamicPropertyRegistry properties) {
    properties.add("spring.kafka.bootstrap-servers", kafka::bootstrapServers);
  }

  @Autowired BillingApplication.Listener listener;

  @AfterEach
  void emptyLedger() {
    listener.ledger.clear();
  }
}
