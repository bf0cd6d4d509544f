package oncelog.support;

import java.util.Arrays;
import java.util.List;

/** Interleaved runs of a benchmark on several brokers. */
public final class Comparison {
  /** One run on one side, which returns its figure. */
  public interface Run<T> {
    double take(T side) throws Exception;
  }

  private Comparison() {}

  /**
   * Returns a Markdown row with each side's median and range. Every side but the first is followed
   * by the ratio of the first one's median to its own.
   */
  public static <T> String row(String name, List<T> sides, int rounds, Run<T> run)
      throws Exception {
    double[][] figures = new double[sides.size()][rounds];
    for (int round = 0; round < rounds; round++) {
      for (int turn = 0; turn < sides.size(); turn++) {
        int index = (round + turn) % sides.size();
        figures[index][round] = run.take(sides.get(index));
      }
    }
    var row = new StringBuilder("| " + name + " |");
    for (int index = 0; index < figures.length; index++) {
      double[] runs = figures[index];
      Arrays.sort(runs);
      row.append(" %,.0f (%,.0f-%,.0f) |".formatted(median(runs), runs[0], runs[rounds - 1]));
      if (index > 0) {
        row.append(" %.2f |".formatted(median(figures[0]) / median(runs)));
      }
    }
    return row.toString();
  }

  private static double median(double[] sorted) {
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }
}
