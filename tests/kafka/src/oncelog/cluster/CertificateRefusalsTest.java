package oncelog.cluster;

import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import oncelog.cluster.Cluster.Mode;
import oncelog.support.Authority;
import oncelog.support.Certificate;
import oncelog.support.Certificate.Format;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A member verifies the certificates of controllers and leaders, and logs why it refuses one.
 *
 * <p>No broker starts with an expired inter-broker certificate. So the controller has a further
 * listener for each flaw, and a leader with that flaw advertises its port.
 */
@Tag("long")
class CertificateRefusalsTest {
  /** The name of a listener, and the cause that a member must report. */
  enum Flaw {
    EXPIRED("expired on"),
    UNTRUSTED("is not trusted"),
    MISNAMED("is not valid for the host name or address");

    private final String cause;

    Flaw(String cause) {
      this.cause = cause;
    }
  }

  private static final String PROTOCOLS =
      "listener.security.protocol.map=CLIENTS:PLAINTEXT,PEERS:SSL,CONTROLLER:SSL";
  private static final Map<Flaw, String> ADDRESSES = new EnumMap<>(Flaw.class);
  private static final Map<Flaw, Certificate> FLAWED = new EnumMap<>(Flaw.class);

  @RegisterExtension static final Sandbox BOX = new Sandbox();
  private static Cluster cluster;
  private static Authority authority;
  private static Certificate valid;
  private static int lastId;

  @BeforeAll
  static void startController() throws Exception {
    authority = new Authority(BOX, "cluster authority");
    valid = authority.issue("/CN=node");
    FLAWED.put(Flaw.EXPIRED, authority.issueExpired("/CN=EXPIRED"));
    FLAWED.put(Flaw.UNTRUSTED, new Authority(BOX, "other authority").issue("/CN=UNTRUSTED"));
    FLAWED.put(Flaw.MISNAMED, authority.issueForHost("/CN=MISNAMED", "other.example"));
    cluster = new Cluster(BOX, Mode.FULL);
    Node controller = secure(cluster.controllers().get(0));
    String listeners = "listeners=CONTROLLER://" + controller.address();
    String protocols = PROTOCOLS;
    for (Flaw flaw : Flaw.values()) {
      ADDRESSES.put(flaw, "127.0.0.1:" + BOX.port());
      listeners += "," + flaw + "://" + ADDRESSES.get(flaw);
      protocols += "," + flaw + ":SSL";
      controller.set("listener.name.%s.ssl.keystore.location=%s"
          .formatted(flaw.name().toLowerCase(Locale.ROOT), FLAWED.get(flaw).keystore(Format.PEM)));
    }
    controller.set(listeners, protocols,
        "controller.listener.names=CONTROLLER,EXPIRED,UNTRUSTED,MISNAMED");
    controller.format("--feature=share.version=0", "--feature=group.version=0",
        "--feature=streams.version=0").start();
  }

  @ParameterizedTest
  @EnumSource
  void aControllerIsRefused(Flaw flaw) throws Exception {
    Node member = newMember().set("controller.quorum.voters=101@" + ADDRESSES.get(flaw));

    member.launch();

    awaitRefusal(member, flaw);
    assertFalse(member.log().contains("event=serving"), member.log());
    member.kill();
  }

  @ParameterizedTest
  @EnumSource
  void aLeaderIsRefused(Flaw flaw) throws Exception {
    Node follower = newMember();
    Node leader = newMember();
    leader.set(
        "advertised.listeners=CLIENTS://" + leader.address() + ",PEERS://" + ADDRESSES.get(flaw));
    Cluster.startAll(List.of(leader, follower));

    leader.clients().admin().createTopics(List.of(
        new NewTopic(flaw.name(), Map.of(0, List.of(leader.id(), follower.id()))))).all().get();

    awaitRefusal(follower, flaw);
    leader.clients().close();
    Sandbox.discard(List.of(leader, follower));
  }

  @Test
  void anEmptyIdentificationAlgorithmAcceptsAnyHostName() throws Exception {
    Node member = newMember().set("controller.quorum.voters=101@" + ADDRESSES.get(Flaw.MISNAMED),
        "ssl.endpoint.identification.algorithm=").start();

    assertTrue(View.of(member).brokers().contains(member.id()));
    member.kill();
  }

  @Test
  void aMemberDoesNotStartWithAnExpiredCertificate() throws Exception {
    Certificate expired = FLAWED.get(Flaw.EXPIRED);

    Outcome outcome = newMember().set(expired.settings(Format.PEM)).startAndAwaitExit();

    assertEquals(2, outcome.status());
    assertTrue(outcome.err().contains(Flaw.EXPIRED.cause)
        && outcome.err().contains(expired.keystore(Format.PEM).toString()), outcome.err());
  }

  private static Node newMember() throws Exception {
    return secure(cluster.newBroker(++lastId, ONCELOG));
  }

  private static Node secure(Node node) throws Exception {
    return node.set(PROTOCOLS, "ssl.client.auth=required").set(authority.trust(Format.PEM))
        .set(valid.settings(Format.PEM));
  }

  /** One line must have the peer's address, the certificate's subject and the cause. */
  private static void awaitRefusal(Node member, Flaw flaw) throws Exception {
    List<String> parts = List.of(ADDRESSES.get(flaw), "CN=" + flaw, flaw.cause);
    if (!Wait.within(Wait.LIMIT,
        () -> member.log().lines().anyMatch(line -> parts.stream().allMatch(line::contains)))) {
      throw member.process().failure("did not report the certificate that is " + flaw);
    }
  }
}
