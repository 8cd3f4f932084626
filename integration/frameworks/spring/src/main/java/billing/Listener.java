package billing;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Writes an invoice for each order. It waits for the acknowledgement only with --await=true. */
@SpringBootApplication
public class Listener {
  private final KafkaTemplate<String, String> kafka;
  private final boolean await;

  Listener(KafkaTemplate<String, String> kafka, @Value("${await}") boolean await) {
    this.kafka = kafka;
    this.await = await;
  }

  @KafkaListener(topics = "orders", groupId = "billing")
  void bill(String order) {
    var sent = kafka.send("invoices", order);
    if (await) {
      sent.join();
    }
  }

  public static void main(String[] args) {
    SpringApplication.run(Listener.class, args);
  }
}
