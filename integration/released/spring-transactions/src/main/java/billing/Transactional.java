package billing;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;

/** Writes an invoice for each order. With a transaction-id-prefix, Spring commits both together. */
@SpringBootApplication
public class Transactional {
  private final KafkaTemplate<String, String> kafka;

  Transactional(KafkaTemplate<String, String> kafka) {
    this.kafka = kafka;
  }

  @KafkaListener(topics = "orders", groupId = "billing")
  void bill(String order) {
    kafka.send("invoices", order).join();
  }

  /** The program ends when its only container has stopped. Spring's default is false. */
  @Bean
  static ContainerCustomizer<Object, Object, ConcurrentMessageListenerContainer<Object, Object>>
      whenFenced(@Value("${stop-when-fenced:false}") boolean stops) {
    return container -> container.getContainerProperties().setStopContainerWhenFenced(stops);
  }

  public static void main(String[] args) {
    SpringApplication.run(Transactional.class, args);
  }
}
