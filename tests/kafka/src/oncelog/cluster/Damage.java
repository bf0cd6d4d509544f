package oncelog.cluster;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/** A way to damage the directory of a stopped replica that has three segments. */
record Damage(String name, Action action) {
  interface Action {
    void apply(Path partition) throws IOException;
  }

  static final List<Damage> ALL = List.of(
      new Damage("missing partition directory", dir -> Utils.delete(dir.toFile())),
      new Damage("missing first segment", dir -> Files.delete(segments(dir).get(0))),
      new Damage("missing middle segment", dir -> Files.delete(segments(dir).get(1))),
      new Damage("missing last segment", dir -> Files.delete(segments(dir).get(2))),
      new Damage("truncated segment", dir -> halve(segments(dir).get(1))),
      new Damage("payload in a sealed segment", dir -> flipInBatch(dir, 1, 500, 1)),
      new Damage("payload in the active segment", dir -> flipInBatch(dir, 2, 500, 1)),
      new Damage("base offset of a batch", dir -> flipInBatch(dir, 1, 7, 2)),
      new Damage("length of a batch", dir -> flipInBatch(dir, 1, 11, 1)),
      new Damage("leader epoch of a batch", dir -> flipInBatch(dir, 1, 12, 64)),
      new Damage("magic byte of a batch", dir -> flipInBatch(dir, 1, 16, 4)),
      new Damage("missing transaction index", dir -> Files.delete(first(dir, "txnindex"))),
      new Damage("entry of a transaction index", dir -> flip(first(dir, "txnindex"), 9, 64)),
      new Damage("entry of an offset index", dir -> flip(first(dir, "index"), 7, 1)),
      new Damage("raised leader epoch file",
          dir -> Files.writeString(dir.resolve("leader-epoch-checkpoint"), "0\n1\n64 0\n")),
      new Damage("raised log start checkpoint", dir -> checkpoint(dir, "log-start", 16)),
      new Damage("raised high watermark checkpoint", dir -> checkpoint(dir, "replication", 90)));

  String topic() {
    return name.replace(' ', '-');
  }

  static List<Path> segments(Path partition) throws IOException {
    try (Stream<Path> files = Files.list(partition)) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
  }

  private static Path first(Path partition, String extension) {
    return partition.resolve("0".repeat(20) + "." + extension);
  }

  private static void halve(Path file) throws IOException {
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) / 2));
  }

  /** Changes the second batch of a segment. */
  private static void flipInBatch(Path partition, int segment, int position, int mask)
      throws IOException {
    Path file = segments(partition).get(segment);
    flip(file, 12 + ByteBuffer.wrap(Files.readAllBytes(file)).getInt(8) + position, mask);
  }

  private static void flip(Path file, int position, int mask) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= (byte) mask;
    Files.write(file, bytes);
  }

  private static void checkpoint(Path partition, String kind, long offset) throws IOException {
    Path file = partition.resolveSibling(kind + "-offset-checkpoint");
    String key = partition.getFileName().toString().replaceFirst("-0$", " 0 ");
    List<String> entries = new ArrayList<>(List.of(key + offset));
    if (Files.exists(file)) {
      Files.readAllLines(file).stream().skip(2).filter(line -> !line.startsWith(key))
          .forEach(entries::add);
    }
    Files.writeString(file, "0\n" + entries.size() + "\n" + String.join("\n", entries) + "\n");
  }
}
