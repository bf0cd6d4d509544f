package oncelog.support;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** Repeats a benchmark's run until the JIT compiler no longer improves its rate. */
public final class WarmUp {
  private static final int RUNS_MIN = 15;
  private static final int RUNS_MAX = 90;
  private static final double GAIN_MAX = 1.03;
  // The JIT compiler optimizes a method only after thousands of calls. A slow workload takes so
  // long to make them that its rate can seem steady before. Each run lasts 1 to 2 s.
  private static final double RATE_SUM_MIN = 30_000;

  private WarmUp() {}

  /**
   * {@code run} returns a rate. Returns whether it has become steady, which may never happen on a
   * noisy machine, and reports that on standard error.
   */
  public static boolean untilSteady(String name, Callable<Double> run) throws Exception {
    return repeat((int) Env.number("ONCELOG_WARM_UP_RUNS", RUNS_MAX), RATE_SUM_MIN, name, run);
  }

  /** The same for a rate in other units than operations, with at most {@code runsMax} runs. */
  public static boolean within(int runsMax, String name, Callable<Double> run) throws Exception {
    return repeat(runsMax, 0, name, run);
  }

  private static boolean repeat(int runsMax, double sumMin, String name, Callable<Double> run)
      throws Exception {
    List<Double> rates = new ArrayList<>();
    for (double sum = 0; sum < sumMin || !isSteady(rates); sum += rates.getLast()) {
      if (rates.size() >= runsMax) {
        System.err.printf("%s: not steady after %d runs: %s%n", name, runsMax,
            rates.stream().map(Math::round).toList());
        return false;
      }
      rates.add(run.call());
    }
    System.err.printf("%s: warm after %d runs, from %,.0f/s to %,.0f/s%n", name, rates.size(),
        rates.getFirst(), rates.getLast());
    return true;
  }

  /** Compares the medians of the last third of the runs and of the third before it. */
  public static boolean isSteady(List<Double> rates) {
    int end = rates.size();
    int third = end / 3;
    return end >= RUNS_MIN && median(rates.subList(end - third, end))
        <= GAIN_MAX * median(rates.subList(end - 2 * third, end - third));
  }

  private static double median(List<Double> rates) {
    return rates.stream().sorted().toList().get(rates.size() / 2);
  }
}
