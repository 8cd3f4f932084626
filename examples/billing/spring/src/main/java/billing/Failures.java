package billing;

import java.sql.SQLException;
import java.util.*;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.*;
import org.springframework.context.annotation.*;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.kafka.core.*;
import org.springframework.kafka.listener.*;
import org.springframework.kafka.support.serializer.*;
import org.springframework.util.backoff.FixedBackOff;

@Configuration
class Failures {
  @Bean
  DefaultErrorHandler errorHandler(ProducerFactory<?, ?> producers) {
    var threeAttempts = new FixedBackOff(500, 2);
    var unlimited = new FixedBackOff(500, FixedBackOff.UNLIMITED_ATTEMPTS);
    var handler = new DefaultErrorHandler(new SetAside(deadLetters(producers)), threeAttempts);
    handler.setBackOffFunction((record, error) -> mustWait(error) ? unlimited : threeAttempts);
    return handler;
  }

  /** Reports whether the error is known to be temporary, or would fail every record. */
  static boolean mustWait(Throwable error) {
    if (error instanceof SQLException sql) {
      // 08 connection, 25006 read-only, 28 login, 3D no database, 40 deadlock, 53 resources, 55 lock, 57 and 70 timeout or shutdown.
      // Of class 42, take only a missing grant, table or column, because it also has a value of the wrong type.
      var states = "(08|25006|28|3D|40|53|55|57|70|42501|42P01|42703|42S).*";
      // MySQL and MariaDB report these as HY000 or 42000, like the errors of a bad record.
      var codes = Set.of(
          1290, 1836, // read-only
          1020, 1205, 3024, 3572, // write conflict, lock or timeout
          1044, 1049, 1142, 1143, 1370, 1820, 1862, 3118, 4151, // grant, database or account
          1021, 1040, 1114, 1203, 1226); // disk or connections
      if (sql.getSQLState() == null) {
        return true; // an error of the connection pool
      }
      return sql.getSQLState().matches(states) || codes.contains(sql.getErrorCode());
    }
    if (error instanceof RetriableException) {
      return true;
    }
    return error.getCause() != null && mustWait(error.getCause());
  }

  /** If the dead letter is not stored, this throws, and Spring delivers the record again. */
  static class SetAside extends DeadLetterPublishingRecoverer {
    SetAside(KafkaTemplate<Object, Object> kafka) {
      super(kafka, (record, error) -> new TopicPartition(record.topic() + "-dlt", -1));
    }

    @Override
    protected void publish(ProducerRecord<Object, Object> letter, KafkaOperations<Object, Object> kafka, ConsumerRecord<?, ?> record) {
      try {
        kafka.send(letter).join();
      } catch (RuntimeException error) {
        if (!(NestedExceptionUtils.getMostSpecificCause(error) instanceof RecordTooLargeException)) {
          throw error;
        }
        // No retry makes it fit, so store only where the record is.
        kafka.send(letter.topic(), "too large: " + record.topic() + "-" + record.partition() + "@" + record.offset()).join();
      }
    }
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
