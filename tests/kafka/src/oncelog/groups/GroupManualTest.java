package oncelog.groups;

import static org.junit.jupiter.api.Assertions.assertTrue;

import oncelog.support.Manual;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the commands of docs/guides/consumer-groups.md. */
class GroupManualTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void kafkasToolOverridesASettingOfOneGroup() throws Exception {
    Serve broker = new Serve(box, box.path("data")).start();
    String output = new Manual(box, "guides/consumer-groups.md", "BOOTSTRAP=" + broker.address())
        .run("For one group").out();
    assertTrue(output.contains("consumer.session.timeout.ms=60000"), output);
  }
}
