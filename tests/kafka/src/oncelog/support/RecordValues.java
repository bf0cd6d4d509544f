package oncelog.support;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The values that {@code oncelog bench values} prints, in a cycle. Thread-safe. */
public final class RecordValues {
  private final List<String> texts;
  private final List<byte[]> values;
  private final AtomicLong taken = new AtomicLong();

  /** Runs the program, so call it before a measurement. */
  public RecordValues(int valueBytes) {
    var command = new ProcessBuilder(Env.program().toString(), "bench", "values",
        "--record-bytes", Integer.toString(valueBytes)).redirectError(Redirect.INHERIT);
    try {
      Process process = command.start();
      try (var output = process.inputReader(StandardCharsets.US_ASCII)) {
        texts = output.lines().toList();
      }
      if (process.onExit().join().exitValue() != 0) {
        throw new IOException(command.command() + " exited with " + process.exitValue());
      }
    } catch (IOException cause) {
      throw new UncheckedIOException(cause);
    }
    values = texts.stream().map(text -> text.getBytes(StandardCharsets.US_ASCII)).toList();
  }

  /** The caller must not change the result. */
  public byte[] next() {
    return values.get(nextIndex());
  }

  public String nextText() {
    return texts.get(nextIndex());
  }

  public SimpleRecord[] nextRecords(int count) {
    long now = System.currentTimeMillis();
    return Stream.generate(() -> new SimpleRecord(now, next())).limit(count)
        .toArray(SimpleRecord[]::new);
  }

  private int nextIndex() {
    return (int) (taken.getAndIncrement() % values.size());
  }
}
