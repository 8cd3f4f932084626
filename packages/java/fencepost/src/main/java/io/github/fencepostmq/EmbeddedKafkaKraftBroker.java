package io.github.fencepostmq;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

/**
 * Spring Kafka's {@link EmbeddedKafkaBroker} on Fencepost, under the name of the class that it replaces. {@link EmbeddedKafka}
 * creates one. If you create it yourself, {@link #afterPropertiesSet} starts it, and {@link #destroy} ends it.
 */
public class EmbeddedKafkaKraftBroker implements EmbeddedKafkaBroker {
  private final int count;
  private final int partitions;
  private final Set<String> topics = new CopyOnWriteArraySet<>();
  private final Map<String, Object> properties = new LinkedHashMap<>();
  private int[] ports = {};
  private String listProperty = "spring.kafka.bootstrap-servers";
  private Duration adminTimeout = Duration.ofSeconds(DEFAULT_ADMIN_TIMEOUT);

  /** Both are null while the broker does not run. The second is also null unless it drops acknowledgements. */
  private volatile Fencepost fencepost;
  private volatile DroppedAcks droppedAcks;

  /** Describes so many brokers, with topics of so many partitions. */
  public EmbeddedKafkaKraftBroker(int count, int partitions, String... topics) {
    this.count = count;
    this.partitions = partitions;
    if (topics != null) {
      this.topics.addAll(List.of(topics));
    }
  }

  /** Returns the running broker, which can write records, wait for a group, or add a fault. */
  public Fencepost fencepost() {
    Fencepost running = fencepost;
    if (running == null) {
      throw new IllegalStateException("the broker does not run: call afterPropertiesSet first");
    }
    return running;
  }

  @Override
  public EmbeddedKafkaKraftBroker brokerProperties(Map<String, String> more) {
    properties.putAll(more);
    return this;
  }

  /** Sets one line of Kafka's server.properties. */
  public EmbeddedKafkaKraftBroker brokerProperty(String name, Object value) {
    properties.put(name, value);
    return this;
  }

  @Override
  public EmbeddedKafkaKraftBroker kafkaPorts(int... ports) {
    if (ports.length != count) {
      throw new IllegalArgumentException("invalid ports " + Arrays.toString(ports) + ": want " + count + ", one for each broker");
    }
    this.ports = ports.clone();
    return this;
  }

  @Override
  public EmbeddedKafkaKraftBroker brokerListProperty(String name) {
    listProperty = name;
    return this;
  }

  @Override
  public EmbeddedKafkaKraftBroker adminTimeout(int seconds) {
    setAdminTimeout(seconds);
    return this;
  }

  /** The same as {@link #adminTimeout}, for a bean definition. */
  public void setAdminTimeout(int seconds) {
    adminTimeout = Duration.ofSeconds(seconds);
  }

  @Override
  public void afterPropertiesSet() {
    start(false);
  }

  /** Starts the broker, unless it runs. With keepsAcks, it drops no acknowledgement before the first test. */
  synchronized void start(boolean keepsAcks) {
    if (fencepost != null) {
      return;
    }
    var started = new Fencepost(flags());
    try {
      createFirstTopics(started);
    } catch (IllegalArgumentException | KafkaException e) {
      started.close();
      throw e;
    }
    droppedAcks = DroppedAcks.isOn() && !started.isOfSweep() ? new DroppedAcks(started, !keepsAcks) : null;
    fencepost = started;
    publishAddress();
  }

  /** As in Spring, these topics have a replica on each broker. An admin client is slow to start, so one broker does without it. */
  private void createFirstTopics(Fencepost started) {
    if (count == 1 || topics.isEmpty() || started.isOfSweep()) {
      started.reset(Json.write(Map.of("topics", topics.stream().map(name -> Map.of("name", name, "partitions", partitions)).toList())));
      return;
    }
    throwFirst(create(started, newTopics(topics.stream())));
  }

  /** Returns the properties with the defaults of Spring's broker. */
  private Map<String, Object> allProperties() {
    Map<String, Object> all = new LinkedHashMap<>(properties);
    all.putIfAbsent("num.partitions", partitions);
    all.putIfAbsent("default.replication.factor", 1);
    all.putIfAbsent("node.id", all.getOrDefault("broker.id", 0));
    return all;
  }

  private String[] flags() {
    List<String> flags = new ArrayList<>(List.of("--brokers=" + count));
    allProperties().forEach((name, value) -> flags.add("--server-property=" + name + "=" + value));
    if (Arrays.stream(ports).anyMatch(port -> port != 0)) {
      flags.add("--server-property=port=" + Arrays.stream(ports).mapToObj(String::valueOf).collect(Collectors.joining(",")));
    }
    if (DroppedAcks.isOn()) {
      flags.add("--drop-acks");
    }
    return flags.toArray(String[]::new);
  }

  /** Returns the properties that have the address of the broker. */
  Map<String, Object> addressProperties() {
    Map<String, Object> all = new HashMap<>();
    for (String name : List.of(SPRING_EMBEDDED_KAFKA_BROKERS, listProperty, System.getProperty(BROKER_LIST_PROPERTY, listProperty))) {
      all.put(name, getBrokersAsString());
    }
    return all;
  }

  /** Sets the system properties, unless the broker has ended. Another broker may have changed them since its start. */
  void publishAddress() {
    if (fencepost != null) {
      System.getProperties().putAll(addressProperties());
    }
  }

  void beforeTest(Class<?> tests, Method method) {
    publishAddress();
    droppedAcks().ifPresent(acks -> acks.beforeTest(tests, method));
  }

  Optional<DroppedAcks> droppedAcks() {
    return Optional.ofNullable(droppedAcks);
  }

  /** Ends the broker. Under dropped acknowledgements it throws an AssertionError for damage that no test has reported. */
  @Override
  public synchronized void destroy() {
    Optional<DroppedAcks> acks = droppedAcks();
    try (Fencepost _ = fencepost) {
      fencepost = null;
      droppedAcks = null;
      acks.ifPresent(DroppedAcks::beforeClose);
    }
  }

  @Override
  public String getBrokersAsString() {
    return fencepost().bootstrapServers();
  }

  @Override
  public Set<String> getTopics() {
    return new LinkedHashSet<>(topics);
  }

  @Override
  public int getPartitionsPerTopic() {
    return partitions;
  }

  /** Calls a function with an admin client, which it then closes. */
  public void doWithAdmin(java.util.function.Consumer<AdminClient> action) {
    try (AdminClient admin = newAdmin(fencepost())) {
      action.accept(admin);
    }
  }

  /** The same, with a result. */
  public <T> T doWithAdminFunction(Function<AdminClient, T> function) {
    try (AdminClient admin = newAdmin(fencepost())) {
      return function.apply(admin);
    }
  }

  private static AdminClient newAdmin(Fencepost broker) {
    return AdminClient.create(Map.of("bootstrap.servers", broker.bootstrapServers()));
  }

  @Override
  public void addTopics(String... names) {
    throwFirst(addTopicsWithResults(names));
  }

  @Override
  public void addTopics(NewTopic... newTopics) {
    throwFirst(addTopicsWithResults(newTopics));
  }

  private static void throwFirst(Map<String, Exception> results) {
    results.values().stream().filter(Objects::nonNull).findFirst().ifPresent(error -> {
      throw new KafkaException(error);
    });
  }

  @Override
  public Map<String, Exception> addTopicsWithResults(String... names) {
    return create(fencepost(), newTopics(Arrays.stream(names)));
  }

  @Override
  public Map<String, Exception> addTopicsWithResults(NewTopic... newTopics) {
    Set<String> names = getTopics();
    for (NewTopic topic : newTopics) {
      if (!names.add(topic.name())) {
        throw new IllegalArgumentException("topic " + topic.name() + " already exists");
      }
      if (topic.replicationFactor() > count) {
        throw new IllegalArgumentException("topic " + topic.name() + " has a replication factor above the count of brokers, " + count);
      }
    }
    return create(fencepost(), List.of(newTopics));
  }

  private List<NewTopic> newTopics(Stream<String> names) {
    return names.distinct().map(name -> new NewTopic(name, partitions, (short) count)).toList();
  }

  /** Returns the error of each topic, or null for it. */
  private Map<String, Exception> create(Fencepost broker, List<NewTopic> newTopics) {
    Map<String, Exception> results = new LinkedHashMap<>();
    try (AdminClient admin = newAdmin(broker)) {
      admin.createTopics(newTopics).values().forEach((name, created) -> results.put(name, errorOf(created)));
    }
    results.keySet().stream().filter(name -> results.get(name) == null).forEach(topics::add);
    return results;
  }

  private Exception errorOf(KafkaFuture<Void> created) {
    try {
      created.get(adminTimeout.toSeconds(), TimeUnit.SECONDS);
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return e;
    } catch (ExecutionException | TimeoutException e) {
      return e;
    }
  }

  @Override
  public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer) {
    consumeFromAllEmbeddedTopics(consumer, false);
  }

  @Override
  public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd) {
    consumeFromEmbeddedTopics(consumer, seekToEnd, topics.toArray(String[]::new));
  }

  @Override
  public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, String topic) {
    consumeFromEmbeddedTopics(consumer, false, topic);
  }

  @Override
  public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, boolean seekToEnd, String topic) {
    consumeFromEmbeddedTopics(consumer, seekToEnd, topic);
  }

  @Override
  public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, String... names) {
    consumeFromEmbeddedTopics(consumer, false, names);
  }

  @Override
  public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd, String... names) {
    for (String name : names) {
      if (!topics.contains(name)) {
        throw new IllegalStateException("topic " + name + " is neither in the topics of the broker, nor has addTopics created it");
      }
    }
    Subscription.begin(consumer, List.of(names), seekToEnd);
  }
}
