package oncelog.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import oncelog.support.Acls;
import oncelog.support.Authority;
import oncelog.support.Certificate;
import oncelog.support.Certificate.Format;
import oncelog.support.Clients;
import oncelog.support.Login;
import oncelog.support.RawClient;
import oncelog.support.Sandbox;
import oncelog.support.SecuredNode;
import oncelog.support.SecuredNode.Listener;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's Java client and kcat on one node with PKCS12 stores, SASL and ACLs. */
class SecuredBrokerTest {
  private static final long SESSION_MS = 3000;

  @RegisterExtension static final Sandbox BOX = new Sandbox();
  private static SecuredNode node;
  private static Clients admin;

  @BeforeAll
  static void startNode() throws Exception {
    node = new SecuredNode(BOX, Format.PKCS12)
        .set("listener.name.external.plain.connections.max.reauth.ms=" + SESSION_MS).start();
    admin = node.clients();
    admin.use(node.create(new Login(Login.SCRAM_256, "admin")).settings()).close();
  }

  /** The tests have used and mistyped every kind of password. */
  @AfterAll
  static void noSecretIsRevealed() throws Exception {
    int id = admin.admin().describeCluster().nodes().get().iterator().next().id();
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "" + id);
    StringBuilder shown = new StringBuilder(node.process().out() + node.log());
    admin.admin().describeConfigs(List.of(broker),
        new DescribeConfigsOptions().includeSynonyms(true).includeDocumentation(true))
        .all().get().get(broker).entries().forEach(entry -> shown.append(entry.name())
            .append(entry.value()).append(entry.synonyms()).append(entry.documentation()));
    for (String page : SecuredNode.CONTROL ? List.<String>of() : List.of("/", "/metrics")) {
      try (InputStream body =
          URI.create("http://127.0.0.1:" + node.statusPort() + page).toURL().openStream()) {
        shown.append(new String(body.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    String key = Files.readAllLines(node.certificate().key()).get(2);
    assertEquals(List.of(), shown.toString().lines()
        .filter(line -> line.contains(Login.SECRET) || line.contains(key)).toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {Login.PLAIN, Login.SCRAM_256, Login.SCRAM_512})
  void aUserWithMinimalAclsRunsTransactions(String mechanism) throws Exception {
    Login login = new Login(mechanism, "alice");
    if (!mechanism.equals(Login.PLAIN)) {
      node.create(login);
    }
    runTransactions(node.clients(login), "alice", mechanism);
    for (Login wrong : List.of(login.withWrongPassword(), new Login(mechanism, "nobody"))) {
      try (Clients refused = node.clients(wrong)) {
        assertCause(SaslAuthenticationException.class,
            () -> refused.admin().listTopics().names().get());
      }
    }
  }

  @Test
  void eachMissingAclHasItsException() throws Exception {
    Clients bob = node.clients(node.create(new Login(Login.SCRAM_512, "bob")));
    var partition = new TopicPartition("denied", 0);
    admin.createTopic("denied", 1);

    assertCause(TopicAuthorizationException.class, () -> bob.produce("denied", "a"));
    assertThrows(TopicAuthorizationException.class, () -> bob.values("denied"));
    assertThrows(TransactionalIdAuthorizationException.class, () -> bob.transactionalProducer("b"));
    assertCause(ClusterAuthorizationException.class,
        () -> Acls.create(bob, Acls.forTransactions("bob", "denied")));
    assertCause(ClusterAuthorizationException.class, () -> bob.admin().alterUserScramCredentials(
        List.of(new Login(Login.SCRAM_512, "admin").upsertion())).all().get());
    assertEquals(List.of(), List.copyOf(bob.admin().listTopics().names().get()));

    Acls.create(admin, Acls.allow("bob", ResourceType.TOPIC, "denied", AclOperation.READ));
    assertCause(GroupAuthorizationException.class, () -> bob.commitOffset("b", partition, 1));
    assertEquals(List.of(), bob.values("denied"));
    assertEquals(Map.of(), admin.groupOffsets("b"));
    bob.close();
  }

  @Test
  void aClientCertificateIsMappedToAPrincipal() throws Exception {
    runTransactions(node.clients(node.authority().issue("/O=shop/CN=Dave")), "dave", "mutual");
    try (Clients other = node.clients(node.authority().issue("/CN=dave/O=shop"))) {
      assertThrows(TopicAuthorizationException.class, () -> other.values("mutual"));
    }
  }

  /** On a node of its own, because the other tests use up the log's quota of failures. */
  @Test
  void expiredUntrustedAndMissingClientCertificatesAreRefused() throws Exception {
    SecuredNode fresh = new SecuredNode(BOX, Format.PEM).start();
    Clients expired = fresh.clients(fresh.authority().issueExpired("/CN=admin"));
    // With the name of the trusted authority, the client does not withhold the certificate.
    Clients untrusted = fresh.clients(new Authority(BOX, "test authority").issue("/CN=admin"));

    assertHandshakeFails(fresh, expired, "expired on");
    assertHandshakeFails(fresh, untrusted, "is not trusted");
    assertHandshakeFails(fresh, fresh.clients(Login.ADMIN), "sent no certificate");
    for (Clients refused : List.of(expired, untrusted)) {
      assertCause(SslAuthenticationException.class,
          () -> refused.admin().listTopics().names().get());
      refused.close();
    }
    fresh.kill();
  }

  @Test
  void kcatUsesAPkcs12ClientCertificate() throws Exception {
    admin.createTopic("kcat", 1);
    Acls.create(admin, Acls.forTransactions("erin", "kcat"));
    List<String> kcat = List.of("kcat", "-b", "127.0.0.1:" + node.port(Listener.MUTUAL),
        "-t", "kcat", "-Xsecurity.protocol=SSL",
        "-Xssl.ca.location=" + node.authority().certificate(),
        "-Xssl.keystore.location=" + node.authority().issue("/CN=erin").keystore(Format.PKCS12),
        "-Xssl.keystore.password=" + Certificate.STORE_PASSWORD,
        // Debian 12's librdkafka compares only DNS names.
        "-Xssl.endpoint.identification.algorithm=none");

    BOX.spawn(kcat, "-P", "-Xtransactional.id=kcat").input("a\nb\n").await().ok();

    assertEquals("a\nb\n", BOX.run(kcat, "-C", "-c2").ok().out());
  }

  @Test
  void aSessionLastsOnlyAsLongAsItsClientReauthenticates() throws Exception {
    admin.createTopic("renewed", 1);
    Acls.create(admin, Acls.forTransactions("carol", "renewed"));
    Clients carol = node.clients(new Login(Login.PLAIN, "carol"));
    RawClient expiring = BOX.own(new RawClient(node.port(), carol.config()));
    var producer = carol.producer("linger.ms=0");

    long end = System.nanoTime() + Duration.ofMillis(SESSION_MS + 200).toNanos();
    Wait.until("a re-authentication", () -> {
      producer.send(new ProducerRecord<>("renewed", "a")).get();
      return System.nanoTime() > end && producer.metrics().entrySet().stream()
          .anyMatch(metric -> metric.getKey().name().equals("successful-reauthentication-total")
              && (double) metric.getValue().metricValue() > 0);
    });

    assertThrows(IOException.class, () -> expiring.topicId("renewed"));
    carol.close();
  }

  /** Commits and aborts records and offsets, and reads them as a member of the group. */
  private static void runTransactions(Clients clients, String user, String name) throws Exception {
    var partition = new TopicPartition(name, 0);
    admin.createTopic(name, 1);
    Acls.create(admin, Acls.forTransactions(user, name));
    // This record spans many TLS records in both directions.
    List<String> values = List.of("first", "aborted", "x".repeat(500_000));
    var producer = clients.transactionalProducer(name);
    var consumer = clients.consumer("group.id=" + name);
    consumer.subscribe(List.of(name));
    Wait.until("the assignment",
        () -> consumer.poll(Duration.ofMillis(50)).isEmpty() && !consumer.assignment().isEmpty());
    for (String value : values) {
      producer.beginTransaction();
      long offset = producer.send(new ProducerRecord<>(name, value)).get().offset();
      producer.sendOffsetsToTransaction(
          Map.of(partition, new OffsetAndMetadata(offset)), consumer.groupMetadata());
      if (value.equals("aborted")) {
        producer.abortTransaction();
      } else {
        producer.commitTransaction();
      }
    }
    Wait.until("the last marker", () -> clients.lastStableOffset(partition) == 6);
    assertEquals(List.of(values.get(0), values.get(2)), clients.values(name));
    Wait.until("the last offset", () -> clients.groupOffsets(name).equals(Map.of(partition, 4L)));
    clients.close();
  }

  private static void assertHandshakeFails(SecuredNode target, Clients clients, String loggedCause)
      throws Exception {
    try (var client =
        new RawClient(target.port(Listener.MUTUAL), clients.config("security.protocol=SSL"))) {
      assertThrows(IOException.class, () -> client.topicId("any"));
    }
    target.process().awaitOutput(SecuredNode.CONTROL ? "SSL handshake failed" : loggedCause);
  }

  private static void assertCause(Class<? extends Exception> expected, Executable call) {
    assertInstanceOf(expected, assertThrows(ExecutionException.class, call).getCause());
  }
}
