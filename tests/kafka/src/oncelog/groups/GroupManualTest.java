package oncelog.groups;

import static org.junit.jupiter.api.Assertions.assertTrue;

import oncelog.support.Manual;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the commands of docs/reference/broker.md#consumer-groups. */
class GroupManualTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void kafkasToolOverridesASettingOfOneGroup() throws Exception {
    Serve broker = new Serve(box, box.path("data")).start();
    String output = new Manual(box, "reference/broker.md", "BOOTSTRAP=" + broker.address())
        .run("For one group").out();
    assertTrue(output.contains("consumer.session.timeout.ms=60000"), output);
  }
}
