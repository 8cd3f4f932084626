package io.github.fencepostmq;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.core.annotation.AliasFor;
import org.springframework.test.context.aot.DisabledInAotMode;

/**
 * Takes the place of Spring Kafka's annotation of the same name, with Fencepost as the broker. It needs spring-kafka-test.
 *
 * <p>With a Spring context, the broker is the bean {@code embeddedKafka}, and ends with that context. Without one it is a parameter
 * of the tests, and ends with their class. Each text may have placeholders, such as <code>${app.topic:orders}</code>.
 *
 * <p>Nothing is emptied between tests, and no verdict fails one. With the system property {@code fencepost.drop-acks}, the broker
 * loses the first acknowledgement of each batch, and a test fails if that duplicates or loses a record. {@link KeepAcks} exempts a test.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(EmbeddedKafkaCondition.class)
@DisabledInAotMode
public @interface EmbeddedKafka {
  /** The same as {@link #count}. */
  @AliasFor("count")
  int value() default 1;

  /** How many brokers run, 1 to 9. */
  @AliasFor("value")
  int count() default 1;

  /** One port for each broker. 0 is any free port. */
  int[] ports() default 0;

  /** Topics that exist from the start. */
  String[] topics() default {};

  /** The partitions of those topics, and of a topic that is created on its first use. */
  int partitions() default 2;

  /** Lines of Kafka's server.properties. The broker does not start if it cannot serve one. */
  String[] brokerProperties() default {};

  /** A file with further such lines, as in {@code classpath:broker.properties}. {@link #brokerProperties} takes precedence. */
  String brokerPropertiesLocation() default "";

  /** A property that gets the address for clients, besides {@code spring.embedded.kafka.brokers}. */
  String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

  /** How many seconds the broker's {@code addTopics} waits. */
  int adminTimeout() default 10;

  /** Has no effect, because no other broker has to take over. */
  boolean controlledShutdown() default false;

  /** Has no effect. Spring Kafka 3 chooses between KRaft and ZooKeeper with it. */
  boolean kraft() default false;

  /** Has no effect, because no ZooKeeper runs. */
  int zookeeperPort() default 0;

  /** Has no effect, because no ZooKeeper runs. */
  int zkConnectionTimeout() default 18_000;

  /** Has no effect, because no ZooKeeper runs. */
  int zkSessionTimeout() default 18_000;
}
