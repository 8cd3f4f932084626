package orders;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Writes an invoice for each order. */
@SpringBootApplication
public class BillingApplication {
  private final KafkaTemplate<String, String> template;

  BillingApplication(KafkaTemplate<String, String> template) {
    this.template = template;
  }

  public static void main(String[] args) {
    SpringApplication.run(BillingApplication.class, args);
  }

  @KafkaListener(topics = "orders")
  void bill(String order) {
    template.send("invoices", "an invoice for " + order).join();
  }
}
