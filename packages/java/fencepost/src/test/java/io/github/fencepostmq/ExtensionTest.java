package io.github.fencepostmq;

import static io.github.fencepostmq.Reports.assertMentions;
import static io.github.fencepostmq.Reports.first;
import static io.github.fencepostmq.Reports.verdict;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.junit.platform.testkit.engine.Events;

/** Runs the test classes below and checks their results. */
class ExtensionTest {
  private static final String LOSE_EVERY_ACK = "disconnect after produce attempt=1 times=all";

  private static Events run(Class<?> tests) {
    return EngineTestKit.engine("junit-jupiter")
        .configurationParameter("junit.jupiter.execution.parallel.enabled", "true")
        .configurationParameter("junit.jupiter.execution.parallel.mode.default", "concurrent")
        .selectors(selectClass(tests)).execute().testEvents();
  }

  /** Runs a class with one test, and returns the error that it failed with. */
  private static Throwable failure(Class<?> tests) {
    var failed = run(tests).failed().list();
    assertEquals(1, failed.size());
    return failed.get(0).getRequiredPayload(TestExecutionResult.class).getThrowable().orElseThrow();
  }

  private static void assertContains(String want, Throwable got) {
    assertTrue(got.getMessage().contains(want), got.getMessage());
  }

  @Test
  void exactlyOnce() {
    run(ExactlyOnce.class).assertStatistics(s -> s.succeeded(6).failed(0));
  }

  @Scenario(faults = LOSE_EVERY_ACK, topics = "orders:3")
  static class ExactlyOnce {
    @RegisterExtension static Fencepost kafka = new Fencepost("--brokers=2");

    @Test
    void scenarioOfTheClass() throws Exception {
      assertEquals(2, kafka.bootstrapServers().split(",").length);
      assertTrue(kafka.request("GET", "/faults").contains(LOSE_EVERY_ACK));
      Orders.place(kafka, true);
    }

    @Test
    @Scenario(topics = {"orders", "{name: audit, records: 0}"})
    void scenarioOfTheMethod() throws Exception {
      assertEquals("[]", kafka.request("GET", "/faults").strip());
      Orders.place(kafka, true);
    }

    @Test
    @NoOrders
    void scenarioOfAnotherAnnotation() {
      kafka.request("POST", "/brokers/2/crash");
    }

    @Test
    @Scenario
    void faultInTheTest() throws Exception {
      kafka.addFault("disconnect after produce name=ack");
      Orders.place(kafka, true);
      kafka.waitFired("ack");
    }

    @Test
    void expectedDuplicates() throws Exception {
      Orders.place(kafka, false);
      assertContains("o-1", assertThrows(AssertionError.class, kafka::check));
      Map<?, ?> finding = first(first(verdict(kafka), "topics"), "findings");
      assertEquals("duplicated", finding.get("kind"));
      assertEquals(List.of(0, 1), ((List<?>) finding.get("copies")).stream().map(copy -> ((Map<?, ?>) copy).get("offset")).toList());
    }

    @Nested
    class Inner {
      @Test
      void scenarioOfTheEnclosingClass() throws Exception {
        Orders.place(kafka, true);
      }
    }
  }

  @Retention(RetentionPolicy.RUNTIME)
  @Scenario(topics = "{name: orders, records: 0}")
  @interface NoOrders {}

  @Test
  void duplicates() {
    assertMentions(failure(Duplicates.class).getMessage(), "orders", "42", "duplicated", "o-1", LOSE_EVERY_ACK, "enable.idempotence=true", "FAILED");
  }

  static class Duplicates {
    @RegisterExtension static Fencepost kafka = new Fencepost("--seed=42");

    @Test
    @Scenario(faults = LOSE_EVERY_ACK)
    void test() throws Exception {
      Orders.place(kafka, false);
    }
  }

  @Test
  void ruleThatNeverFired() {
    assertMentions(failure(NeverFired.class).getMessage(), "disconnect after fetch", "FAILED");
  }

  @ExtendWith(Fencepost.class)
  static class NeverFired {
    @Test
    @Scenario(faults = "disconnect after fetch")
    void test(Fencepost kafka) throws Exception {
      Orders.place(kafka, true);
    }
  }

  @Test
  void ruleOfTheFlags() {
    var logged = new StringBuffer();
    Logger logger = Logger.getLogger(Fencepost.class.getName());
    logger.setFilter(entry -> {
      logged.append(entry.getMessage());
      return false;
    });
    try {
      assertContains("duplicated", failure(RuleOfTheFlags.class));
    } finally {
      logger.setFilter(null);
    }
    assertMentions(logged.toString(), "drop after fetch");
  }

  static class RuleOfTheFlags {
    @RegisterExtension static Fencepost kafka = new Fencepost("--fault=" + LOSE_EVERY_ACK, "--fault=drop after fetch");

    @Test
    void test() throws Exception {
      Orders.place(kafka, false);
    }
  }

  @Test
  void onlyItsOwnRuleFailsAQuietTest() {
    assertContains("drop after produce", failure(Quiet.class));
  }

  @ExtendWith(Fencepost.class)
  @Scenario(faults = LOSE_EVERY_ACK)
  static class Quiet {
    @Test
    void listsTopics(Fencepost kafka) throws Exception {
      try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", kafka.bootstrapServers()))) {
        admin.listTopics().names().get();
      }
    }

    @Test
    @Scenario(faults = "drop after produce")
    void ownRule(Fencepost kafka) throws Exception {
      listsTopics(kafka);
    }
  }

  @Test
  void invalidRule() {
    Throwable error = failure(InvalidRule.class);
    assertTrue(error.getMessage().startsWith("fault \"disconect after produce\", column 1: unknown action"), error.getMessage());
    assertEquals(0, error.getSuppressed().length);
  }

  @ExtendWith(Fencepost.class)
  static class InvalidRule {
    @Test
    @Scenario(faults = "disconect after produce")
    void test() {}
  }

  @Test
  void otherFailuresShowTheVerdict() {
    Throwable error = failure(OtherFailure.class);
    assertEquals("the order is wrong", error.getMessage());
    assertContains("duplicated", error.getSuppressed()[0]);
  }

  @ExtendWith(Fencepost.class)
  static class OtherFailure {
    @Test
    @Scenario(faults = LOSE_EVERY_ACK)
    void test(Fencepost kafka) throws Exception {
      Orders.place(kafka, false);
      fail("the order is wrong");
    }
  }

  @Test
  void abortedTest() {
    run(Aborted.class).assertStatistics(s -> s.aborted(1).failed(0));
  }

  @ExtendWith(Fencepost.class)
  static class Aborted {
    @Test
    void test() {
      abort();
    }
  }

  @Test
  void testsWithOneBrokerDoNotRunAtTheSameTime() {
    run(SameTime.class).assertStatistics(s -> s.succeeded(20));
  }

  @ExtendWith(Fencepost.class)
  static class SameTime {
    private static final AtomicInteger running = new AtomicInteger();

    @RepeatedTest(20)
    @NoOrders
    void test(Fencepost kafka) {
      assertEquals(1, running.incrementAndGet());
      kafka.request("GET", "/healthz");
      running.decrementAndGet();
    }
  }
}
