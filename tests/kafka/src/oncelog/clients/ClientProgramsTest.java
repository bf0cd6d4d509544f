package oncelog.clients;

import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import oncelog.support.Acls;
import oncelog.support.Broker;
import oncelog.support.Certificate.Format;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Login;
import oncelog.support.Sandbox;
import oncelog.support.SecuredNode;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the same program with several client libraries, changing only the settings that it needs.
 *
 * <ol>
 *   <li>One producer sends the numbers 0 to 49 to each of the new topics many-0 to many-19.
 *   <li>A member of the group "readers" prints those records as "topic value" and commits.
 *   <li>Three transactions send "t0", "t1" and "t2" to the topics left and right, and offsets 1, 2
 *       and 3 of many-0 for the group "copiers". The second aborts.
 *   <li>A read_committed member of the group "auditors" prints the four committed records.
 * </ol>
 */
class ClientProgramsTest {
  static final Path LAUNCHER = Env.source().resolve("tests/kafka/clients/run");

  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void java() throws Exception {
    Serve broker = new Serve(box, box.path("data")).start();
    verify(broker, box.java(JavaProgram.class.getName(), broker.address()).await().ok().out());
  }

  /** The suffix is the Version setting of sarama, which limits its API versions. */
  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {
    "sarama-2.1.0", "sarama-2.4.0", "sarama", "sarama-4.0.0", "sarama-4.3.1", "franz-go",
    "aiokafka", "confluent-kafka"})
  void otherLanguages(String client) throws Exception {
    Serve broker = new Serve(box, box.path("data")).start();
    verify(broker, box.run(LAUNCHER, client, broker.address()).ok().out());
  }

  @Test
  void librdkafkaOverSaslSsl() throws Exception {
    overSaslSsl("confluent-kafka", Login.SCRAM_512, Format.PEM, "_AUTHENTICATION",
        "TOPIC_AUTHORIZATION_FAILED");
  }

  /** The last columns are the client's errors for a wrong password and for a missing ACL. */
  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "confluent-kafka, PLAIN, PKCS12, _AUTHENTICATION, TOPIC_AUTHORIZATION_FAILED",
    "confluent-kafka, SCRAM-SHA-256, PEM, _AUTHENTICATION, TOPIC_AUTHORIZATION_FAILED",
    "franz-go, PLAIN, PEM, SASL_AUTHENTICATION_FAILED, TOPIC_AUTHORIZATION_FAILED",
    "franz-go, SCRAM-SHA-256, PKCS12, SASL_AUTHENTICATION_FAILED, TOPIC_AUTHORIZATION_FAILED",
    "franz-go, SCRAM-SHA-512, PEM, SASL_AUTHENTICATION_FAILED, TOPIC_AUTHORIZATION_FAILED",
    "sarama, PLAIN, PEM, SASL Authentication failed, not authorized to access this topic",
    "aiokafka, SCRAM-SHA-256, PEM, SaslAuthenticationFailed, TopicAuthorizationFailed"})
  void overSaslSsl(String client, String mechanism, Format format, String loginError,
      String aclError) throws Exception {
    SecuredNode broker = new SecuredNode(box, format).start();
    Login login = new Login(mechanism, "alice");
    if (!mechanism.equals(Login.PLAIN)) {
      broker.create(login);
    }
    List<Object> command = List.of(LAUNCHER, client, broker.address(),
        broker.authority().certificate(), mechanism, login.user());

    assertRefused(loginError, box.spawn(command, login.withWrongPassword().password()));
    assertRefused(aclError, box.spawn(command, login.password()));
    assertEquals(Set.of(), broker.clients().admin().listTopics().names().get());

    Acls.create(broker.clients(), minimalAcls(login.user()));
    verify(broker, box.run(command, login.password()).ok().out());
  }

  private static List<AclBinding> minimalAcls(String user) {
    List<AclBinding> acls = new ArrayList<>(Acls.allow(user, TRANSACTIONAL_ID, "copy", WRITE));
    for (String topic : List.of("many-", "left", "right")) {
      acls.addAll(Acls.allow(user, TOPIC, topic, CREATE, WRITE, READ));
    }
    for (String group : List.of("readers", "copiers", "auditors")) {
      acls.addAll(Acls.allow(user, GROUP, group, READ));
    }
    return acls;
  }

  private static void assertRefused(String error, Child client) throws Exception {
    client.awaitOutput(error);
    assertNotEquals(0, client.await().status());
  }

  private static void verify(Broker broker, String output) throws Exception {
    Clients clients = broker.clients();
    Map<TopicPartition, Long> committed = clients.groupOffsets("readers");
    List<String> numbers =
        IntStream.range(0, JavaProgram.RECORDS).mapToObj(String::valueOf).toList();
    for (String topic : JavaProgram.MANY) {
      var partition = new TopicPartition(topic, 0);
      assertEquals(numbers, printedValues(output, topic), topic);
      assertEquals(JavaProgram.RECORDS, clients.highWatermark(partition), topic);
      assertEquals(JavaProgram.RECORDS, committed.get(partition), topic);
    }
    for (String topic : JavaProgram.PAIR) {
      assertEquals(List.of("t0", "t2"), printedValues(output, topic), topic);
      assertEquals(6, clients.highWatermark(new TopicPartition(topic, 0)), "records and markers");
    }
    Wait.until("the offset of the last transaction",
        () -> clients.groupOffsets("copiers").equals(Map.of(new TopicPartition("many-0", 0), 3L)));
    String log = broker.log();
    assertFalse(log.contains("event=hung_up") || log.contains("event=batch_rejected"), log);
  }

  private static List<String> printedValues(String output, String topic) {
    return output.lines().filter(line -> line.startsWith(topic + " "))
        .map(line -> line.substring(topic.length() + 1)).toList();
  }
}
