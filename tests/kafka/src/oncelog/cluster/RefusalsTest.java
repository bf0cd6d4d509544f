package oncelog.cluster;

import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import oncelog.cluster.Cluster.Mode;
import oncelog.support.Acls;
import oncelog.support.Clients;
import oncelog.support.Kafka;
import oncelog.support.Manual;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A broker that cannot join a cluster names the cause, and the commands that it prints work. */
class RefusalsTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  @Tag("long")
  void thePrintedCommandsMakeAnOldOrBrokerlessClusterJoinable() throws Exception {
    Cluster cluster = new Cluster(box, Mode.DATA_ONLY, ONCELOG);
    Node controller = cluster.controllers().get(0).format("--release-version", "3.7-IV0").start();
    Node broker = cluster.broker(1).set("initial.broker.registration.timeout.ms=2000");
    Manual manual = new Manual(box, "guides/cluster.md");

    String features = refusal(broker.startAndAwaitExit(), "metadata.version=17");
    manual.shell(find("run: (kafka-features.sh [^\"\n]*)", features)).await().ok();
    manual.shell("kafka-features.sh --bootstrap-controller " + controller.address()
        + " upgrade --feature metadata.version=33 --feature share.version=1").await().ok();
    String topics = refusal(broker.startAndAwaitExit(), "share.version", Cluster.OFFSETS);
    manual.shell(find("`(kafka-features.sh [^`]*)`", topics)).await().ok();
    assertTrue(broker.start().log().contains("full mode"), broker.log());
  }

  @Test
  void wrongIdsAndUnsupportedSecurityAndStorageAreRefused() throws Exception {
    Cluster cluster = new Cluster(box, Mode.FULL, ONCELOG);
    String[] security = {Acls.AUTHORIZER, "super.users=User:ANONYMOUS"};
    Node controller = cluster.controllers().get(0).set(security);
    controller.format("--feature", "share.version=0", "--feature", "group.version=0",
        "--feature", "streams.version=0").start();
    Node member = cluster.broker(1).start();

    String otherId = Uuid.randomUuid().toString();
    refusal(attempt(cluster, 2, "cluster.id=" + otherId), otherId, Kafka.CLUSTER_ID);
    refusal(attempt(cluster, 1, "initial.broker.registration.timeout.ms=3000"), "node.id");
    refusal(attempt(cluster, 2, "remote.log.storage.system.enable=true"), "remote");
    refusal(attempt(cluster, 2, "sasl.mechanism.controller.protocol=OAUTHBEARER",
        "listener.security.protocol.map=CLIENTS:PLAINTEXT,PEERS:PLAINTEXT,CONTROLLER:SASL_SSL"),
        "OAUTHBEARER");
    assertTrue(member.isServing());

    var config = new Clients("").config("bootstrap.controllers=" + controller.address());
    config.remove("bootstrap.servers");
    box.own(Admin.create(config)).createAcls(List.of(new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, "secret", PatternType.LITERAL),
        new AccessControlEntry("User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW))))
        .all().get();
    refusal(member.awaitExit(), "ACL", "authorizer.class.name");
    refusal(member.startAndAwaitExit(), "ACL", "authorizer.class.name");
    assertTrue(member.set(security).start().isServing());
  }

  @Test
  @Tag("long")
  void aListenerThatTheJavaBrokersLackIsNamed() throws Exception {
    Cluster cluster = new Cluster(box, Mode.DATA_ONLY, JAVA);
    Cluster.startAll(cluster.withoutProxies().nodes());
    Outcome outcome = attempt(cluster, 2, "initial.broker.registration.timeout.ms=3000",
        "controller.quorum.voters=101@" + cluster.controllers().get(0).address());
    refusal(outcome, "Broker 1 has no listener PEERS");
  }

  private static Outcome attempt(Cluster cluster, int id, String... settings) throws Exception {
    return cluster.newBroker(id, ONCELOG).set(settings).startAndAwaitExit();
  }

  /** Returns the last line of the log, which must contain the causes. */
  private static String refusal(Outcome outcome, String... causes) {
    assertEquals(2, outcome.status(), outcome.err());
    String message = outcome.err().lines().reduce("", (earlier, later) -> later);
    for (String cause : causes) {
      assertTrue(message.contains(cause), () -> cause + " in the last line of\n" + outcome.err());
    }
    return message;
  }

  private static String find(String pattern, String text) {
    Matcher match = Pattern.compile(pattern).matcher(text);
    assertTrue(match.find(), text);
    return match.group(1);
  }
}
