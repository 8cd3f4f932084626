import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes a ledger row and an invoice for each order. BUG is commits-first, bills-twice or empty. */
final class Billing {
  private Billing() {}

  public static void main(String[] args) throws Exception {
    String bug = System.getenv().getOrDefault("BUG", "");
    String servers = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    sql(args[0], "create table if not exists ledger (order_id text " + (bug.equals("bills-twice") ? "" : "unique") + ")");
    var producer = new KafkaProducer<>(
        Map.of("bootstrap.servers", servers, "transactional.id", "billing"), new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    var consumer = new KafkaConsumer<>(
        Map.of("bootstrap.servers", servers, "group.id", "billing", "auto.offset.reset", "earliest", "enable.auto.commit", false),
        new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));
    while (true) {
      for (var order : consumer.poll(Duration.ofSeconds(1))) {
        var next = Map.of(new TopicPartition("orders", order.partition()), new OffsetAndMetadata(order.offset() + 1));
        if (bug.equals("commits-first")) {
          consumer.commitSync(next);
        }
        sql(args[0], "insert or ignore into ledger values ('" + order.value().replace("'", "''") + "' ->> 'id')");
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("invoices", order.value())).get();
        if (!bug.equals("commits-first")) {
          producer.sendOffsetsToTransaction(next, consumer.groupMetadata());
        }
        producer.commitTransaction();
      }
    }
  }

  private static void sql(String database, String statement) throws Exception {
    if (new ProcessBuilder("sqlite3", "-cmd", ".timeout 5000", database, statement).inheritIO().start().waitFor() != 0) {
      throw new IllegalStateException(statement);
    }
  }
}
