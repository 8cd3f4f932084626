package billing;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.stereotype.Component;
import org.springframework.util.backoff.FixedBackOff;

/** Writes an invoice for each order. An order whose value is not a number of cents goes to the dead letter topic. */
@SpringBootApplication
public class BillingApplication {
  public static void main(String[] args) {
    SpringApplication.run(BillingApplication.class, args);
  }

  @Bean
  KafkaAdmin.NewTopics topics() {
    return new KafkaAdmin.NewTopics(
        Stream.of("orders", "invoices", "orders-dlt").map(name -> TopicBuilder.name(name).partitions(3).build()).toArray(NewTopic[]::new));
  }

  @Bean
  DefaultErrorHandler deadLetters(KafkaTemplate<String, String> template) {
    return new DefaultErrorHandler(new DeadLetterPublishingRecoverer(template), new FixedBackOff(0, 1));
  }

  @Component
  static class Listener {
    /** The keys of the orders that were billed. */
    final List<String> ledger = new CopyOnWriteArrayList<>();

    private final KafkaTemplate<String, String> template;

    Listener(KafkaTemplate<String, String> template) {
      this.template = template;
    }

    @KafkaListener(topics = "orders")
    void bill(ConsumerRecord<String, String> order) {
      int cents = Integer.parseInt(order.value());
      template.send("invoices", order.partition(), order.key(), "please pay " + cents + " cents").join();
      ledger.add(order.key());
    }
  }
}
