package oncelog.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import oncelog.support.Child;
import oncelog.support.Jvm;
import oncelog.support.Kafka;
import oncelog.support.Manual;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the commands of docs/security.md. */
class SecurityManualTest {
  private static final String CONNECT = "5. Connect";

  @RegisterExtension final Sandbox box = new Sandbox();

  private int port;
  private Manual manual;

  @BeforeEach
  void createCertificates() throws Exception {
    port = box.port();
    manual = new Manual(box, "security.md", "HOST=localhost", "PORT=" + port,
        "ADMIN_PASSWORD=hunter2admin", "ALICE_PASSWORD=hunter2alice", "CONTROLLER=" + address(),
        "CLUSTER_ID=" + Kafka.CLUSTER_ID);
    manual.addScript("kafka-acls.sh", Jvm.command(), "org.apache.kafka.tools.AclCommand");
    manual.addScript("kafka-configs.sh", Jvm.command(), "kafka.admin.ConfigCommand");
    manual.run("1. Create an authority");
    manual.run("2. Issue a certificate");
  }

  @Test
  void singleNodeAdmitsOnlyWhatItsAclsAllow() throws Exception {
    Child broker = manual.start("3. Start the broker");
    broker.awaitOutput("event=serving");
    assertFalse(broker.err().contains("level=warn"), broker.err());
    manual.run("4. Add a user and ACLs");
    manual.run("2. Issue a certificate");
    broker.awaitOutput("event=tls_reloaded");

    assertEquals("1\n2\n3\n", manual.run(CONNECT).out());
    Outcome other = manual.shell(
        Manual.block("security.md", CONNECT).replace("-t orders", "-t other")).await();
    assertTrue(other.err().contains("Topic authorization failed"), other.err());
    assertTrue(broker.err().contains("event=access_denied"), broker.err());
    assertFalse(broker.err().contains("hunter2"), broker.err());
  }

  @Test
  @Tag("long")
  void clusterReplicatesOverTls() throws Exception {
    manual.run("Write the common settings");
    manual.start("Start a controller", "DATA=" + box.path("controller"));
    List<Child> brokers = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      brokers.add(manual.start("Start the brokers", "ID=" + id, "DATA=" + box.path("broker-" + id),
          "ADDRESS=" + (id == 1 ? "localhost:" + port : address()), "INTERNAL=" + address()));
    }
    for (Child broker : brokers) {
      broker.awaitOutput("event=serving");
    }
    manual.run("4. Add a user and ACLs", "MECHANISM=SCRAM-SHA-512",
        "MODULE=scram.ScramLoginModule");
    String alice = Manual.block("security.md", CONNECT).replaceAll("(?s)seq 3.*", "");
    Wait.until("the topic", () -> manual.shell(alice + "kcat \"${alice[@]}\" -L -t orders")
        .await().out().matches("(?s).*isrs: .,.,..*"));

    assertEquals("1\n2\n3\n", manual.run(CONNECT).out());
  }

  private String address() throws Exception {
    return "localhost:" + box.port();
  }
}
