package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import oncelog.support.Manual;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

/** The manual's procedure with {@code migrate --to-files}. */
class MoveByFilesTest extends MoveScenarios {
  @Override
  void move(Manual manual) throws Exception {
    manual.run("1. Prepare the copy");
    manual.run("2. Create the topics with one replica");
    receiver.stop();
    Path marker = receiver.directory().resolve(".kafka_cleanshutdown");
    String brokerEpoch = Files.readString(marker);
    manual.run("3. Place the files");
    assertEquals(brokerEpoch, Files.readString(marker));
    receiver.start();
    manual.run("4. Add replicas");
    manual.run("5. Set group offsets");
  }

  @Test
  void offsetsAreUnchanged() throws Exception {
    assertEquals(List.of(1L, 4L, 6L),
        controller.clients().read(ORDERS).stream().map(ConsumerRecord::offset).toList());
  }
}
