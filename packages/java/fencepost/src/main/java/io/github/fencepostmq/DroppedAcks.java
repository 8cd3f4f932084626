package io.github.fencepostmq;

import java.lang.reflect.Method;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Tells a broker with {@code --drop-acks} when tests begin and end, and asks for its verdicts. The time between two tests has its own verdict. */
final class DroppedAcks {
  private static final String PROPERTY = "fencepost.drop-acks";
  private static final String NOTHING = "nothing";
  private static final String HELP = "@Scenario takes options such as expect = \"at-least-once\", and @KeepAcks exempts a test from " + PROPERTY;

  private final Fencepost broker;

  /** Held during a test, because a verdict cannot tell two tests apart that run at the same time. */
  private final ReentrantLock test = new ReentrantLock();

  /** The failed verdicts of the times between tests, which fail the class. */
  private final List<String> outsideOfTests = new ArrayList<>();

  private boolean isJudged;

  DroppedAcks(Fencepost broker, boolean dropsAtStart) {
    this.broker = broker;
    begin("", dropsAtStart, null);
  }

  /** Reports whether the system property is set. {@code java -Dfencepost.drop-acks} gives it an empty value. */
  static boolean isOn() {
    String value = System.getProperty(PROPERTY, "false");
    return switch (value) {
      case "", "true" -> true;
      case "false" -> false;
      default -> throw new IllegalArgumentException("invalid " + PROPERTY + " \"" + value + "\": want true or false");
    };
  }

  static boolean isExempt(Class<?> tests) {
    return TestContextAnnotationUtils.hasAnnotation(tests, KeepAcks.class);
  }

  void beforeTest(Class<?> tests, Method method) {
    test.lock();
    Scenario ofClass = TestContextAnnotationUtils.findMergedAnnotation(tests, Scenario.class);
    Scenario own = AnnotatedElementUtils.findMergedAnnotation(method, Scenario.class);
    judgeOutsideOfTests(ofClass == null ? "" : ofClass.expect()); // the application has started before the class was known
    boolean keepsAcks = isExempt(tests) || AnnotatedElementUtils.hasAnnotation(method, KeepAcks.class);
    begin(tests.getSimpleName() + "." + method.getName(), !keepsAcks, own == null ? ofClass : own);
  }

  /** Throws an AssertionError if the test has done damage. A test that has failed anyway does not wait for retries. */
  void afterTest(boolean hasFailed) {
    if (!test.isHeldByCurrentThread()) {
      return; // something has failed before beforeTest
    }
    try {
      String failure = verdict(hasFailed ? "0s" : "5s", "");
      end();
      if (failure != null) {
        throw new AssertionError(failure);
      }
    } finally {
      test.unlock();
    }
  }

  /** Throws an AssertionError for damage outside of tests, as at the start of the application or in {@code @BeforeAll}. */
  void afterClass() {
    test.lock();
    try {
      judgeOutsideOfTests("");
      end();
      SuiteEnd.include(broker);
      String failures = String.join("\n", outsideOfTests);
      outsideOfTests.clear();
      if (!failures.isEmpty()) {
        throw new AssertionError("while no test ran:\n" + failures);
      }
    } finally {
      test.unlock();
    }
  }

  /** Judges what is left before the broker ends. A test may end its own broker. */
  void beforeClose() {
    afterTest(false);
    afterClass();
  }

  private void judgeOutsideOfTests(String expect) {
    String failure = verdict("5s", expect);
    if (failure != null) {
      outsideOfTests.add(failure);
    }
  }

  /** The name is empty if no test begins. The scenario may be null. */
  private void begin(String name, boolean dropsAcks, Scenario scenario) {
    isJudged = false; // if the scenario is invalid
    String query = "alone=" + !dropsAcks + "&name=" + URLEncoder.encode(name, StandardCharsets.UTF_8);
    broker.request("POST", "/tests?" + query, scenario == null ? "" : Fencepost.yaml(scenario));
    isJudged = dropsAcks && (scenario == null || !scenario.expect().equals(NOTHING));
  }

  private void end() {
    broker.request("DELETE", "/tests");
  }

  /** Returns the text of the verdict, or null if it has passed. Unless expect is empty, it replaces the promise of the scenario. */
  private String verdict(String wait, String expect) {
    if (!isJudged || expect.equals(NOTHING)) {
      return null;
    }
    String query = "final=true&test=true&language=java&wait=" + wait + "&expect=" + URLEncoder.encode(expect, StandardCharsets.UTF_8);
    Map<?, ?> verdict = Json.object(broker.request("GET", "/verdict?" + query));
    return Boolean.TRUE.equals(verdict.get("ok")) ? null : verdict.get("text") + HELP;
  }
}
