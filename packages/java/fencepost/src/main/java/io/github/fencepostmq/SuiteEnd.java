package io.github.fencepostmq;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Fails a run with dropped acknowledgements that has tested no retry. JUnit closes it after the last class. */
@SuppressWarnings("deprecation") // JUnit before 5.13 closes only a CloseableResource
final class SuiteEnd implements AutoCloseable, ExtensionContext.Store.CloseableResource {
  /** The end of the current run, or null. Spring's listener and a broker have no way to JUnit's store. */
  private static volatile SuiteEnd current;

  /** What each broker has tested. Many end before the run does. */
  private final Map<Fencepost, String> parts = new ConcurrentHashMap<>();

  private SuiteEnd() {}

  static void judgeAfterAllTests(ExtensionContext context) {
    current = context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL).getOrComputeIfAbsent(SuiteEnd.class, _ -> new SuiteEnd(), SuiteEnd.class);
  }

  /** Remembers what the tests of a broker have tested so far. */
  static void include(Fencepost broker) {
    SuiteEnd end = current;
    if (end != null) {
      end.parts.put(broker, broker.request("GET", "/suite/parts"));
    }
  }

  @Override
  public void close() {
    current = null;
    if (parts.isEmpty()) {
      return;
    }
    try (var judge = new Fencepost("--drop-acks")) {
      parts.values().forEach(part -> judge.request("POST", "/suite/parts", part));
      Map<?, ?> end = Json.object(judge.request("POST", "/suite/end?partial=maybe&language=java"));
      if (!Boolean.TRUE.equals(end.get("ok"))) {
        throw new AssertionError(end.get("text"));
      }
    }
  }
}
