package oncelog.support;

import java.nio.file.Files;
import java.nio.file.Path;

/** Paths and settings that {@code ./test kafka} passes to the tests. */
public final class Env {
  private Env() {}

  /** The oncelog program, from {@code ONCELOG}. */
  public static Path program() {
    String path = System.getenv("ONCELOG");
    if (path == null || !Files.isExecutable(Path.of(path))) {
      throw new IllegalStateException("ONCELOG must name the oncelog program, but is " + path);
    }
    return Path.of(path);
  }

  /** The root of the repository. */
  public static Path source() {
    return Path.of(System.getProperty("oncelog.source")).normalize();
  }

  /** The value of an environment variable, or {@code fallback} if it is not set. */
  public static long number(String name, long fallback) {
    String value = System.getenv(name);
    return value == null ? fallback : Long.parseLong(value);
  }

  /** Returns and prints {@code ONCELOG_SEED}, or {@code fallback} if it is not set. */
  public static long seed(long fallback) {
    long seed = number("ONCELOG_SEED", fallback);
    System.out.println("ONCELOG_SEED=" + seed);
    return seed;
  }

  /** The build directory, for files that outlast a test. */
  public static Path cache() {
    return Path.of(System.getProperty("oncelog.cache")).normalize();
  }
}
