package oncelog.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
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

/** Runs the commands of docs/guides/security.md. */
class SecurityManualTest {
  private static final String CONNECT = "5. Connect";
  private static final String EXPIRY = "oncelog_certificate_expiry_timestamp_seconds";
  private static final String FAILURES = "oncelog_authentication_failures_total";

  @RegisterExtension final Sandbox box = new Sandbox();

  private int port;
  private Manual manual;

  @BeforeEach
  void createCertificates() throws Exception {
    port = box.port();
    manual = new Manual(box, "guides/security.md", "HOST=localhost", "PORT=" + port,
        "ADMIN_PASSWORD=hunter2admin", "ALICE_PASSWORD=hunter2alice", "CONTROLLER=" + address(),
        "CLUSTER_ID=" + Kafka.CLUSTER_ID);
    manual.addScript("kafka-acls.sh", Jvm.command(), "org.apache.kafka.tools.AclCommand");
    manual.addScript("kafka-configs.sh", Jvm.command(), "org.apache.kafka.tools.ConfigCommand");
    manual.run("1. Create an authority");
    manual.run("2. Issue a certificate");
  }

  @Test
  void singleNodeAdmitsOnlyWhatItsAclsAllow() throws Exception {
    int statusPort = box.port();
    Child broker = manual.shell(Manual.block("guides/security.md", "3. Start the broker").strip()
        + " --status-port " + statusPort);
    broker.awaitOutput("event=serving");
    assertFalse(broker.err().contains("level=warn"), broker.err());
    manual.run("4. Add a user and ACLs");
    long expiry = metric(statusPort, EXPIRY);
    assertEquals(365, (expiry - Instant.now().getEpochSecond()) / 86_400.0, 1);
    manual.shell(Manual.block("guides/security.md", "2. Issue a certificate").replace("365", "400"))
        .await().ok();
    broker.awaitOutput("event=tls_reloaded");
    assertTrue(metric(statusPort, EXPIRY) > expiry);

    assertEquals("1\n2\n3\n", manual.run(CONNECT).out());
    Outcome other = manual.shell(
        Manual.block("guides/security.md", CONNECT).replace("-t orders", "-t other")).await();
    assertTrue(other.err().contains("Topic authorization failed"), other.err());
    assertTrue(broker.err().contains("event=access_denied"), broker.err());
    assertTrue(metric(statusPort, "oncelog_authorization_denials_total") > 0);
    assertEquals(0, metric(statusPort, FAILURES));
    Child wrong = manual.start(CONNECT, "ALICE_PASSWORD=hunter2wrong");
    broker.awaitOutput("event=authentication_failed");
    wrong.kill();
    assertTrue(metric(statusPort, FAILURES) > 0);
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
    String alice = Manual.block("guides/security.md", CONNECT).replaceAll("(?s)seq 3.*", "");
    Wait.until("the topic", () -> manual.shell(alice + "kcat \"${alice[@]}\" -L -t orders")
        .await().out().matches("(?s).*isrs: .,.,..*"));

    assertEquals("1\n2\n3\n", manual.run(CONNECT).out());
  }

  private static long metric(int port, String name) throws Exception {
    try (var page = URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openStream()) {
      String line = new String(page.readAllBytes(), StandardCharsets.UTF_8).lines()
          .filter(one -> one.startsWith(name)).findFirst().orElseThrow();
      return Long.parseLong(line.substring(line.lastIndexOf(' ') + 1));
    }
  }

  private String address() throws Exception {
    return "localhost:" + box.port();
  }
}
