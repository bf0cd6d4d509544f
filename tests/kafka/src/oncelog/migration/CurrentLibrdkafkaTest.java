package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import oncelog.support.Serve;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The same faults with librdkafka's current release, and behaviour that only it has. */
@Tag("long")
class CurrentLibrdkafkaTest extends MigrationFaultsTest {
  @Override
  Migrator migrator() throws Exception {
    return Migrator.withCurrentLibrary(box);
  }

  @Test
  void theComparisonDoesNotPauseForASecondWhenItsQueueIsFull() throws Exception {
    var records = new SimpleRecord[10_000];
    Arrays.fill(records, new SimpleRecord(1000, new byte[1]));
    for (long batch = 0; batch < 100; batch++) {
      Sources.append(box.path("tiny/t-0"),
          MemoryRecords.withRecords(batch * records.length, Compression.NONE, 0, records));
    }
    Serve target = new Serve(box, box.path("direct")).start();

    String log = migrator().run("tiny", "--to", target.address(), "-X", "debug=fetch").ok().err();

    assertTrue(log.contains("Fetch topic t"), "no debug log");
    assertFalse(log.contains("backoff for 1000ms"));
  }
}
