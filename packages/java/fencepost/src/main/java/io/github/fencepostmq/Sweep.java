package io.github.fencepostmq;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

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

  /** The options of java. They are in a file, because a class path would fill the report. */
  private final List<String> javaOptions = new ArrayList<>();

  private final List<String> flags = new ArrayList<>();
  private final Map<String, StringBuilder> values = new LinkedHashMap<>();

  private Sweep(List<String> command) {
    this.command = command;
  }

  /** Returns a sweep of a program with its arguments. An application has none, and a {@link #process} for each of its programs. */
  public static Sweep of(String... command) {
    return new Sweep(List.of(command));
  }

  /** Returns a sweep of a class with a main method. It runs in a process of its own, with the class path and the modules of the test. */
  public static Sweep of(Class<?> main, String... args) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = new ArrayList<>(List.of(java, main.getName()));
    command.addAll(List.of(args));
    Sweep sweep = new Sweep(command);
    sweep.javaOptions.addAll(List.of("-cp", System.getProperty("java.class.path")));
    for (String option : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
      if (option.matches("--(module-path|patch-module|add-modules|add-reads|add-exports|add-opens)=.*")) {
        sweep.javaOptions.add(option);
      }
    }
    if (main.getModule().isNamed()) {
      sweep.javaOptions.add("--add-modules=" + main.getModule().getName());
    }
    return sweep;
  }

  /** Adds a file or a folder with the input of a topic. */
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

  /** Feeds each input only after the program has handled the one before: the files in the order of the calls, then the lists of values. */
  public Sweep inOrder() {
    return flags("--in-order");
  }

  /** Sets the text between the key and the value in each line of the input files. */
  public Sweep keySeparator(String separator) {
    return flags("--key-separator=" + separator);
  }

  /** Sets the .http file whose requests are the input of an application. */
  public Sweep requests(Path file) {
    return flags("--requests=" + file);
  }

  /** Chooses the environment in {@code http-client.env.json}, if that has several. */
  public Sweep requestsEnv(String name) {
    return flags("--requests-env=" + name);
  }

  /** Sets a variable of the requests, such as their host. */
  public Sweep requestsVar(String name, String value) {
    return flags("--requests-var=" + name + "=" + value);
  }

  /** Names a header, parameter or field of requests that is an idempotency key, such as {@code params.request_id}. */
  public Sweep requestsKey(String name) {
    return flags("--requests-key=" + name);
  }

  /** Adds a process of an application, with a command line for a shell. Begin with {@code Sweep.of()}. */
  public Sweep process(String name, String commandLine) {
    return flags("--process=" + name + "=" + commandLine);
  }

  /** After no response or a 5xx, also retries the requests that have no idempotency key. */
  public Sweep retry() {
    return flags("--retry");
  }

  /** Sets a command line that prints one line for each effect outside Kafka. */
  public Sweep effects(String commandLine) {
    return flags("--effects=" + commandLine);
  }

  /** Sets the guarantee: {@code exactly-once}, which is the default, or {@code at-least-once}. */
  public Sweep expect(String guarantee) {
    return flags("--expect=" + guarantee);
  }

  /** Sets the guarantee for one output, such as a topic or a table. */
  public Sweep expect(String output, String guarantee) {
    return flags("--expect=" + output + "=" + guarantee);
  }

  /** Adds a server that gets faults, too. The program finds its URL in the environment variable. */
  public Sweep dependency(String variable, String url) {
    return flags("--dependency=" + variable + "=" + url);
  }

  /** Adds a server whose URL is in a variable of the environment, or of {@link #envFile}. */
  public Sweep dependency(String variable) {
    return flags("--dependency=" + variable);
  }

  /** Says that the keys of a dependency on Redis are outputs. With a placeholder in a URL of Redis or MySQL, it also makes the copy. */
  public Sweep copy(String variable) {
    return flags("--copy=" + variable);
  }

  /** Confines the program to the servers of its run, even with FENCEPOST_CONFINE=false. It needs Linux. */
  public Sweep confine() {
    return flags("--confine");
  }

  /** Lets the program reach any server, and change any file outside its copy of the folder. */
  public Sweep unconfined() {
    return flags("--confine=false");
  }

  /** Lets a confined program also reach HOST:PORT, or the path of a unix socket. */
  public Sweep mayConnect(String address) {
    return flags("--may-connect=" + address);
  }

  /** Lets the program change a real folder or file, which all runs then share. */
  public Sweep mayWrite(Path path) {
    return flags("--may-write=" + path);
  }

  /** Lets the runs change a topic, group or transactional id that the real cluster of {@code --upstream} had before. */
  public Sweep mayChange(String name) {
    return flags("--may-change=" + name);
  }

  /** Lets each run write to data that has no copy: roles, other databases, foreign tables and dblink. */
  public Sweep allowForeignWrites() {
    return flags("--allow-foreign-writes");
  }

  /** Does not tune the JVM or Node, and extracts no Spring Boot jar, so starts are slower. */
  public Sweep plainStarts() {
    return flags("--plain-starts");
  }

  /** Lists each cell in the report. */
  public Sweep verbose() {
    return flags("--verbose");
  }

  /** Adds a cell in which a call to an HTTP dependency gets the response of a file, which rejects it. */
  public Sweep response(String variable, Path file) {
    return flags("--response=" + variable + "=" + file);
  }

  /** Sets an environment variable of the program. The value may have placeholders, such as <code>{brokers}</code>. */
  public Sweep env(String name, String value) {
    return flags("--env=" + name + "=" + value);
  }

  /** Gives the program the variables of a dotenv file that are not set otherwise. */
  public Sweep envFile(Path file) {
    return flags("--env-file=" + file);
  }

  /** Names a status, topic or table by which the program records that it has given up a record or a request. */
  public Sweep givenUp(String name) {
    return flags("--given-up=" + name);
  }

  /** Lets something go wrong: cells, an outcome or a note, or both, as in {@code kill=duplicated}. */
  public Sweep allow(String what) {
    return flags("--allow=" + what);
  }

  /** Makes something fail the sweep, such as {@code blocked}. It is written as for {@link #allow}. */
  public Sweep forbid(String what) {
    return flags("--forbid=" + what);
  }

  /** Compares with the JSON report of an earlier sweep, so that only new bugs fail. */
  public Sweep baseline(Path report) {
    return flags("--baseline=" + report);
  }

  /** Also writes the report to a file: JSON for {@code .json}, JUnit for {@code .xml}, a page for {@code .html}. */
  public Sweep report(Path file) {
    return flags("--report=" + file);
  }

  /** Sets how long a {@code long-outage} lasts at most, and a crashed leader stays down, for a program that ends. */
  public Sweep outage(Duration length) {
    return flags("--outage=" + length.toMillis() + "ms");
  }

  /** Runs each cell several times. */
  public Sweep repeat(int times) {
    return flags("--repeat=" + times);
  }

  /** Gives cells to so many kinds of records, or further kinds of requests. */
  public Sweep maxKinds(int kinds) {
    return flags("--max-kinds=" + kinds);
  }

  /** Runs only the cells that find the most bugs. */
  public Sweep quick() {
    return flags("--quick");
  }

  /** Stops after the runs without faults. The report then has the cells. */
  public Sweep list() {
    return flags("--list");
  }

  /** Adds other flags of the command, such as {@code --only=kill} or {@code --fail-fast}. */
  public Sweep flags(String... flags) {
    this.flags.addAll(List.of(flags));
    return this;
  }

  /**
   * Runs the sweep, and throws an AssertionError with the report if it is FAILED or UNDECIDED. Returns the report. A note is logged
   * as a warning.
   */
  public String run() {
    List<Path> files = new ArrayList<>();
    try {
      List<String> all = new ArrayList<>(List.of(Binary.path(), "sweep", "--exit-on-eof"));
      for (var input : values.entrySet()) {
        Path file = Files.createTempFile("fencepost-input-", ".jsonl");
        files.add(file);
        all.add("--input=" + input.getKey() + "=" + Files.writeString(file, input.getValue()));
      }
      all.addAll(arguments());
      if (!javaOptions.isEmpty()) {
        Path file = Files.createTempFile("fencepost-java-", ".txt");
        files.add(file);
        all.add(all.size() - command.size() + 1, "@" + writeArguments(file, javaOptions));
      }
      return runWithNotes(all);
    } catch (AssertionError e) {
      files.clear(); // the report has commands that need them
      throw e;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      files.forEach(file -> file.toFile().delete());
    }
  }

  /** Returns the flags and the command. */
  List<String> arguments() {
    List<String> all = new ArrayList<>(flags);
    all.add("--");
    all.addAll(command);
    return all;
  }

  /** Writes an argument file, which java reads in the encoding of the system. */
  private static Path writeArguments(Path file, List<String> arguments) throws IOException {
    String text = arguments.stream().map(a -> '"' + a.replace("\\", "\\\\").replace("\"", "\\\"") + "\"\n").collect(Collectors.joining());
    return Files.write(file, text.getBytes(Charset.forName(System.getProperty("native.encoding"))));
  }

  /** Returns the report, and logs the notes. */
  private static String runWithNotes(List<String> words) throws IOException {
    Path result = Files.createTempFile("fencepost-result-", ".json");
    try {
      words.add(words.indexOf("sweep") + 1, "--report=" + result);
      String report = await(new ProcessBuilder(words).start());
      for (Map<?, ?> note : Json.objects(Json.object(Files.readString(result)).get("notes"))) {
        System.getLogger(Sweep.class.getName()).log(System.Logger.Level.WARNING, note.get("text") + " (--forbid " + note.get("name") + ")");
      }
      return report;
    } finally {
      Files.deleteIfExists(result);
    }
  }

  /** Returns the report. Standard input stays open meanwhile, so that the sweep ends with this process. */
  private static String await(Process process) throws IOException {
    CompletableFuture<String> report = read(process.getInputStream());
    CompletableFuture<String> errors = read(process.getErrorStream());
    try {
      int code = process.waitFor();
      if (code == 1 || code == 3) { // FAILED or UNDECIDED
        throw new AssertionError(report.join().isEmpty() ? errors.join() : report.join());
      } else if (code != 0) {
        throw new IllegalArgumentException(errors.join().isBlank() ? "fencepost sweep ended with exit code " + code : Binary.locate(errors.join().strip()));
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
