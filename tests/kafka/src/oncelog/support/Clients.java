package oncelog.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;

/** Creates and owns Kafka's Java clients for one address. Settings are {@code "name=value"}. */
public final class Clients implements AutoCloseable {
  private final String address;
  private volatile String[] common;
  private final Deque<AutoCloseable> closers = new ArrayDeque<>();
  private Admin admin;

  /** {@code common} applies to every client, unless its own settings differ. */
  public Clients(String address, String... common) {
    this.address = address;
    this.common = common;
  }

  /** Adds common settings, such as those of TLS and SASL, for clients that are created later. */
  public Clients use(String... settings) {
    common = Settings.join(common, settings);
    return this;
  }

  /** Writes the common settings to a new file, for the --command-config of Kafka's tools. */
  public Path writeProperties(Sandbox box) throws IOException {
    return Files.write(Files.createTempFile(box.path(""), "client-", ".properties"),
        List.of(common));
  }

  /** The common configuration followed by {@code settings}, for clients of other types. */
  public Map<String, Object> config(String... settings) {
    Map<String, Object> config = new HashMap<>(Settings.parse("bootstrap.servers=" + address,
        "enable.metrics.push=false", "metric.reporters=", "retry.backoff.ms=20",
        "retry.backoff.max.ms=300", "reconnect.backoff.max.ms=300",
        "default.api.timeout.ms=" + Wait.LIMIT.toMillis(),
        "max.block.ms=" + Wait.LIMIT.toMillis()));
    config.putAll(Settings.parse(common));
    config.putAll(Settings.parse(settings));
    return config;
  }

  /** The shared admin client, which callers must not close. */
  public synchronized Admin admin() {
    if (admin == null) {
      Admin created = Admin.create(config());
      closers.push(() -> created.close(Duration.ZERO));
      admin = created;
    }
    return admin;
  }

  public synchronized KafkaProducer<String, String> producer(String... settings) {
    var producer =
        new KafkaProducer<>(config(settings), new StringSerializer(), new StringSerializer());
    closers.push(() -> producer.close(Duration.ZERO));
    return producer;
  }

  /** A producer that has called {@code initTransactions}. */
  public KafkaProducer<String, String> transactionalProducer(String id, String... settings) {
    List<String> all = new ArrayList<>(List.of(settings));
    all.add("transactional.id=" + id);
    var producer = producer(all.toArray(String[]::new));
    producer.initTransactions();
    return producer;
  }

  /** By default the consumer reads committed records from the start, without auto-commit. */
  public synchronized KafkaConsumer<String, String> consumer(String... settings) {
    Map<String, Object> config = config("isolation.level=read_committed", "fetch.max.wait.ms=50",
        "auto.offset.reset=earliest", "enable.auto.commit=false", "allow.auto.create.topics=false");
    config.putAll(Settings.parse(settings));
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    closers.push(() -> consumer.close(CloseOptions.timeout(Duration.ZERO)));
    return consumer;
  }

  /** Creates a topic with one replica, and waits for its leaders. */
  public void createTopic(String name, int partitions, String... settings) throws Exception {
    createTopic(new NewTopic(name, partitions, (short) 1).configs(Settings.parse(settings)));
  }

  /** Creates a topic, and waits for its leaders. */
  public void createTopic(NewTopic topic) throws Exception {
    admin().createTopics(List.of(topic)).all().get();
    var assignments = topic.replicasAssignments();
    int partitions = assignments == null ? topic.numPartitions() : assignments.size();
    for (int index = 0; index < partitions; index++) {
      var partition = new TopicPartition(topic.name(), index);
      Wait.until("a leader of " + partition, () -> hasLeader(partition));
    }
  }

  /** Sends values to partition 0 with a new idempotent producer, and waits for acknowledgment. */
  public void produce(String topic, String... values) throws Exception {
    try (var producer = producer()) {
      List<Future<?>> sends = new ArrayList<>();
      for (String value : values) {
        sends.add(producer.send(new ProducerRecord<>(topic, 0, null, value)));
      }
      for (Future<?> send : sends) {
        send.get();
      }
    }
  }

  /** Reads a partition up to its current end, which by default is the last stable offset. */
  public List<ConsumerRecord<String, String>> read(TopicPartition partition, String... settings)
      throws Exception {
    return read(partition, Long.MAX_VALUE, settings);
  }

  /** The same, but stops once the consumer has reached {@code limit}. */
  public List<ConsumerRecord<String, String>> read(TopicPartition partition, long limit,
      String... settings) throws Exception {
    try (var consumer = consumer(settings)) {
      consumer.assign(List.of(partition));
      long end = Math.min(limit, consumer.endOffsets(List.of(partition)).get(partition));
      List<ConsumerRecord<String, String>> records = new ArrayList<>();
      while (consumer.position(partition) < end) {
        long position = consumer.position(partition);
        Wait.until("offset " + position + " of " + partition + ", which ends at " + end, () -> {
          consumer.poll(Duration.ofMillis(500)).forEach(records::add);
          return consumer.position(partition) > position;
        });
      }
      return records;
    }
  }

  /** The committed values of partition 0. */
  public List<String> values(String topic) throws Exception {
    return read(new TopicPartition(topic, 0)).stream().map(ConsumerRecord::value).toList();
  }

  public long logStartOffset(TopicPartition partition) throws Exception {
    return offset(partition, OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
  }

  public long lastStableOffset(TopicPartition partition) throws Exception {
    return offset(partition, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
  }

  public long highWatermark(TopicPartition partition) throws Exception {
    return offset(partition, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
  }

  public Map<TopicPartition, Long> groupOffsets(String group) throws Exception {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get()
        .forEach((partition, committed) -> {
          if (committed != null) {
            offsets.put(partition, committed.offset());
          }
        });
    return offsets;
  }

  /** Commits an offset for a group that has no members. */
  public void commitOffset(String group, TopicPartition partition, long offset) throws Exception {
    admin().alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
        .all().get();
  }

  /** Closes all clients without waiting for pending requests. New ones can be created later. */
  @Override
  public synchronized void close() {
    while (!closers.isEmpty()) {
      Utils.closeQuietly(closers.pop(), "a client");
    }
    admin = null;
  }

  private long offset(TopicPartition partition, OffsetSpec spec, IsolationLevel isolation)
      throws Exception {
    return admin().listOffsets(Map.of(partition, spec), new ListOffsetsOptions(isolation))
        .partitionResult(partition).get().offset();
  }

  private boolean hasLeader(TopicPartition partition) throws Exception {
    try {
      highWatermark(partition);
      return true;
    } catch (ExecutionException failure) {
      if (failure.getCause() instanceof RetriableException) {
        return false;
      }
      throw failure;
    }
  }
}
