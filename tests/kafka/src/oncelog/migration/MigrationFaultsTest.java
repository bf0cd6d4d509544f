package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import oncelog.support.FaultyProxy;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How {@code migrate} handles abortable, retriable and fatal errors of librdkafka. */
class MigrationFaultsTest {
  /** Enough for several Produce requests. */
  private static final List<String> VALUES =
      IntStream.range(0, 500).mapToObj(index -> index + "x".repeat(1000)).toList();

  @RegisterExtension final Sandbox box = new Sandbox();
  private Serve target;
  private FaultyProxy proxy;

  Migrator migrator() throws Exception {
    return Migrator.withSystemLibrary(box);
  }

  @BeforeEach
  void start() throws Exception {
    Sources.append(box.path("data/t-0"), MemoryRecords.withRecords(
        0, Compression.NONE, 0, Sources.records(VALUES.toArray(String[]::new))));
    int port = box.port();
    target = new Serve(box, box.path("target"), "--advertise", "127.0.0.1:" + port).start();
    proxy = box.own(new FaultyProxy(port, target.port()));
  }

  @AfterEach
  void checkThatTheFaultOccurred() {
    assertTrue(proxy.hasInjectedAll());
  }

  private Outcome migrate(Object... arguments) throws Exception {
    return migrator().run("data", "--to", target.address(), arguments);
  }

  @ParameterizedTest
  @CsvSource({"PRODUCE, 2, INVALID_TXN_STATE", "TXN_OFFSET_COMMIT, 1, UNKNOWN_SERVER_ERROR",
    "END_TXN, 1, TRANSACTION_ABORTABLE"})
  void repeatsAnAbortedTransaction(ApiKeys api, int number, Errors error) throws Exception {
    proxy.fail(api, number, error);

    String messages = migrate("--transactions").ok().err();

    assertEquals(VALUES, target.clients().values("t"));
    assertTrue(messages.contains("read_committed") && messages.contains("by time"), messages);
  }

  @Test
  void resumesACommitThatTimedOut() throws Exception {
    proxy.delay(ApiKeys.END_TXN, 1, Duration.ofMillis(3300));

    String messages = migrate("--transactions", "--timeout=3").ok().err();

    assertEquals(VALUES, target.clients().values("t"));
    assertFalse(messages.contains("cannot commit"), messages);
  }

  @ParameterizedTest
  @CsvSource({"PRODUCE, TOPIC_AUTHORIZATION_FAILED, authorization failed",
    "END_TXN, INVALID_PRODUCER_EPOCH, fenced"})
  void stopsIfARetryCannotHelp(ApiKeys api, Errors error, String cause) throws Exception {
    proxy.fail(api, 1, error);

    Outcome outcome = migrate("--transactions");

    assertEquals(2, outcome.status());
    assertTrue(outcome.err().contains(cause) && !outcome.err().contains("retrying"), outcome.err());
  }

  /** The first run leaves an open transaction, and has stored no progress. */
  @Test
  void continuesInTransactionsOnlyThePartitionThatWasBegunInOne() throws Exception {
    Sources.append(box.path("data/u-0"),
        MemoryRecords.withRecords(0, Compression.NONE, 0, Sources.records("a")));
    proxy.fail(ApiKeys.END_TXN, 1, Errors.INVALID_PRODUCER_EPOCH);
    assertEquals(2, migrate("--transactions", "--topic=t").status());

    Outcome resumed = migrate().ok();

    assertEquals(VALUES, target.clients().values("t"));
    assertTrue(resumed.err().contains("the copy of t-0 uses transactions"), resumed.err());
    assertTrue(resumed.out().contains("read_committed"), resumed.out());
    assertEquals(1, target.clients().highWatermark(new TopicPartition("u", 0)));
  }

  @Test
  @Tag("long")
  void resumesWithoutTransactionsAfterTheLastRecordInTheTarget() throws Exception {
    var partition = new TopicPartition("t", 0);
    proxy.fail(ApiKeys.PRODUCE, 3, Errors.TOPIC_AUTHORIZATION_FAILED);
    assertEquals(2, migrate().status());
    long copied = target.clients().highWatermark(partition);
    assertTrue(copied > 0);

    Outcome resumed = migrate("--transactions", "--json").ok();

    assertFalse(resumed.json().get("needsReadCommitted").asBoolean());
    assertEquals(VALUES.size() - copied, resumed.json().get("copiedRecords").asLong());
    assertEquals(VALUES, target.clients().values("t"));
    assertEquals(VALUES.size(), target.clients().highWatermark(partition));
  }

  @Test
  @Tag("long")
  void doesNotResumeWithoutTransactionsAfterAnotherProducer() throws Exception {
    proxy.fail(ApiKeys.PRODUCE, 2, Errors.TOPIC_AUTHORIZATION_FAILED);
    assertEquals(2, migrate().status());
    target.clients().produce("t", "other");

    Outcome outcome = migrate();

    assertTrue(outcome.status() == 2 && outcome.err().contains("other data"), outcome.err());
  }
}
