package oncelog.streams;

import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.rocksdb.NativeLibraryLoader;

/** Copies records from ID-input to a store and to ID-output, where ID is the application id. */
public final class CopyApplication {
  /** The application commits after every value except this one. */
  static final String PENDING = "pending";

  private static final class Copy extends ContextualProcessor<String, String, String, String> {
    @Override
    public void process(Record<String, String> record) {
      KeyValueStore<String, String> store = context().getStateStore("latest");
      store.put(record.key(), record.value());
      context().forward(record);
      if (!record.value().equals(PENDING)) {
        context().commit();
      }
    }
  }

  private CopyApplication() {}

  /** Runs one instance. The arguments are those of {@link #config}. */
  public static void main(String[] arguments) throws Exception {
    // Otherwise a killed instance leaves a copy of the library in /tmp.
    NativeLibraryLoader.getInstance().loadLibrary(arguments[2]);
    new KafkaStreams(topology(arguments[1]), config(arguments[0], arguments[1], arguments[2]))
        .start();
  }

  static Properties config(String address, String id, String stateDirectory) {
    Properties config = new Properties();
    config.put("bootstrap.servers", address);
    config.put("application.id", id);
    config.put("state.dir", stateDirectory);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    config.put("commit.interval.ms", 600_000);
    config.put("producer.transaction.timeout.ms", 600_000);
    config.put("session.timeout.ms", 6000);
    config.put("heartbeat.interval.ms", 500);
    config.put("enable.metrics.push", false);
    return config;
  }

  static Topology topology(String id) {
    return new Topology()
        .addSource("input", id + "-input")
        .addProcessor("copy", Copy::new, "input")
        .addStateStore(Stores.keyValueStoreBuilder(
            Stores.persistentKeyValueStore("latest"), Serdes.String(), Serdes.String()), "copy")
        .addSink("output", id + "-output", "copy");
  }
}
