package oncelog.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import oncelog.support.Certificate;
import oncelog.support.Certificate.Format;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Login;
import oncelog.support.RawClient;
import oncelog.support.Sandbox;
import oncelog.support.SecuredNode;
import oncelog.support.Wait;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An operator changes the users, ACLs and certificate of a running single node. */
class ManagementTest {
  private static final Login USER = new Login(Login.SCRAM_512, "frank");

  @RegisterExtension final Sandbox box = new Sandbox();
  private SecuredNode node;

  @Test
  void usersAndAclsFromKafkasToolsSurviveAKill() throws Exception {
    addUserAndAclsAndRestart();
  }

  @Test
  @Tag("long")
  void kafkasToolsListAndRemoveUsersAndAcls() throws Exception {
    addUserAndAclsAndRestart();
    assertEquals("SCRAM credential configs for user-principal 'frank' are "
        + "SCRAM-SHA-512=iterations=8192", configs("--describe").await().ok().out().strip());
    String listed = acls("--list").await().ok().out();
    assertTrue(listed.contains("name=orders, patternType=PREFIXED")
        && listed.contains("principal=User:frank, host=*, operation=READ"), listed);

    acls("--remove", "--force", "--allow-principal", "User:frank", "--operation", "Read")
        .await().ok();
    restart();
    assertThrows(TopicAuthorizationException.class, () -> node.clients(USER).values("orders-1"));
    configs("--alter", "--delete-config", USER.mechanism()).await().ok();
    restart();
    assertFalse(node.accepts(USER));
  }

  @Test
  void aPemKeyStoreIsReloaded() throws Exception {
    rotate(Format.PEM);
  }

  @Test
  @Tag("long")
  void aPkcs12KeyStoreIsReloaded() throws Exception {
    rotate(Format.PKCS12);
  }

  private void rotate(Format format) throws Exception {
    assumeFalse(SecuredNode.CONTROL, "Kafka reloads only on an AlterConfigs request");
    node = new SecuredNode(box, format).start();
    node.clients().createTopic("orders", 1);
    RawClient open = box.own(new RawClient(node));
    var topicId = open.topicId("orders");
    Certificate next = node.authority().issue("/CN=renewed");
    assertNotEquals(next.parse(), presented());

    Files.write(node.certificate().keystore(format), Files.readAllBytes(next.keystore(format)));

    Wait.until("the new certificate", () -> next.parse().equals(presented()));
    assertEquals(topicId, open.topicId("orders"));
    node.clients(Login.ADMIN).produce("orders", "a");
    assertEquals(List.of("a"), node.clients().values("orders"));
  }

  private X509Certificate presented() throws Exception {
    try (RawClient client = new RawClient(node)) {
      return (X509Certificate) client.tlsSession().getPeerCertificates()[0];
    }
  }

  private void addUserAndAclsAndRestart() throws Exception {
    node = new SecuredNode(box, Format.PEM).start();
    Child user = configs("--alter", "--add-config",
        USER.mechanism() + "=[iterations=8192,password=" + USER.password() + "]");
    Child acls = acls(
        "--add", "--allow-principal", "User:frank", "--operation=Write", "--operation=Read");
    node.clients().createTopic("orders-1", 1);
    node.clients().createTopic("payments", 1);
    user.await().ok();
    acls.await().ok();

    restart();

    try (Clients clients = node.clients(USER)) {
      clients.produce("orders-1", "a");
      assertEquals(List.of("a"), clients.values("orders-1"));
      assertThrows(TopicAuthorizationException.class, () -> clients.values("payments"));
    }
    assertFalse(node.accepts(USER.withWrongPassword()));
  }

  private void restart() throws Exception {
    node.clients().close();
    node.kill();
    node.start();
  }

  private Child configs(String... arguments) throws Exception {
    return tool("ConfigCommand", "--entity-type", "users", "--entity-name", USER.user(), arguments);
  }

  private Child acls(String... arguments) throws Exception {
    return tool("AclCommand", "--topic=orders", "--resource-pattern-type=prefixed", arguments);
  }

  private Child tool(String name, Object... arguments) throws Exception {
    Path config = node.clients().writeProperties(box);
    return box.java("org.apache.kafka.tools." + name, "--bootstrap-server", node.address(),
        "--command-config", config, arguments);
  }
}
