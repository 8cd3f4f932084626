package io.github.fencepostmq;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;

/** Reads the facts of a report, so that no test depends on its wording. */
final class Reports {
  private Reports() {}

  /** Wants all these words in a text, in any order. */
  static void assertMentions(String text, String... words) {
    for (String word : words) {
      assertTrue(text.contains(word), "want " + word + " in: " + text);
    }
  }

  /** Returns the final verdict of a broker. */
  static Map<?, ?> verdict(Fencepost kafka) {
    return Json.object(kafka.request("GET", "/verdict?final=true&language=java"));
  }

  /** Returns the first object of a list in a JSON object. */
  static Map<?, ?> first(Map<?, ?> object, String list) {
    return (Map<?, ?>) ((List<?>) object.get(list)).get(0);
  }
}
