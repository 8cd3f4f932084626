package billing;

import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.context.annotation.Bean;
import org.springframework.http.HttpStatus;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Sends each order to the consumer in ../spring. The script install builds one jar of both, with H2 as its only driver. */
@RestController
class Api {
  private final KafkaTemplate<String, String> kafka;

  Api(KafkaTemplate<String, String> kafka) {
    this.kafka = kafka;
  }

  @Bean
  static NewTopic orders() {
    return new NewTopic("orders", 1, (short) 1);
  }

  @PostMapping("/orders")
  @ResponseStatus(HttpStatus.ACCEPTED)
  void create(@RequestBody String order) {
    kafka.send("orders", order).join();
  }
}
