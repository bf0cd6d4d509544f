package oncelog.support;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Owns a test's temporary directory, ports, processes and clients.
 *
 * <p>Declare it with {@code @RegisterExtension}. An instance field lasts for one test, and a static
 * field for the class. After a failure the directory is kept, with all process output in logs/.
 */
public final class Sandbox
    implements BeforeAllCallback, AfterEachCallback, AfterAllCallback, AutoCloseable {
  // Below Linux's ephemeral range, so that no client takes the port of a stopped broker.
  private static final int FIRST_PORT = 20_000;
  private static final int LAST_PORT = 32_000;

  private final Deque<AutoCloseable> resources = new ConcurrentLinkedDeque<>();
  private final AtomicInteger processCount = new AtomicInteger();
  private Path directory;
  private boolean classScoped;
  private boolean keep = System.getenv("ONCELOG_KEEP") != null;

  /** A path in the temporary directory, which is the working directory of all processes. */
  public synchronized Path path(String name) throws IOException {
    if (directory == null) {
      directory = Files.createTempDirectory("oncelog-kafka-");
      Files.createDirectory(directory.resolve("logs"));
    }
    return directory.resolve(name);
  }

  /** Closes {@code resource} at the end, before those that were registered earlier. */
  public <T extends AutoCloseable> T own(T resource) {
    resources.push(resource);
    return resource;
  }

  /** Keeps the directory at the end, as after a failed test. */
  public void keep() {
    keep = true;
  }

  /** A free TCP port. Holding the UDP port of that number reserves it against other sandboxes. */
  public int port() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    for (int attempt = 1; ; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(FIRST_PORT, LAST_PORT);
      try {
        own(new DatagramSocket(port, loopback));
        new ServerSocket(port, 1, loopback).close();
        return port;
      } catch (BindException inUse) {
        if (attempt == 100) {
          throw inUse;
        }
      }
    }
  }

  /** Starts a process. Arrays and collections among the arguments are flattened. */
  public Child spawn(Object... command) throws Exception {
    List<String> words = new ArrayList<>();
    flatten(command, words);
    String name = "logs/%03d-%s".formatted(
        processCount.incrementAndGet(), Path.of(words.get(0)).getFileName());
    return own(new Child(words, path(""), path(name)));
  }

  /** Runs a process with empty input to its end. */
  public Outcome run(Object... command) throws Exception {
    return spawn(command).input("").await();
  }

  /** Runs the oncelog program to its end. */
  public Outcome oncelog(Object... arguments) throws Exception {
    return run(Env.program(), arguments);
  }

  /** Starts a JVM with a main class of the tests or of Kafka's tools. */
  public Child java(String mainClass, Object... arguments) throws Exception {
    return spawn(Jvm.command(), mainClass, arguments);
  }

  /** Kills brokers and deletes their data concurrently: each file can take milliseconds. */
  public static void discard(List<? extends Broker> brokers) throws Exception {
    List<Callable<Void>> removals = new ArrayList<>();
    for (Broker broker : brokers) {
      broker.kill();
      try (var entries = Files.list(broker.directory())) {
        entries.forEach(entry -> removals.add(() -> {
          Utils.delete(entry.toFile());
          return null;
        }));
      }
    }
    ExecutorService threads = Executors.newFixedThreadPool(32);
    threads.invokeAll(removals); // The sandbox removes what is left, and reports errors.
    threads.shutdown();
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    classScoped = true;
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    keep |= context.getExecutionException().isPresent();
    if (!classScoped) {
      close();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    keep |= context.getExecutionException().isPresent();
    close();
  }

  @Override
  public void close() throws IOException {
    while (!resources.isEmpty()) {
      Utils.closeQuietly(resources.pop(), "a test resource");
    }
    if (directory != null && keep) {
      System.err.println("data and logs are kept in " + directory);
    } else if (directory != null) {
      Utils.delete(directory.toFile());
    }
    directory = null;
  }

  private static void flatten(Object argument, List<String> words) {
    if (argument instanceof Object[] array) {
      flatten(List.of(array), words);
    } else if (argument instanceof Collection<?> collection) {
      collection.forEach(element -> flatten(element, words));
    } else {
      words.add(argument.toString());
    }
  }
}
