package orders;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.fencepostmq.EmbeddedKafka;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;
import org.springframework.test.annotation.DirtiesContext;

/** With Spring's import of the annotation, this test runs on Spring's broker. */
@SpringBootTest
@DirtiesContext
@EmbeddedKafka(topics = {"orders", "invoices"})
class InvoiceTest {
  @Autowired KafkaTemplate<String, String> template;
  @Autowired EmbeddedKafkaBroker broker;

  @Test
  void eachOrderGetsAnInvoice() {
    template.send("orders", "o-1").join();

    Map<String, Object> config = Map.of("bootstrap.servers", broker.getBrokersAsString(), "group.id", "test");
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      broker.consumeFromAnEmbeddedTopic(consumer, "invoices");
      assertThat(KafkaTestUtils.getSingleRecord(consumer, "invoices").value()).isEqualTo("an invoice for o-1");
    }
  }
}
