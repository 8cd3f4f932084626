package io.github.fencepostmq;

import java.io.UncheckedIOException;
import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Logs the warnings of a broker. JUnit closes it after the last class, because several classes may share the broker. */
@SuppressWarnings("deprecation") // JUnit before 5.13 closes only a CloseableResource
final class Warnings implements AutoCloseable, ExtensionContext.Store.CloseableResource {
  private final Fencepost broker;

  private Warnings(Fencepost broker) {
    this.broker = broker;
  }

  static void logAfterAllTests(Fencepost broker, ExtensionContext context) {
    context.getRoot().getStore(ExtensionContext.Namespace.create(Warnings.class)).getOrComputeIfAbsent(broker, Warnings::new);
  }

  /** Logs a JSON array of warnings, which may be null. */
  static void log(Object warnings) {
    if (warnings instanceof List<?> list) {
      list.forEach(text -> System.getLogger(Fencepost.class.getName()).log(System.Logger.Level.WARNING, text));
    }
  }

  @Override
  public void close() {
    try {
      log(Json.parse(broker.request("GET", "/warnings")));
    } catch (UncheckedIOException | IllegalArgumentException e) {
      // A test has closed the broker, which has then logged the warnings itself.
    }
  }
}
