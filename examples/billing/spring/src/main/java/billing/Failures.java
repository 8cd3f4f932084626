package billing;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.*;
import org.springframework.context.annotation.*;
import org.springframework.kafka.core.*;
import org.springframework.kafka.listener.*;
import org.springframework.kafka.support.serializer.*;
import org.springframework.util.backoff.FixedBackOff;

@Configuration
class Failures {
  @Bean
  DefaultErrorHandler errorHandler(ProducerFactory<?, ?> producers) {
    // If the dead letter is not stored, the recoverer throws, and Spring delivers the record again.
    var setAside = new DeadLetterPublishingRecoverer(
        deadLetters(producers), (record, error) -> new TopicPartition(record.topic() + "-dlt", -1));
    var threeAttempts = new FixedBackOff(500, 2);
    var unlimited = new FixedBackOff(500, FixedBackOff.UNLIMITED_ATTEMPTS);
    var handler = new DefaultErrorHandler(setAside, threeAttempts);
    handler.setBackOffFunction((record, error) -> mustWait(error) ? unlimited : threeAttempts);
    return handler;
  }

  /** Reports whether the error is known to be temporary, or would fail every record. */
  static boolean mustWait(Throwable error) {
    if (error instanceof SQLException sql) {
      // 08 connection, 25006 read-only, 28 login, 40 deadlock, 53 resources, 55 lock, 57 shutdown.
      // Of class 42, take only a missing grant, table or column, because it also has a value of the wrong type.
      // Errors of the connection pool may have no SQLSTATE.
      return sql.getSQLState() == null || sql.getSQLState().matches("(08|25006|28|40|53|55|57|42501|42P01|42703|42S).*");
    }
    if (error instanceof RetriableException) {
      return true;
    }
    return error.getCause() != null && mustWait(error.getCause());
  }

  /** The recoverer sends an unreadable record as bytes, and any other as the deserializer has returned it. */
  static KafkaTemplate<Object, Object> deadLetters(ProducerFactory<?, ?> producers) {
    var byType = new LinkedHashMap<Class<?>, Serializer<?>>();
    byType.put(byte[].class, new ByteArraySerializer());
    byType.put(String.class, new StringSerializer());
    byType.put(Object.class, new JacksonJsonSerializer<>());
    var serializer = new DelegatingByTypeSerializer(byType, true);
    return new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(producers.getConfigurationProperties(), serializer, serializer));
  }
}
