package io.github.fencepostmq;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Tells a broker with {@code --drop-acks} when tests begin and end, and asks for its verdicts. The time between two tests has its own verdict. */
final class DroppedAcks {
  private static final String PROPERTY = "fencepost.drop-acks";

  private final Fencepost broker;

  /** Held during a test, because a verdict cannot tell two tests apart that run at the same time. */
  private final ReentrantLock test = new ReentrantLock();

  /** The failed verdicts of the times between tests, which fail the class. */
  private final List<String> outsideOfTests = new ArrayList<>();

  private boolean isJudged;

  DroppedAcks(Fencepost broker, boolean dropsAtStart) {
    this.broker = broker;
    begin(dropsAtStart);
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
    judgeOutsideOfTests();
    begin(!isExempt(tests) && !AnnotatedElementUtils.hasAnnotation(method, KeepAcks.class));
  }

  /** Throws an AssertionError if the test has done damage. A test that has failed anyway does not wait for retries. */
  void afterTest(boolean hasFailed) {
    if (!test.isHeldByCurrentThread()) {
      return; // something has failed before beforeTest
    }
    try {
      String failure = verdict(hasFailed ? "0s" : "5s");
      begin(isJudged); // an exempt test may still have records on their way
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
      judgeOutsideOfTests();
      begin(isJudged);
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

  private void judgeOutsideOfTests() {
    String failure = verdict("5s");
    if (failure != null) {
      outsideOfTests.add(failure);
    }
  }

  private void begin(boolean dropsAcks) {
    broker.request("POST", "/tests?alone=" + !dropsAcks);
    isJudged = dropsAcks;
  }

  /** Returns the text of the verdict, or null if it has passed. */
  private String verdict(String wait) {
    if (!isJudged) {
      return null;
    }
    Map<?, ?> verdict = Json.object(broker.request("GET", "/verdict?final=true&test=true&language=java&wait=" + wait));
    return Boolean.TRUE.equals(verdict.get("ok")) ? null : (String) verdict.get("text");
  }
}
