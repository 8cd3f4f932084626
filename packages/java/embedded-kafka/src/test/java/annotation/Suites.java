package annotation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Runs test classes inside a test. */
final class Suites {
  private Suites() {}

  /** Runs classes in their order, and their tests by name. It returns the messages of all failed tests and classes. */
  static Map<String, String> failuresOf(int tests, Class<?>... classes) {
    var results = EngineTestKit.engine("junit-jupiter")
        .configurationParameter("junit.jupiter.testmethod.order.default", "org.junit.jupiter.api.MethodOrderer$MethodName")
        .selectors(Arrays.stream(classes).map(DiscoverySelectors::selectClass).toArray(DiscoverySelector[]::new))
        .execute();
    Map<String, String> failures = new TreeMap<>();
    results.allEvents().failed().stream().forEach(event -> {
      var messages = new StringBuilder();
      for (Throwable e = event.getRequiredPayload(TestExecutionResult.class).getThrowable().orElseThrow(); e != null; e = e.getCause()) {
        messages.append(e).append('\n');
      }
      failures.put(event.getTestDescriptor().getDisplayName().replaceAll("\\(.*|.*\\$", ""), messages.toString());
    });
    assertThat(results.testEvents().finished().count()).as("tests that have run, with the failures %s", failures).isEqualTo(tests);
    return failures;
  }

  /** Sends one record to the topic orders. */
  static void send(EmbeddedKafkaBroker broker, String key, boolean isIdempotent) {
    send(broker, key, Map.of("enable.idempotence", isIdempotent));
  }

  static void send(EmbeddedKafkaBroker broker, String key, Map<String, Object> settings) {
    Map<String, Object> config = KafkaTestUtils.producerProps(broker);
    config.putAll(settings);
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", 0, key, "an order"));
    }
  }
}
