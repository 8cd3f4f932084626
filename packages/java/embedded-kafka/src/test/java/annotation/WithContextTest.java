package annotation;

import static annotation.Suites.failuresOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.fencepostmq.EmbeddedKafka;
import io.github.fencepostmq.EmbeddedKafkaKraftBroker;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

class WithContextTest {
  private static final List<EmbeddedKafkaBroker> SEEN = new ArrayList<>();

  @Configuration
  static class Empty {}

  @SpringJUnitConfig(Empty.class)
  @TestPropertySource(properties = "app.topic=orders")
  @EmbeddedKafka(topics = "${app.topic}", kraft = true)
  abstract static class Base {
    @Autowired EmbeddedKafkaKraftBroker broker;

    @Value("${spring.embedded.kafka.brokers}")
    String address;

    @Test
    void hasItsOwnAddress() {
      SEEN.add(broker);
      assertThat(address).isEqualTo(broker.getBrokersAsString()).isEqualTo(System.getProperty("spring.kafka.bootstrap-servers"));
    }
  }

  static class First extends Base {}

  @EmbeddedKafka(topics = "other")
  static class Second extends Base {}

  static class LikeFirst extends Base {
    @Nested
    class Inner {
      @Test
      void sharesTheContext(@Autowired EmbeddedKafkaBroker inner) {
        assertThat(inner).isSameAs(broker);
      }
    }
  }

  @Test
  void cachedContexts() {
    assertThat(failuresOf(4, First.class, Second.class, LikeFirst.class)).isEmpty();
    assertThat(SEEN.get(0).getTopics()).containsExactly("orders");
    assertThat(SEEN.get(1).getTopics()).containsExactly("other");
    assertThat(SEEN.get(2)).isSameAs(SEEN.get(0));
  }
}
