package oncelog.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicInteger;
import oncelog.support.WarmUp;
import org.junit.jupiter.api.Test;

class WarmUpTest {
  private final AtomicInteger runs = new AtomicInteger();

  @Test
  void lastsUntilTheRateHasStoppedRising() throws Exception {
    assertTrue(WarmUp.untilSteady("plateau", () -> 1e4 * Math.min(runs.incrementAndGet(), 20)));

    assertEquals(37, runs.get());
  }

  @Test
  void continuesAtASteadyRateUntilEnoughOperationsHaveRun() throws Exception {
    assertTrue(WarmUp.untilSteady("slow", () -> {
      runs.incrementAndGet();
      return 500.0;
    }));

    assertEquals(60, runs.get());
  }

  @Test
  void isNotSteadyIfTheRunsEndBeforeEnoughOperations() throws Exception {
    assertFalse(WarmUp.untilSteady("very slow", () -> {
      runs.incrementAndGet();
      return 100.0;
    }));

    assertEquals(90, runs.get());
  }

  @Test
  void endsAndReportsIfTheRateKeepsRising() throws Exception {
    assertFalse(WarmUp.untilSteady("slope", () -> (double) runs.incrementAndGet()));

    assertEquals(90, runs.get());
  }
}
