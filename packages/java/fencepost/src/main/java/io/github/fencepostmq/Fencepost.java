package io.github.fencepostmq;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.opentest4j.TestAbortedException;

/**
 * A Kafka broker for tests, and an extension for JUnit.
 *
 * <pre>{@code
 * @RegisterExtension static Fencepost kafka = new Fencepost();
 *
 * @Test
 * @Scenario(faults = "disconnect after produce attempt=1 times=all", topics = "orders:3")
 * void orderIsWrittenOnce() {
 *   placeOrder(kafka.bootstrapServers());
 * }
 * }</pre>
 *
 * <p>Each test begins with the topics and fault rules of its {@link Scenario}, and without the records of other tests. At its end
 * the test fails unless every record was written exactly once and every fault rule fired.
 *
 * <p>If you need no flags, put {@code @ExtendWith(Fencepost.class)} on the class, and take the broker as a parameter of the test.
 * Unlike with {@code @EmbeddedKafka}, a topic has one partition by default, which the flag {@code --partitions=2} changes.
 *
 * <p>The broker ends with this process, even if this process is killed. It does not end with the test class, because Spring
 * keeps the clients of one test class for the next. Topics that are created while no test runs, as by Spring at its start, are
 * emptied and not deleted.
 *
 * <p>Under the command {@code fencepost sweep} it is the broker of the sweep, with the flags of the sweep.
 */
public final class Fencepost implements BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver, AutoCloseable {
  static {
    new Preparation().start();
  }

  private static final Duration WAIT = Duration.ofSeconds(30);

  /** It is null under a sweep. */
  private final Process process;

  private final String bootstrapServers;
  private final String http;
  private final String caFile;
  private final String registryUrl;

  /** Held during a test, because tests that run at the same time would delete each other's records. */
  private final ReentrantLock test = new ReentrantLock();

  /** Whether to check the verdict at the end of the test. */
  private boolean unchecked;

  /** Whether a test has begun since the end of the last class. */
  private boolean used;

  /** Starts a broker. */
  public Fencepost() {
    this(new String[0]);
  }

  /** Starts a broker with flags of the command, such as {@code --brokers=3} or {@code --seed=42}. */
  public Fencepost(String... flags) {
    Map<String, String> env = System.getenv();
    if (!env.getOrDefault("FENCEPOST_CELL", "").isEmpty() && !env.getOrDefault("FENCEPOST_HTTP", "").isEmpty()) {
      process = null;
      bootstrapServers = env.get("KAFKA_BOOTSTRAP_SERVERS");
      http = env.get("FENCEPOST_HTTP");
      caFile = env.get("KAFKA_SSL_CA_LOCATION");
      registryUrl = env.get("SCHEMA_REGISTRY_URL");
      return;
    }
    try {
      List<String> command = new ArrayList<>(List.of(Binary.path(), "--ready", "json", "--exit-on-eof", "--log-level", "warn"));
      command.addAll(List.of(flags));
      process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      String line = process.inputReader(StandardCharsets.UTF_8).readLine();
      Map<?, ?> ready = line == null ? Map.of("error", "fencepost ended before it was ready") : Json.object(line);
      if (ready.containsKey("error")) {
        throw new IllegalArgumentException((String) ready.get("error"));
      }
      bootstrapServers = (String) ready.get("bootstrap_servers");
      http = (String) ready.get("http");
      caFile = (String) ready.get("ca_file");
      registryUrl = (String) ready.get("registry");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reports whether this is the broker of a sweep. */
  boolean isOfSweep() {
    return process == null;
  }

  /** Returns the address for Kafka clients. */
  public String bootstrapServers() {
    return bootstrapServers;
  }

  /** Returns the URL of the web page and of the HTTP API. */
  public String http() {
    return http;
  }

  /** Returns the file of the CA certificate if the broker has the flag {@code --tls=auto}, otherwise null. */
  public String caFile() {
    return caFile;
  }

  /** Returns the URL of the schema registry if the broker has the flag {@code --registry}, otherwise null. */
  public String registryUrl() {
    return registryUrl;
  }

  /** Deletes all records and fault rules, and sets up those of a scenario file, in YAML or JSON. */
  public void reset(String scenario) {
    reset(used ? "/scenario?when=before-test" : "/scenario", scenario);
  }

  private void reset(String path, String scenario) {
    unchecked = false;
    request("POST", process == null ? "/scenario?when=in-sweep" : path, scenario);
    unchecked = true;
  }

  /**
   * Throws an AssertionError unless every record was written exactly once and every fault rule has fired. A client may take five
   * seconds to send a record again. After an error, the verdict is not checked again at the end of the test. A doubt is logged
   * as a warning. Under a sweep it does nothing, because the sweep judges the run.
   */
  public void check() {
    check("5s");
  }

  /** Returns the doubts. */
  private List<String> check(String wait) {
    List<String> doubts = new ArrayList<>();
    if (process == null) {
      return doubts;
    }
    Map<?, ?> verdict = Json.object(request("GET", "/verdict?final=true&test=true&language=java&wait=" + wait));
    if (!Boolean.TRUE.equals(verdict.get("ok"))) {
      unchecked = false;
      throw new AssertionError(verdict.get("text"));
    }
    Warnings.log(verdict.get("warnings"));
    for (Map<?, ?> topic : Json.objects(verdict.get("topics"))) {
      for (Map<?, ?> doubt : Json.objects(topic.get("doubts"))) {
        String text = topic.get("topic") + ": " + doubt.get("text") + "; decided by " + doubt.get("decided_by");
        System.getLogger(Fencepost.class.getName()).log(System.Logger.Level.WARNING, text);
        doubts.add(text);
      }
    }
    return doubts;
  }

  /** Adds a fault rule. */
  public void addFault(String rule) {
    request("POST", "/faults", rule);
  }

  /** Waits until a fault rule, given by its name or text, has fired. */
  public void waitFired(String rule) {
    request("GET", "/faults/" + escape(rule) + "?fired=1&wait=30s");
  }

  /** Lets the requests continue that wait because of a fault rule with the action hold, or ends its lag. */
  public void release(String rule) {
    request("POST", "/faults/" + escape(rule) + "/release");
  }

  /**
   * Writes a record without a key. A byte[] stays as it is, a String is UTF-8, and a Map, List, Number or Boolean becomes JSON. No
   * fault rule applies to the record, and the verdict does not count it.
   */
  public void write(String topic, Object value) {
    write(topic, null, value);
  }

  /** Writes a record. Its key decides the partition. */
  public void write(String topic, Object key, Object value) {
    write(topic, key, value, Map.of());
  }

  /** Writes a record with headers. */
  public void write(String topic, Object key, Object value, Map<String, ?> headers) {
    var list = new StringJoiner(",", "[", "]");
    headers.forEach((name, header) -> list.add("{\"key\":" + Json.write(name) + ",\"value\":" + Json.encode(header) + "}"));
    String record = "{\"key\":" + Json.encode(key) + ",\"value\":" + Json.encode(value) + ",\"headers\":" + list + "}";
    request("POST", "/records/" + escape(topic), "[" + record + "]");
  }

  /** Returns the records of a topic by partition and offset, without those of aborted and open transactions. */
  public List<StoredRecord> records(String topic) {
    return Json.objects(Json.parse(request("GET", "/records/" + escape(topic) + "?committed=true"))).stream().map(StoredRecord::new).toList();
  }

  /** Waits for up to 30 seconds until a topic has at least so many records, and returns all of them. */
  public List<StoredRecord> waitRecords(String topic, int count) {
    return waitRecords(topic, count, WAIT);
  }

  /** Waits until a topic has at least so many records, and returns all of them. */
  public List<StoredRecord> waitRecords(String topic, int count, Duration timeout) {
    await("records?topic=" + escape(topic) + "&count=" + count, timeout);
    return records(topic);
  }

  /** Waits for up to 30 seconds until the members of a consumer group have all partitions of their topics. */
  public void waitAssigned(String group) {
    waitAssigned(group, 1, WAIT);
  }

  /** Waits until a consumer group has at least so many members, and they have all partitions of their topics. */
  public void waitAssigned(String group, int members, Duration timeout) {
    await("assigned?group=" + escape(group) + "&members=" + members, timeout);
  }

  /** Waits for up to 30 seconds until a consumer group has committed its offsets past the last record of a topic. */
  public void waitConsumed(String group, String topic) {
    waitConsumed(group, topic, WAIT);
  }

  /** Waits until a consumer group has committed its offsets past the last record of a topic. */
  public void waitConsumed(String group, String topic, Duration timeout) {
    await("consumed?group=" + escape(group) + "&topic=" + escape(topic), timeout);
  }

  private void await(String condition, Duration timeout) {
    request("GET", "/wait/" + condition + "&timeout=" + timeout.toMillis() + "ms");
  }

  /** Removes members from a consumer group, as if their sessions had ended. The default is all that are not static. */
  public void removeMembers(String group, String... members) {
    var query = new StringJoiner("&", "?", "");
    for (String member : members) {
      query.add("member=" + escape(member));
    }
    request("DELETE", "/groups/" + escape(group) + "/members" + query);
  }

  /** Makes a consumer group rebalance. */
  public void rebalance(String group) {
    request("POST", "/rebalance?group=" + escape(group));
  }

  /** Compacts a topic whose cleanup.policy includes compact. The last record of each key remains. */
  public void compact(String topic) {
    request("POST", "/topics/" + escape(topic) + "/compact");
  }

  /** Crashes a broker. The first has the id 1. */
  public void crashBroker(int id) {
    request("POST", "/brokers/" + id + "/crash");
  }

  /** Starts a broker that is down. */
  public void startBroker(int id) {
    request("POST", "/brokers/" + id + "/start");
  }

  /** Sends a request without a body to the HTTP API, and returns the response, which is JSON. */
  public String request(String method, String path) {
    return request(method, path, "");
  }

  /** Sends a request to the HTTP API, and returns the response, which is JSON. */
  public String request(String method, String path, String body) {
    URI uri = URI.create(http + path);
    int length = body.getBytes(StandardCharsets.UTF_8).length;
    String request = method + " " + uri + " HTTP/1.0\r\nContent-Length: " + length + "\r\n\r\n" + body;
    var received = new ByteArrayOutputStream();
    // The first request of the JDK's HTTP clients takes 20 ms or more.
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(uri.getHost(), uri.getPort()));
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      socket.getInputStream().transferTo(received);
      if (received.size() == 0) {
        throw new EOFException();
      }
    } catch (IOException e) {
      // After its response to a body that is too large, the broker resets the connection.
      if (received.size() == 0) {
        throw new UncheckedIOException("the broker does not respond", e);
      }
    }
    String response = received.toString(StandardCharsets.UTF_8);
    String content = response.substring(response.indexOf("\r\n\r\n") + 4);
    if (response.charAt("HTTP/1.0 ".length()) >= '4') {
      throw new IllegalArgumentException(content.startsWith("{") ? (String) Json.object(content).get("text") : content);
    }
    return content;
  }

  /** Ends the broker. */
  @Override
  public void close() {
    if (process == null) {
      return;
    }
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    process.onExit().join();
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    test.lock();
    used = true;
    Scenario scenario = scenario(context).orElse(null);
    if (process != null) {
      Warnings.logAfterAllTests(this, context);
    }
    String scope = AnnotationSupport.isAnnotated(context.getTestMethod(), Scenario.class) ? "test" : "class";
    reset("/scenario?when=before-test&scope=" + scope, scenario == null ? "{}" : yaml(scenario));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    if (!test.isHeldByCurrentThread()) {
      return; // another extension failed before beforeEach
    }
    try {
      Throwable error = context.getExecutionException().orElse(null);
      boolean expectsNothing = scenario(context).filter(s -> s.expect().equals("nothing")).isPresent();
      if (unchecked && !expectsNothing && !(error instanceof TestAbortedException)) {
        check(error == null ? "5s" : "0s").forEach(doubt -> context.publishReportEntry("fencepost doubt", doubt));
      }
    } finally {
      try {
        clear("after-test");
      } finally {
        test.unlock();
      }
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    test.lock();
    try {
      if (used) {
        clear("after-suite");
        used = false;
      }
    } finally {
      test.unlock();
    }
  }

  /** Deletes the records of a test, because Spring starts the application of the next test before beforeEach. */
  private void clear(String when) {
    if (process == null || process.isAlive()) {
      request("POST", "/scenario?when=" + when);
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Fencepost.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return this;
  }

  /** Returns the annotation of the test, or else of its class or an enclosing class. */
  private static Optional<Scenario> scenario(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), Scenario.class)
        .or(() -> context.getParent().flatMap(Fencepost::scenario));
  }

  static String yaml(Scenario s) {
    return "{topics: " + yaml(s.topics()) + ", faults: " + yaml(s.faults())
        + (s.expect().isEmpty() ? "" : ", expect: " + Json.write(s.expect()))
        + (s.strict() ? ", strict: true" : "")
        + (s.ignore().length == 0 ? "" : ", ignore: " + Json.write(List.of(s.ignore())))
        + (s.identity().length == 0 ? "" : ", identity: " + Json.write(List.of(s.identity())))
        + (s.groupConfig().length == 0 ? "" : ", group-config: " + Json.write(List.of(s.groupConfig())))
        + "}";
  }

  private static String yaml(String[] values) {
    StringJoiner list = new StringJoiner(", ", "[", "]");
    for (String value : values) {
      list.add(value.startsWith("{") ? value : "'" + value.replace("'", "''") + "'");
    }
    return list.toString();
  }

  private static String escape(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
