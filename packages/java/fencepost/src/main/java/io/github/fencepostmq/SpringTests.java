package io.github.fencepostmq;

import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;
import org.springframework.util.ClassUtils;

/**
 * Tells the brokers of a Spring context when its tests begin and end. That includes a broker from a {@code @Bean} method.
 * It has the lowest precedence, so it judges a test before {@code @DirtiesContext} ends the broker.
 */
final class SpringTests implements TestExecutionListener {
  private static final boolean HAS_KAFKA_TEST = ClassUtils.isPresent("org.springframework.kafka.test.EmbeddedKafkaBroker", SpringTests.class.getClassLoader());

  @Override
  public void beforeTestMethod(TestContext test) {
    for (EmbeddedKafkaKraftBroker broker : brokersOf(test)) {
      broker.beforeTest(test.getTestClass(), test.getTestMethod());
    }
  }

  @Override
  public void afterTestMethod(TestContext test) {
    judgeAll(brokersOf(test), acks -> acks.afterTest(test.getTestException() != null));
  }

  @Override
  public void afterTestClass(TestContext test) {
    judgeAll(brokersOf(test), DroppedAcks::afterClass);
  }

  /** Asks each broker, also after one has failed, because each has to end its test. */
  private static void judgeAll(Collection<EmbeddedKafkaKraftBroker> brokers, Consumer<DroppedAcks> judge) {
    AssertionError first = null;
    for (EmbeddedKafkaKraftBroker broker : brokers) {
      try {
        broker.droppedAcks().ifPresent(judge);
      } catch (AssertionError e) {
        if (first == null) {
          first = e;
        } else {
          first.addSuppressed(e);
        }
      }
    }
    if (first != null) {
      throw first;
    }
  }

  private static Collection<EmbeddedKafkaKraftBroker> brokersOf(TestContext test) {
    if (!HAS_KAFKA_TEST || !test.hasApplicationContext()) {
      return List.of();
    }
    return BeanFactoryUtils.beansOfTypeIncludingAncestors(test.getApplicationContext(), EmbeddedKafkaKraftBroker.class, false, false).values();
  }
}
