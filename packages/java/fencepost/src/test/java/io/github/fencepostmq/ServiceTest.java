package io.github.fencepostmq;

import static io.github.fencepostmq.Reports.assertMentions;
import static io.github.fencepostmq.Reports.first;
import static io.github.fencepostmq.Reports.verdict;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.platform.testkit.engine.EngineTestKit;

/** The calls for the test of a service. */
@Scenario(topics = "orders", expect = "nothing")
class ServiceTest {
  private static final Duration SHORT = Duration.ofMillis(50);

  @RegisterExtension static Fencepost kafka = new Fencepost("--brokers=2", "--registry");

  private static void assertFails(Class<? extends Throwable> type, String want, Executable call) {
    String message = assertThrows(type, call).getMessage();
    assertTrue(message.contains(want), message);
  }

  @Test
  void records() {
    byte[] bytes = {0, (byte) 0xff};
    var order = Map.of("id", "\"é\\\n\u0001😀", "lines", Arrays.asList(1, 1L << 40, -1.5, true, null, Map.of(), List.of()));
    kafka.write("orders", "o-1", order, Map.of("trace", "t-1", "raw", bytes));
    kafka.write("orders", bytes);
    kafka.write("orders", Map.of("base64", "AA=="));
    kafka.write("orders", "o-1", null);

    List<StoredRecord> all = kafka.waitRecords("orders", 4);
    assertEquals(order, all.get(0).json());
    assertEquals(List.of("o-1", "t-1"), List.of(all.get(0).key(), all.get(0).header("trace")));
    assertArrayEquals(bytes, all.get(0).headerBytes("raw"));
    assertArrayEquals(bytes, all.get(1).valueBytes());
    assertEquals("{\"base64\":\"AA==\"}", all.get(2).value());
    assertNull(all.get(3).value());
    assertEquals(3, all.get(3).offset() - all.get(0).offset());
    assertFails(IllegalArgumentException.class, "4", () -> kafka.waitRecords("orders", 5, SHORT));
    assertFails(IllegalArgumentException.class, "java.time.Duration", () -> kafka.write("orders", SHORT));
  }

  @Test
  void invalidJson() {
    for (String text : List.of("", "an order", "{\"a\" 1}", "[1,]", "[1 2]", "\"a", "\"\\x\"", "\"\\u12\"", "{} x", "{\"a\":1")) {
      assertFails(IllegalArgumentException.class, "invalid JSON", () -> Json.parse(text));
    }
  }

  @Test
  void group() {
    kafka.write("orders", "an order");
    Map<String, Object> config = Map.of("bootstrap.servers", kafka.bootstrapServers(), "group.id", "a b/c", "auto.offset.reset", "earliest",
        "enable.auto.commit", false);
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      assertEquals(1, consumer.poll(Duration.ofSeconds(60)).count());
      kafka.waitAssigned("a b/c");
      assertFails(IllegalArgumentException.class, "lag 1", () -> kafka.waitConsumed("a b/c", "orders", SHORT));
      consumer.commitSync();
      kafka.waitConsumed("a b/c", "orders");
      kafka.rebalance("a b/c");
      kafka.removeMembers("a b/c", consumer.groupMetadata().memberId());
      assertFails(IllegalArgumentException.class, "with members", () -> kafka.rebalance("a b/c"));
    }
  }

  @Test
  void brokersAndHolds() throws Exception {
    kafka.crashBroker(2);
    assertFails(IllegalArgumentException.class, "2", () -> kafka.crashBroker(2));
    kafka.startBroker(2);
    kafka.addFault("hold before produce name=held");
    var released = CompletableFuture.runAsync(() -> {
      kafka.waitFired("held");
      assertEquals(List.of(), kafka.records("orders"));
      kafka.release("held");
    });
    Orders.place(kafka, true);
    released.join();
  }

  @Test
  void checkIgnoresExpectNothing() {
    assertFails(AssertionError.class, "FAILED", kafka::check);
    assertEquals(List.of(), verdict(kafka).get("topics"));
  }

  @Test
  @Scenario(topics = "orders", identity = "key")
  void identity() throws Exception {
    Orders.place(kafka, true);
    Orders.place(kafka, true);
    assertFails(AssertionError.class, "duplicated", kafka::check);
  }

  @Test
  @Scenario(topics = "orders", identity = "key", expect = "at-least-once")
  void atLeastOnce() throws Exception {
    Orders.place(kafka, true);
    Orders.place(kafka, true);
  }

  @Test
  @Scenario(topics = "orders", ignore = "*ders")
  void ignore() throws Exception {
    Orders.place(kafka, true);
    kafka.check(); // it passes like a test that writes nothing
    assertEquals(List.of("orders"), verdict(kafka).get("ignored"));
  }

  @Test
  void doubt() {
    var events = EngineTestKit.engine("junit-jupiter").selectors(selectClass(Doubtful.class)).execute().testEvents();
    events.assertStatistics(s -> s.succeeded(1).reportingEntryPublished(1));
    String entry = events.reportingEntryPublished().list().get(0).getPayload().toString();
    assertEquals(List.of("equal_records", 1), List.of(Doubtful.doubt.get("kind"), Doubtful.doubt.get("records")));
    assertMentions(entry, "orders", (String) Doubtful.doubt.get("text"));
  }

  @ExtendWith(Fencepost.class)
  static class Doubtful {
    static Map<?, ?> doubt;

    @Test
    void test(Fencepost broker) throws Exception {
      Orders.place(broker, true);
      Orders.place(broker, true);
      doubt = first(first(verdict(broker), "topics"), "doubts");
    }
  }

  @Test
  @Scenario(topics = "orders", faults = "disconnect after produce")
  void undecided() throws Exception {
    Orders.place(kafka, true);
    Orders.place(kafka, true);
    assertFails(AssertionError.class, "UNDECIDED", kafka::check);
  }

  @Test
  @Scenario(topics = "orders", strict = true)
  void strict() throws Exception {
    Orders.place(kafka, true);
    Orders.place(kafka, true);
    assertFails(AssertionError.class, "strict", kafka::check);
  }

  @Test
  void registry() throws Exception {
    try (var response = URI.create(kafka.registryUrl() + "/subjects").toURL().openStream()) {
      assertEquals(List.of(), Json.parse(new String(response.readAllBytes(), StandardCharsets.UTF_8)));
    }
  }

  @Test
  @Scenario(groupConfig = "share.auto.offset.reset=earliest", expect = "nothing")
  void groupConfig() throws Exception {
    var group = new ConfigResource(ConfigResource.Type.GROUP, "mail");
    try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", kafka.bootstrapServers()))) {
      assertEquals("earliest", admin.describeConfigs(List.of(group)).all().get().get(group).get("share.auto.offset.reset").value());
    }
  }

  @Test
  void sweepThatCannotRun() {
    assertFails(IllegalArgumentException.class, "no such table",
        Sweep.of("sh", "-c", "echo no such table; exit 3").input("orders", List.of("o-1"))::run);
  }
}
