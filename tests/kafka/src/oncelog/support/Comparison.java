package oncelog.support;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.FileWriter;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Interleaved runs of a benchmark on several brokers. */
public final class Comparison {
  /** One run on one side, which returns its figure. */
  public interface Run<T> {
    double take(T side) throws Exception;
  }

  private static final List<String> ENGINES =
      List.of("oncelog", "Kafka", "Kafka, flush.messages=1");

  private Comparison() {}

  /** Returns the figures by side and round. Each round starts with the next side. */
  public static <T> double[][] measure(List<T> sides, int rounds, Run<T> run) throws Exception {
    double[][] figures = new double[sides.size()][rounds];
    for (int round = 0; round < rounds; round++) {
      for (int turn = 0; turn < sides.size(); turn++) {
        int index = (round + turn) % sides.size();
        figures[index][round] = run.take(sides.get(index));
      }
    }
    return figures;
  }

  /** Measures the sides, and returns their row. */
  public static <T> String row(String name, List<T> sides, int rounds, Run<T> run)
      throws Exception {
    return row(name, measure(sides, rounds, run));
  }

  /** Returns a row of whole numbers. */
  public static String row(String name, double[][] figures) {
    return row(name, "%,.0f", figures);
  }

  /**
   * Returns a Markdown row with each side's median and range. Every side but the first is followed
   * by the ratio of the first one's median to its own, and by whether their ranges overlap.
   */
  public static String row(String name, String format, double[][] figures) {
    var row = new StringBuilder("| " + name + " |");
    var first = Arrays.stream(figures[0]).summaryStatistics();
    for (int index = 0; index < figures.length; index++) {
      var own = Arrays.stream(figures[index]).summaryStatistics();
      row.append(" %1$s (%1$s-%1$s) |".formatted(format)
          .formatted(median(figures[index]), own.getMin(), own.getMax()));
      if (index > 0) {
        boolean overlap = own.getMin() <= first.getMax() && first.getMin() <= own.getMax();
        row.append(" %.2f%s |".formatted(ratio(figures, index), overlap ? ", ranges overlap" : ""));
      }
    }
    return row.toString();
  }

  /** Returns the ratio of the first side's median to that of {@code side}. */
  public static double ratio(double[][] figures, int side) {
    return median(figures[0]) / median(figures[side]);
  }

  /**
   * Appends a JSON line for each round to the file {@code ONCELOG_SAVE}, if that is set. The sides
   * are oncelog, default Kafka and optionally Kafka with flush.messages=1, in that order.
   */
  public static void save(Map<String, Object> workload, String key, double[][] figures)
      throws IOException {
    String path = System.getenv("ONCELOG_SAVE");
    if (path == null) {
      return;
    }
    var json = new ObjectMapper();
    try (var file = new FileWriter(path, true)) {
      for (int round = 0; round < figures[0].length; round++) {
        var line = json.createObjectNode();
        new TreeMap<>(workload).forEach(line::putPOJO);
        var engines = line.put("rounds", 1).putArray("engines");
        for (int side = 0; side < figures.length; side++) {
          engines.addObject().put("name", ENGINES.get(side)).put(key, figures[side][round]);
        }
        file.write(json.writeValueAsString(line) + "\n");
      }
    }
  }

  private static double median(double[] runs) {
    double[] sorted = Arrays.stream(runs).sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }
}
