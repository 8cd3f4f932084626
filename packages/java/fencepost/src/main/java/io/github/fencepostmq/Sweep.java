package io.github.fencepostmq;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Runs a program once for each kind of fault, as the command {@code fencepost sweep} does.
 *
 * <pre>{@code
 * Sweep.of(Billing.class, "{dir}/ledger")
 *     .input("orders", Path.of("orders.jsonl"))
 *     .effects("cat {dir}/ledger")
 *     .run();
 * }</pre>
 */
public final class Sweep {
  private final List<String> command;
  private final List<String> flags = new ArrayList<>();
  private final Map<String, StringBuilder> values = new LinkedHashMap<>();

  private Sweep(List<String> command) {
    this.command = command;
  }

  /** Returns a sweep of a program with its arguments. */
  public static Sweep of(String... command) {
    return new Sweep(List.of(command));
  }

  /** Returns a sweep of a class with a main method. It runs in a process of its own, with the class path of the test. */
  public static Sweep of(Class<?> main, String... args) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = new ArrayList<>(List.of(java, "-cp", System.getProperty("java.class.path"), main.getName()));
    command.addAll(List.of(args));
    return new Sweep(command);
  }

  /** Adds a file with the input of a topic. */
  public Sweep input(String topic, Path file) {
    return flags("--input=" + topic + "=" + file);
  }

  /** Adds values to the input of a topic, see {@link Fencepost#write(String, Object)}. */
  public Sweep input(String topic, List<?> values) {
    StringBuilder lines = this.values.computeIfAbsent(topic, name -> new StringBuilder());
    for (Object value : values) {
      // With all these fields a line is a whole record, whose value may have any bytes.
      lines.append("{\"partition\":-1,\"offset\":0,\"time\":null,\"value\":").append(Json.encode(value)).append("}\n");
    }
    return this;
  }

  /** Sets a command line that prints one line for each effect outside Kafka. */
  public Sweep effects(String commandLine) {
    return flags("--effects=" + commandLine);
  }

  /** Sets the guarantee: {@code exactly-once}, which is the default, or {@code at-least-once}. */
  public Sweep expect(String guarantee) {
    return flags("--expect=" + guarantee);
  }

  /** Adds other flags of the command, such as {@code --only=kill} or {@code --identity=key}. */
  public Sweep flags(String... flags) {
    this.flags.addAll(List.of(flags));
    return this;
  }

  /** Runs the sweep, and throws an AssertionError with the report if a fault breaks the program. Returns the report. */
  public String run() {
    List<Path> files = new ArrayList<>();
    try {
      List<String> all = new ArrayList<>(List.of(Binary.path(), "sweep", "--exit-on-eof"));
      for (var input : values.entrySet()) {
        Path file = Files.createTempFile("fencepost-input-", ".jsonl");
        files.add(file);
        all.add("--input=" + input.getKey() + "=" + Files.writeString(file, input.getValue()));
      }
      all.addAll(flags);
      all.add("--");
      all.addAll(command);
      return await(new ProcessBuilder(all).start());
    } catch (AssertionError e) {
      files.clear(); // the report has commands that need them
      throw e;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      files.forEach(file -> file.toFile().delete());
    }
  }

  /** Returns the report. Standard input stays open meanwhile, so that the sweep ends with this process. */
  private static String await(Process process) throws IOException {
    CompletableFuture<String> report = read(process.getInputStream());
    CompletableFuture<String> errors = read(process.getErrorStream());
    try {
      int code = process.waitFor();
      if (code == 1) {
        throw new AssertionError(report.join().isEmpty() ? errors.join() : report.join());
      } else if (code != 0) {
        throw new IllegalArgumentException(errors.join().isBlank() ? "fencepost sweep ended with exit code " + code : errors.join().strip());
      }
      return report.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the sweep was interrupted", e);
    } finally {
      process.getOutputStream().close();
    }
  }

  private static CompletableFuture<String> read(InputStream stream) {
    return CompletableFuture.supplyAsync(() -> {
      try (stream) {
        return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }, task -> new Thread(task).start());
  }
}
