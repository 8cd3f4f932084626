import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Two share consumers accept, release and reject records, and one lets a lock expire. It passes with Apache Kafka, too. */
public final class ShareCheck {
  private static final String BROKERS = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
  private static final String NAME = "share-" + System.nanoTime();

  private ShareCheck() {}

  public static void main(String[] args) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", BROKERS);
    try (var admin = Admin.create(settings);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var a = member();
        var b = member()) {
      admin.createTopics(List.of(new NewTopic(NAME, 1, (short) 1))).all().get();
      var configs = List.of(set("share.auto.offset.reset", "earliest"), set("share.record.lock.duration.ms", "15000"));
      admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, NAME), configs)).all().get();
      for (String value : List.of("ACCEPT", "RELEASE", "REJECT")) {
        producer.send(new ProducerRecord<>(NAME, value)).get();
      }
      a.subscribe(List.of(NAME));
      for (var record : expect(a, "ACCEPT 1", "RELEASE 1", "REJECT 1")) {
        a.acknowledge(record, AcknowledgeType.valueOf(record.value()));
      }
      check(a.commitSync().values().stream().allMatch(error -> error.isEmpty()), "the first acknowledgements succeed");
      var held = expect(a, "RELEASE 2").get(0);

      b.subscribe(List.of(NAME));
      b.acknowledge(expect(b, "RELEASE 3").get(0));
      check(admin.describeShareGroups(List.of(NAME)).all().get().get(NAME).members().size() == 2, "the group has two members");
      a.acknowledge(held);
      check(a.commitSync().values().iterator().next().orElse(null) instanceof InvalidRecordStateException, "an expired lock is lost");
      check(b.commitSync().values().stream().allMatch(error -> error.isEmpty()), "the second member can acknowledge");
      check(b.poll(Duration.ofSeconds(1)).isEmpty(), "nothing is delivered again");
    }
  }

  private static AlterConfigOp set(String name, String value) {
    return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
  }

  private static KafkaShareConsumer<String, String> member() {
    Map<String, Object> settings = Map.of("bootstrap.servers", BROKERS, "group.id", NAME, "share.acknowledgement.mode", "explicit");
    return new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  /** Polls once. Each record is given as its value and its delivery count. */
  private static List<ConsumerRecord<String, String>> expect(KafkaShareConsumer<String, String> consumer, String... want) {
    var records = new ArrayList<ConsumerRecord<String, String>>();
    consumer.poll(Duration.ofMinutes(2)).forEach(records::add);
    var got = records.stream().map(r -> r.value() + " " + r.deliveryCount().orElseThrow()).toList();
    check(got.equals(List.of(want)), "got " + got + ", want " + List.of(want));
    return records;
  }

  private static void check(boolean holds, String what) {
    if (!holds) {
      throw new AssertionError(what);
    }
    System.out.println("ok: " + what);
  }
}
