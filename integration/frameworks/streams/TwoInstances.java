import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs two instances of WordCount in a Streams group, and kills one while they work. The counts must be exact. The arguments are
 * a file of lines and a directory for state. It passes with Apache Kafka, too.
 */
public final class TwoInstances {
  private static final Map<String, Long> WANT = new TreeMap<>();
  private static final Map<String, Long> GOT = new TreeMap<>();

  private TwoInstances() {}

  public static void main(String[] args) throws Exception {
    var lines = Files.readAllLines(Path.of(args[0]));
    Map<String, Object> settings = Map.of("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"),
        "isolation.level", "read_committed", "auto.offset.reset", "earliest");
    try (var admin = Admin.create(settings);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      admin.createTopics(List.of(new NewTopic("lines", 4, (short) 1), new NewTopic("counts", 1, (short) 1))).all().get();
      consumer.assign(List.of(new TopicPartition("counts", 0)));
      var instances = List.of(start(args[1] + "/a"), start(args[1] + "/b"));
      try {
        await("two members have tasks", consumer, () -> isStable(admin, 2));
        send(producer, lines);
        await("two instances count", consumer, () -> GOT.equals(WANT));
        send(producer, lines);
        instances.get(0).destroyForcibly().waitFor();
        send(producer, lines);
        await("one instance counts the rest", consumer, () -> isStable(admin, 1) && GOT.equals(WANT));
        System.out.println(GOT);
      } finally {
        instances.forEach(Process::destroyForcibly);
      }
    }
  }

  private static Process start(String state) throws Exception {
    return new ProcessBuilder("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
        "-cp", System.getProperty("java.class.path"), "WordCount",
        "group.protocol=streams", "processing.guarantee=exactly_once_v2", "state.dir=" + state).inheritIO().start();
  }

  private static void send(KafkaProducer<String, String> producer, List<String> lines) {
    for (int i = 0; i < lines.size(); i++) {
      producer.send(new ProducerRecord<>("lines", i % 4, null, lines.get(i)));
      for (String word : lines.get(i).split(" ")) {
        WANT.merge(word, 1L, Long::sum);
      }
    }
    producer.flush();
  }

  private static boolean isStable(Admin admin, int members) throws InterruptedException {
    try {
      var group = admin.describeStreamsGroups(List.of("wordcount")).all().get().get("wordcount");
      return group.groupState() == GroupState.STABLE && group.members().size() == members
          && group.members().stream().noneMatch(m -> m.assignment().activeTasks().isEmpty());
    } catch (ExecutionException e) {
      return false; // there is no group yet
    }
  }

  private static void await(String what, KafkaConsumer<String, String> counts, Callable<Boolean> done) throws Exception {
    var deadline = Instant.now().plus(Duration.ofMinutes(10));
    while (!done.call()) {
      counts.poll(Duration.ofMillis(500)).forEach(r -> GOT.put(r.key(), Long.valueOf(r.value())));
      if (Instant.now().isAfter(deadline) || GOT.entrySet().stream().anyMatch(e -> e.getValue() > WANT.get(e.getKey()))) {
        throw new AssertionError(what + ": got " + GOT + ", want " + WANT);
      }
    }
    System.out.println("ok: " + what);
  }
}
