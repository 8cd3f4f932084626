package annotation;

import static annotation.Suites.failuresOf;
import static annotation.Suites.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.fencepostmq.EmbeddedKafka;
import io.github.fencepostmq.EmbeddedKafkaCondition;
import io.github.fencepostmq.EmbeddedKafkaKraftBroker;
import io.github.fencepostmq.KeepAcks;
import io.github.fencepostmq.Scenario;
import io.github.fencepostmq.StoredRecord;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

class DropAcksTest {
  private static final String PROPERTY = "fencepost.drop-acks";

  @BeforeEach
  void dropAcks() {
    System.setProperty(PROPERTY, "");
  }

  @AfterEach
  void keepAcks() {
    System.clearProperty(PROPERTY);
  }

  abstract static class Orders {
    abstract EmbeddedKafkaKraftBroker broker();

    private long copiesOf(String key) {
      return broker().fencepost().records("orders").stream().map(StoredRecord::key).filter(key::equals).count();
    }

    @Test
    void a_idempotent() {
      send(broker(), "o-1", true);
      send(broker(), "o-1", true); // equal on purpose
      assertThat(copiesOf("o-1")).isEqualTo(2);
    }

    @Test
    void b_duplicates() {
      send(broker(), "o-2", false);
    }

    @Test
    void c_withoutRecords() {}

    @Test
    @KeepAcks
    void d_exempt() {
      send(broker(), "o-3", false);
      assertThat(copiesOf("o-3")).isEqualTo(1);
    }

    @Test
    void e_duplicatesAgain() {
      send(broker(), "o-4", false);
    }
  }

  @EmbeddedKafka(topics = "orders")
  static class WithoutContext extends Orders {
    @Override
    EmbeddedKafkaKraftBroker broker() {
      return EmbeddedKafkaCondition.getBroker();
    }
  }

  abstract static class Injected extends Orders {
    @Autowired EmbeddedKafkaKraftBroker broker;

    @Override
    EmbeddedKafkaKraftBroker broker() {
      return broker;
    }
  }

  @SpringJUnitConfig(WithContextTest.Empty.class)
  @DirtiesContext(classMode = DirtiesContext.ClassMode.AFTER_EACH_TEST_METHOD)
  @EmbeddedKafka(topics = "orders")
  static class WithContext extends Injected {}

  @SpringJUnitConfig
  @DirtiesContext
  static class WithBean extends Injected {
    @Configuration
    static class Beans {
      @Bean
      EmbeddedKafkaBroker kafka() {
        return new EmbeddedKafkaKraftBroker(1, 1, "orders");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {WithoutContext.class, WithContext.class, WithBean.class})
  void duplicateFailsOnlyItsTest(Class<?> tests) {
    Map<String, String> failures = failuresOf(5, tests);
    assertThat(failures).containsOnlyKeys("b_duplicates", "e_duplicatesAgain");
    assertThat(failures.get("b_duplicates")).contains("duplicated", "o-2");
    assertThat(failures.get("e_duplicatesAgain")).contains("duplicated", "o-4").doesNotContain("o-2");
  }

  @Test
  void withoutThePropertyNothingFails() {
    System.setProperty(PROPERTY, "false");
    assertThat(failuresOf(5, WithoutContext.class)).isEmpty();
  }

  @EmbeddedKafka(topics = "orders")
  static class SendsBeforeAll {
    @BeforeAll
    static void fill(EmbeddedKafkaBroker broker) {
      send(broker, "o-5", false);
    }

    @Test
    void withoutRecords() {}
  }

  @KeepAcks
  static class ExemptClass extends SendsBeforeAll {
    @Test
    void hasOneRecord(EmbeddedKafkaKraftBroker broker) {
      assertThat(broker.fencepost().records("orders")).hasSize(1);
    }
  }

  @Test
  void duplicateOutsideOfTestsFailsTheClass() {
    Map<String, String> failures = failuresOf(3, SendsBeforeAll.class, ExemptClass.class);
    assertThat(failures).containsOnlyKeys("SendsBeforeAll");
    assertThat(failures.get("SendsBeforeAll")).contains("duplicated", "o-5");
  }

  @Scenario(expect = "at-least-once")
  static class AtLeastOnce extends SendsBeforeAll {
    @Test
    void duplicates(EmbeddedKafkaBroker broker) {
      send(broker, "o-7", false);
    }

    @Test
    @Scenario(topics = "{name: orders, records: 1}")
    void forgetsItsRecord() {}

    @Test
    @Scenario(faults = "disconnect after produce")
    void hasARule() {}
  }

  @Test
  void scenarioSaysWhatPasses() {
    Map<String, String> failures = failuresOf(4, AtLeastOnce.class);
    assertThat(failures).containsOnlyKeys("forgetsItsRecord", "hasARule");
    assertThat(failures.get("hasARule")).contains("only say what passes");
  }

  @EmbeddedKafka(topics = "orders")
  static class WithoutAcks {
    @Test
    void sends(EmbeddedKafkaKraftBroker broker) {
      send(broker, "o-8", Map.of("acks", "0", "enable.idempotence", false));
      broker.fencepost().waitRecords("orders", 1);
    }
  }

  @SpringJUnitConfig(WithContextTest.Empty.class)
  @DirtiesContext
  @EmbeddedKafka(topics = "orders")
  static class WithAcks {
    @Test
    void sends(@Autowired EmbeddedKafkaBroker broker) {
      send(broker, "o-9", true);
    }
  }

  @EmbeddedKafka
  static class WithoutClient {
    @Test
    void readsASetting() {}
  }

  @Test
  void runWithoutARetryIsUndecided() {
    Map<String, String> failures = failuresOf(2, WithoutAcks.class, WithoutClient.class);
    assertThat(failures).containsOnlyKeys("JUnit Jupiter");
    assertThat(failures.get("JUnit Jupiter")).contains("UNDECIDED", "acks=0");
    assertThat(failuresOf(2, WithAcks.class, WithoutAcks.class)).isEmpty();
    assertThat(failuresOf(1, WithoutClient.class)).isEmpty();
  }

  @Test
  void brokerOfATestIsJudgedAtItsEnd() {
    var broker = new EmbeddedKafkaKraftBroker(1, 1);
    broker.afterPropertiesSet();
    send(broker, "o-6", false);
    assertThatThrownBy(broker::destroy).isInstanceOf(AssertionError.class).hasMessageContaining("o-6");
  }

  @Test
  void invalidValue() {
    System.setProperty(PROPERTY, "yes");
    assertThatThrownBy(new EmbeddedKafkaKraftBroker(1, 1)::afterPropertiesSet).hasMessageContaining("want true or false");
  }
}
