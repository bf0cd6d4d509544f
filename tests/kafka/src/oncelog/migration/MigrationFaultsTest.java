package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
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

    String messages = migrate().ok().err();

    assertEquals(VALUES, target.clients().values("t"));
    assertTrue(messages.contains("read_committed") && messages.contains("by time"), messages);
  }

  @Test
  void resumesACommitThatTimedOut() throws Exception {
    proxy.delay(ApiKeys.END_TXN, 1, Duration.ofMillis(3300));

    String messages = migrate("--timeout=3").ok().err();

    assertEquals(VALUES, target.clients().values("t"));
    assertFalse(messages.contains("cannot commit"), messages);
  }

  @ParameterizedTest
  @CsvSource({"PRODUCE, TOPIC_AUTHORIZATION_FAILED, authorization failed",
    "END_TXN, INVALID_PRODUCER_EPOCH, fenced"})
  void stopsIfARetryCannotHelp(ApiKeys api, Errors error, String cause) throws Exception {
    proxy.fail(api, 1, error);

    Outcome outcome = migrate();

    assertEquals(2, outcome.status());
    assertTrue(outcome.err().contains(cause) && !outcome.err().contains("retrying"), outcome.err());
  }

  @Test
  @Tag("long")
  void resumesWithoutTransactionsAfterTheLastRecordInTheTarget() throws Exception {
    var partition = new TopicPartition("t", 0);
    proxy.fail(ApiKeys.PRODUCE, 3, Errors.TOPIC_AUTHORIZATION_FAILED);
    assertEquals(2, migrate("--no-transactions").status());
    long copied = target.clients().highWatermark(partition);
    assertTrue(copied > 0);
    assertTrue(migrate().err().contains("started with --no-transactions"));

    Outcome resumed = migrate("--no-transactions", "--json").ok();

    assertEquals(VALUES.size() - copied, resumed.json().get("copiedRecords").asLong());
    assertEquals(VALUES, target.clients().values("t"));
    assertEquals(VALUES.size(), target.clients().highWatermark(partition));
  }

  @Test
  @Tag("long")
  void doesNotResumeWithoutTransactionsAfterAnotherProducer() throws Exception {
    proxy.fail(ApiKeys.PRODUCE, 2, Errors.TOPIC_AUTHORIZATION_FAILED);
    assertEquals(2, migrate("--no-transactions").status());
    target.clients().produce("t", "other");

    Outcome outcome = migrate("--no-transactions");

    assertTrue(outcome.status() == 2 && outcome.err().contains("other data"), outcome.err());
  }
}
