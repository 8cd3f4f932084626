package addresses;

import java.util.List;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.kafka.autoconfigure.KafkaProperties;

/** Prints the kinds of clients to which Spring Boot gives other brokers than KAFKA_BOOTSTRAP_SERVERS. */
@EnableConfigurationProperties(KafkaProperties.class)
public class Addresses {
  @SuppressWarnings("removal") // services with factories of their own call these methods
  public static void main(String[] args) {
    KafkaProperties kafka = SpringApplication.run(Addresses.class, args).getBean(KafkaProperties.class);
    Map<String, Map<String, Object>> clients =
        Map.of(
            "producer", kafka.buildProducerProperties(),
            "consumer", kafka.buildConsumerProperties(),
            "streams", kafka.buildStreamsProperties(),
            "admin", kafka.buildAdminProperties());
    String brokers = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    List<Object> own = List.of(brokers, List.of(brokers));
    List<String> elsewhere =
        clients.keySet().stream().filter(kind -> !own.contains(clients.get(kind).get("bootstrap.servers"))).sorted().toList();
    System.out.println("elsewhere: " + elsewhere);
  }
}
