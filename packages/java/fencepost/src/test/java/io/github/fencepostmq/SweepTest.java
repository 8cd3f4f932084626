package io.github.fencepostmq;

import static io.github.fencepostmq.Reports.assertMentions;
import static io.github.fencepostmq.Reports.first;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Logger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The options and the notes of a sweep. */
class SweepTest {
  static final class Producer {
    public static void main(String[] args) throws Exception {
      Map<String, Object> config = Map.of("bootstrap.servers", System.getenv("KAFKA"));
      try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
        producer.send(new ProducerRecord<>(args[0], "o-1", "an order")).get();
        if (args.length > 1 && !System.getenv("FENCEPOST_CELL").equals("none")) {
          producer.send(new ProducerRecord<>(args[0], args[1])).get();
        }
      }
    }
  }

  private static Sweep withNote() {
    return Sweep.of(Producer.class, "orders")
        .env("KAFKA", "{brokers}")
        .expect("orders", "at-least-once")
        .flags("--teardown=echo cannot drop; exit 1", "--only=produce/after/disconnect/first", "--topic=orders");
  }

  @Test
  void noteIsWarning() {
    Logger logger = Logger.getLogger(Sweep.class.getName());
    List<String> logged = new ArrayList<>();
    logger.setFilter(entry -> !logged.add(entry.getLevel() + " " + entry.getMessage()));
    try {
      withNote().run();
    } finally {
      logger.setFilter(null);
    }
    assertEquals(1, logged.size(), logged.toString());
    assertTrue(logged.get(0).startsWith("WARNING "), logged.get(0));
    assertMentions(logged.get(0), "cannot drop", "--forbid teardown");
  }

  @Test
  void undecided() {
    Sweep sweep = Sweep.of(Producer.class, "orders", "a heartbeat").env("KAFKA", "{brokers}").flags("--only=produce/after/disconnect/first", "--topic=orders");
    String report = assertThrows(AssertionError.class, sweep::run).getMessage();
    assertMentions(report.lines().findFirst().orElseThrow(), "UNDECIDED");
    assertMentions(report, "--allow wrong-count");
    assertTrue(sweep.allow("wrong-count").run().contains("PASSED"));
  }

  @Test
  void forbiddenNote() {
    String report = assertThrows(AssertionError.class, withNote().forbid("teardown")::run).getMessage();
    assertMentions(report.lines().findFirst().orElseThrow(), "forbid");
    assertMentions(report, "cannot drop", "FAILED");
    assertFalse(report.contains("kafka-clients"), report);
  }

  @Test
  void baseline(@TempDir Path folder) throws Exception {
    Path known = folder.resolve("known.json");
    Path report = folder.resolve("report.json");
    assertMentions(withNote().list().report(report).run(), "produce/after/disconnect/first");
    Map<?, ?> listing = Json.object(Files.readString(report));
    assertEquals(List.of("disconnect", List.of()), List.of(first(listing, "listed").get("fault"), listing.get("cells")));
    withNote().report(known).repeat(2).run();
    assertEquals(2, first(Json.object(Files.readString(known)), "cells").get("runs"));
    assertMentions(withNote().baseline(known).report(report).run(), "PASSED");
    Map<?, ?> changes = (Map<?, ?>) Json.object(Files.readString(report)).get("baseline");
    assertEquals(List.of(), changes.get("findings"));
  }

  @Test
  void application() {
    Sweep sweep = Sweep.of().requests(Path.of("orders.http")).process("worker", "./worker -v").process("api", "./api {port:web}").retry();
    assertEquals(
        List.of("--requests=orders.http", "--process=worker=./worker -v", "--process=api=./api {port:web}", "--retry", "--"),
        sweep.arguments());
  }

  @Test
  void settingsOfRequests() {
    Sweep sweep = Sweep.of().requestsEnv("dev").requestsVar("host", "localhost:{port:web}").requestsKey("params.id");
    assertEquals(
        List.of("--requests-env=dev", "--requests-var=host=localhost:{port:web}", "--requests-key=params.id", "--"),
        sweep.arguments());
  }

  @Test
  void processNeedsNoCommand() {
    String message = assertThrows(IllegalArgumentException.class, Sweep.of().process("api", "")::run).getMessage();
    assertTrue(message.contains("invalid --process \"api\""), message);
  }

  @Test
  void errorSaysWhereTheManualIs() throws Exception {
    String message = assertThrows(IllegalArgumentException.class, withNote().flags("--only=no-such-cell")::run).getMessage();
    assertTrue(message.contains("see fencepost docs ") && message.endsWith("is at " + Binary.path()), message);
  }

  @Test
  void invalidDependency() {
    String message = assertThrows(IllegalArgumentException.class, withNote().dependency("DATABASE_URL", "")::run).getMessage();
    assertTrue(message.contains("DATABASE_URL"), message);
  }
}
