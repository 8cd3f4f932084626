package io.github.fencepostmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BinaryTest {
  /** Returns the binary for a home, after it has run. */
  private static Path unpack(String home) throws Exception {
    String before = System.setProperty("user.home", home);
    try {
      String binary = Binary.path();
      assertEquals(0, new ProcessBuilder(binary, "version").start().waitFor());
      return Path.of(binary);
    } finally {
      System.setProperty("user.home", before);
    }
  }

  @Test
  void cache(@TempDir Path home) throws Exception {
    assertTrue(unpack(home.toString()).startsWith(home.resolve(".cache/fencepost")));
  }

  /** The home is a file, because root may write to any directory. */
  @Test
  void homeIsNotWritable(@TempDir Path folder) throws Exception {
    assertFalse(unpack(Files.createFile(folder.resolve("home")).toString()).startsWith(folder));
  }

  @Test
  void userHasNoHome() throws Exception {
    assertTrue(unpack("?").isAbsolute());
    assertFalse(Files.exists(Path.of("?")));
  }
}
