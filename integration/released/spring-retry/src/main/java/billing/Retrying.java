package billing;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;

/** Writes an invoice for each order. An order that fails comes back from the topic orders-retry. */
@SpringBootApplication
public class Retrying {
  private final KafkaTemplate<String, String> kafka;

  Retrying(KafkaTemplate<String, String> kafka) {
    this.kafka = kafka;
  }

  @RetryableTopic
  @KafkaListener(topics = "orders", groupId = "billing")
  void bill(String order, @Header(KafkaHeaders.RECEIVED_TOPIC) String topic) {
    // Some orders fail once, so that the faults also hit the write to the retry topic and its consumer.
    if (topic.equals("orders") && order.contains("\"cem\"")) {
      throw new IllegalStateException("the account is locked");
    }
    kafka.send("invoices", order).join();
  }

  public static void main(String[] args) {
    SpringApplication.run(Retrying.class, args);
  }
}
