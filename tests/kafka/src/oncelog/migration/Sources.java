package oncelog.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Builds and fingerprints source directories. */
final class Sources {
  private Sources() {}

  /** Appends a batch to a partition's first segment. */
  static void append(Path partition, MemoryRecords batch) throws Exception {
    byte[] bytes = new byte[batch.sizeInBytes()];
    batch.buffer().get(bytes);
    Files.write(Files.createDirectories(partition).resolve("0".repeat(20) + ".log"), bytes,
        StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  static SimpleRecord[] records(String... values) {
    return Arrays.stream(values)
        .map(value -> new SimpleRecord(System.currentTimeMillis(), value.getBytes(UTF_8)))
        .toArray(SimpleRecord[]::new);
  }

  /** The modification time and content hash of everything in a directory. */
  static Map<Path, String> snapshot(Path directory) throws Exception {
    Map<Path, String> files = new TreeMap<>();
    try (var paths = Files.walk(directory)) {
      for (Path path : paths.toList()) {
        int hash = Files.isRegularFile(path) ? Arrays.hashCode(Files.readAllBytes(path)) : 0;
        files.put(path, Files.getLastModifiedTime(path) + " " + hash);
      }
    }
    return files;
  }
}
