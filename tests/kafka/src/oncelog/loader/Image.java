package oncelog.loader;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** A partition directory, the files of its data directory, and the settings to load it with. */
record Image(
    long indexIntervalBytes,
    long segmentIndexBytes,
    long nowMs,
    long producerExpirationMs,
    String partitionDirectory,
    Map<String, byte[]> rootFiles,
    Map<String, byte[]> files) {

  static void write(Map<String, byte[]> contents, Path directory) throws IOException {
    Files.createDirectories(directory);
    for (Map.Entry<String, byte[]> file : contents.entrySet()) {
      Files.write(directory.resolve(file.getKey()), file.getValue());
    }
  }
}
