package io.github.fencepostmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compaction on command. */
@Scenario(expect = "nothing")
class CompactTest {
  @RegisterExtension static Fencepost kafka = new Fencepost();

  @Test
  void compact() {
    kafka.reset("topics: [{name: prices, configs: {cleanup.policy: compact}}]");
    kafka.write("prices", "tea", "3");
    kafka.write("prices", "tea", "5");
    kafka.compact("prices");
    assertEquals(List.of("5"), kafka.records("prices").stream().map(StoredRecord::value).toList());
  }
}
