package annotation;

import static annotation.Suites.failuresOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.fencepostmq.EmbeddedKafka;
import io.github.fencepostmq.EmbeddedKafkaCondition;
import io.github.fencepostmq.EmbeddedKafkaKraftBroker;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

class WithoutContextTest {
  @EmbeddedKafka(
      value = 2, topics = "${topic:orders}", bootstrapServersProperty = "app.kafka", brokerPropertiesLocation = "classpath:broker.properties",
      brokerProperties = {"num.partitions=${partitions:4}", "transaction.state.log.replication.factor=1"})
  abstract static class Base {}

  static class Inherits extends Base {
    static final EmbeddedKafkaKraftBroker AT_START = EmbeddedKafkaCondition.getBroker();

    @Test
    void a_hasItsSettings(EmbeddedKafkaBroker broker) throws Exception {
      assertThat(broker).isSameAs(AT_START);
      assertThat(broker.getBrokersAsString().split(",")).hasSize(2);
      assertThat(System.getProperty("app.kafka")).isEqualTo(broker.getBrokersAsString());
      AT_START.doWithAdmin(admin -> admin.createTopics(List.of(new NewTopic("audit", -1, (short) -1))));
      assertThat(AT_START.fencepost().request("GET", "/topics")).contains("\"orders\",\"partitions\":2", "\"audit\",\"partitions\":4");
      try (var consumer = consumer(broker)) {
        assertThat(consumer.partitionsFor("misspelt")).isEmpty();
      }
      Suites.send(broker, "o-1", true);
    }

    @Test
    void b_seesEarlierRecords() {
      assertThat(AT_START.fencepost().records("orders")).hasSize(1);
    }

    @Nested
    @EmbeddedKafka(topics = "inner")
    class Annotated {
      @Test
      void hasItsOwnBroker(EmbeddedKafkaBroker broker) {
        assertThat(broker.getTopics()).containsExactly("inner");
      }
    }

    @Nested
    class Plain {
      @Test
      void sharesTheBroker(EmbeddedKafkaBroker broker) {
        assertThat(broker).isSameAs(AT_START).isSameAs(EmbeddedKafkaCondition.getBroker());
        assertThat(System.getProperty("spring.embedded.kafka.brokers")).isEqualTo(broker.getBrokersAsString());
      }
    }
  }

  private static KafkaConsumer<String, String> consumer(EmbeddedKafkaBroker broker) {
    return new KafkaConsumer<>(Map.of("bootstrap.servers", broker.getBrokersAsString(), "group.id", "test"), new StringDeserializer(), new StringDeserializer());
  }

  @Test
  void superclassAndNestedClasses() {
    assertThat(failuresOf(4, Inherits.class)).isEmpty();
    assertThatThrownBy(Inherits.AT_START::getBrokersAsString).hasMessageContaining("does not run");
    assertThat(EmbeddedKafkaCondition.getBroker()).isNull();
  }

  @EmbeddedKafka(brokerProperties = "offsets.retention.minutes=1")
  static class Unserved {
    @Test
    void neverRuns() {}
  }

  @Test
  void propertyThatIsNotServed() {
    assertThat(failuresOf(0, Unserved.class).get("Unserved")).contains("cannot serve offsets.retention.minutes");
  }

  /** The expected values are those of Spring's own broker, in Spring Kafka 4.2.1. */
  @Test
  void clusterLikeSprings() throws Exception {
    var broker = new EmbeddedKafkaKraftBroker(2, 1, "orders").brokerProperty("broker.rack", "r1");
    broker.afterPropertiesSet();
    try (var admin = Admin.create(Map.of("bootstrap.servers", broker.getBrokersAsString())); var consumer = consumer(broker)) {
      assertThat(admin.describeCluster().nodes().get()).map(node -> node.id() + " " + node.rack()).containsExactlyInAnyOrder("0 r1", "1 r1");

      broker.addTopics("added");
      consumer.partitionsFor("automatic");
      admin.createTopics(List.of(new NewTopic("bare", -1, (short) -1))).all().get();
      Map<String, Integer> replicas = new HashMap<>();
      consumer.listTopics().forEach((name, partitions) -> replicas.put(name, partitions.getFirst().replicas().length));
      assertThat(replicas).containsAllEntriesOf(Map.of("orders", 2, "added", 2, "automatic", 1, "bare", 1));

      assertThat(broker.addTopicsWithResults("bare", "in valid").values()).hasSize(2).doesNotContainNull();
      var twice = new NewTopic("twice", 1, (short) 1);
      assertThatThrownBy(() -> broker.addTopics(twice, twice)).isInstanceOf(IllegalArgumentException.class);
      assertThat(broker.getTopics()).containsExactly("orders", "added");
    } finally {
      broker.destroy();
    }
  }

  @Test
  void fixedPorts() throws Exception {
    int first;
    int second;
    try (var one = new ServerSocket(0); var other = new ServerSocket(0)) {
      first = one.getLocalPort();
      second = other.getLocalPort();
      var atTakenPort = new EmbeddedKafkaKraftBroker(1, 1).kafkaPorts(first);
      assertThatThrownBy(atTakenPort::afterPropertiesSet).hasMessageContaining(first + " is in use");
    }
    assertThat(addressOf(new EmbeddedKafkaKraftBroker(2, 1).kafkaPorts(first, second))).isEqualTo("127.0.0.1:%d,127.0.0.1:%d", first, second);
    assertThat(addressOf(new EmbeddedKafkaKraftBroker(1, 1).brokerProperty("listeners", "PLAINTEXT://localhost:" + first))).endsWith(":" + first);
  }

  private static String addressOf(EmbeddedKafkaKraftBroker broker) {
    broker.afterPropertiesSet();
    var fencepost = broker.fencepost();
    try {
      Suites.send(broker, "o-1", true);
      assertThat(fencepost.records("orders")).hasSize(1);
      return broker.getBrokersAsString();
    } finally {
      broker.destroy();
      assertThatThrownBy(() -> fencepost.records("orders")).isInstanceOf(UncheckedIOException.class);
    }
  }

  @Test
  void topicsAndConsumers() {
    var broker = new EmbeddedKafkaKraftBroker(1, 3, "orders");
    broker.afterPropertiesSet();
    try (var consumer = consumer(broker)) {
      broker.addTopics("audit");
      assertThat(broker.getTopics()).containsExactly("orders", "audit");
      assertThatThrownBy(() -> broker.addTopics("audit")).isInstanceOf(KafkaException.class).hasRootCauseInstanceOf(TopicExistsException.class);
      assertThat(broker.addTopicsWithResults(new NewTopic("mails", 1, (short) 1))).containsEntry("mails", null);
      assertThatThrownBy(() -> broker.consumeFromAnEmbeddedTopic(consumer, "other")).isInstanceOf(IllegalStateException.class);

      Suites.send(broker, "old", true);
      broker.consumeFromAllEmbeddedTopics(consumer, true);
      Suites.send(broker, "new", true);
      assertThat(KafkaTestUtils.getSingleRecord(consumer, "orders").key()).isEqualTo("new");
    } finally {
      broker.destroy();
    }
  }
}
