package oncelog.support;

import java.time.Duration;
import java.util.concurrent.Callable;

/** Polling for a state of another process. */
public final class Wait {
  /** The time after which an operation counts as hung, even on an overloaded machine. */
  public static final Duration LIMIT = Duration.ofSeconds(Env.number("ONCELOG_WAIT_S", 180));

  private Wait() {}

  /** Returns once the condition holds, and fails after {@link #LIMIT}. */
  public static void until(String description, Callable<Boolean> condition) throws Exception {
    if (!within(LIMIT, condition)) {
      throw new AssertionError("timed out after " + LIMIT.toSeconds() + " s: " + description);
    }
  }

  /** Returns whether the condition became true in time. */
  public static boolean within(Duration limit, Callable<Boolean> condition) throws Exception {
    long start = System.nanoTime();
    for (long pauseMs = 10; !condition.call(); pauseMs = Math.min(2 * pauseMs, 200)) {
      if (System.nanoTime() - start > limit.toNanos()) {
        return false;
      }
      Thread.sleep(pauseMs);
    }
    return true;
  }
}
