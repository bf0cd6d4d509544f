package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import oncelog.support.Acls;
import oncelog.support.Clients;
import oncelog.support.Kafka;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A target with ACLs and quotas, which hides its brokers' configuration. */
@Tag("long")
class RestrictedClusterTest {
  @RegisterExtension static final Sandbox BOX = new Sandbox();
  private static Kafka kafka;
  private static Clients cluster;

  @BeforeAll
  static void startKafka() throws Exception {
    kafka = new Kafka(BOX, BOX.path("kafka"), "broker.session.timeout.ms=60000",
        "log.retention.ms=-1", "transaction.max.timeout.ms=120000", "quota.window.num=2",
        Acls.AUTHORIZER, "allow.everyone.if.no.acl.found=true").start();
    cluster = kafka.clients();
    deny(ResourceType.CLUSTER, "kafka-cluster", AclOperation.DESCRIBE_CONFIGS);
  }

  /** Leaves all other operations allowed. */
  private static void deny(ResourceType type, String name, AclOperation operation)
      throws Exception {
    var resource = new ResourcePattern(type, name, PatternType.LITERAL);
    var denial = new AclBinding(
        resource, new AccessControlEntry("User:*", "*", operation, AclPermissionType.DENY));
    cluster.admin().createAcls(List.of(new AclBinding(resource,
        new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW)), denial))
        .all().get();
    Wait.until("the ACL",
        () -> cluster.admin().describeAcls(AclBindingFilter.ANY).values().get().contains(denial));
  }

  private static Outcome migrate(Object... arguments) throws Exception {
    return BOX.oncelog("migrate", arguments, "--to", kafka.address());
  }

  @Test
  void assumesNoLimitsThatItCannotRead() throws Exception {
    long lastMonth = System.currentTimeMillis() - Duration.ofDays(30).toMillis();
    Sources.append(BOX.path("old/old-0"), MemoryRecords.withRecords(
        0, Compression.NONE, 0, new SimpleRecord(lastMonth, new byte[] {'a'})));
    Files.writeString(BOX.path("old/oncelog.topics"),
        "{\"version\":1,\"topics\":[{\"name\":\"old\",\"partitions\":1}]}");

    assertTrue(migrate("old", "--dry-run").ok().err().contains("cannot be read"));
    migrate("old").ok();

    assertEquals(List.of("a"), cluster.values("old"));
  }

  @Test
  void theDryRunFindsMissingPermissions() throws Exception {
    Serve source = new Serve(BOX, BOX.path("denied")).start();
    for (String topic : List.of("unreadable", "unalterable", "undescribable")) {
      source.clients().createTopic(topic, 1, "message.timestamp.type=LogAppendTime");
      source.clients().produce(topic, "a");
    }
    source.clients().commitOffset("private", new TopicPartition("unalterable", 0), 1);
    source.clients().close();
    source.stop();
    deny(ResourceType.TOPIC, "unreadable", AclOperation.READ);
    deny(ResourceType.TOPIC, "unalterable", AclOperation.ALTER_CONFIGS);
    deny(ResourceType.TOPIC, "undescribable", AclOperation.DESCRIBE_CONFIGS);
    deny(ResourceType.GROUP, "private", AclOperation.READ);
    deny(ResourceType.TRANSACTIONAL_ID, "outsider", AclOperation.WRITE);

    Outcome outcome = migrate("denied", "--transactions", "--id=outsider", "--dry-run");

    assertEquals(2, outcome.status());
    for (String action : List.of("for topic unreadable", "change the configuration of unalterable",
        "read the configuration of undescribable", "offsets of group \"private\"",
        "initialize transactions")) {
      assertTrue(outcome.err().contains(action), () -> action + " is not in: " + outcome.err());
    }
  }

  /** The copy takes 20 s, which exceeds the shorter transaction timeout. */
  @ParameterizedTest
  @CsvSource({"slow, 120000, false", "split, 16000, true"})
  void copiesUnderALowQuota(String name, int transactionTimeoutMs, boolean isSplit)
      throws Exception {
    List<String> values = Collections.nCopies(4000, "v".repeat(1000));
    Sources.append(BOX.path(name).resolve(name + "-0"), MemoryRecords.withRecords(
        0, Compression.NONE, 0, Sources.records(values.toArray(String[]::new))));
    cluster.admin().alterClientQuotas(List.of(new ClientQuotaAlteration(
        new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, name)),
        List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 200_000.0))))).all().get();

    String messages = migrate(name, "--transactions", "--timeout=8", "-X", "client.id=" + name,
        "-X", "transaction.timeout.ms=" + transactionTimeoutMs).ok().err();

    assertEquals(values, cluster.values(name));
    assertEquals(isSplit, messages.contains("by time"), messages);
  }
}
