package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.util.List;
import oncelog.support.Manual;
import org.junit.jupiter.api.Test;

/** The manual's procedure with {@code migrate --to}. */
class MoveByNetworkTest extends MoveScenarios {
  @Override
  void move(Manual manual) throws Exception {
    manual.run("Migrate over the network");
  }

  @Test
  void theOffsetMapSkipsDeletedAndAbortedRecordsAndMarkers() throws Exception {
    assertEquals(List.of("source_offset,target_offset,records", "1,0,1", "4,1,1", "6,2,1", "7,3,0"),
        Files.readAllLines(BOX.path("offset-map/orders-0.csv")));
  }
}
