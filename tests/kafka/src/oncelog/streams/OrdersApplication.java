package oncelog.streams;

import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.rocksdb.NativeLibraryLoader;

/** Counts orders per customer and window, and joins each order with its payment. */
public final class OrdersApplication {
  static final String GROUP = "orders-application";
  static final Duration WINDOW = Duration.ofSeconds(20);
  // Longer than any run, so that the results do not depend on the order of processing.
  private static final Duration GRACE = Duration.ofDays(1);

  private OrdersApplication() {}

  /** Runs one instance. Each argument is a {@code name=value} setting. */
  public static void main(String[] arguments) throws Exception {
    Properties config = new Properties();
    config.put("application.id", GROUP);
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    config.put("statestore.cache.max.bytes", 0); // emit every count
    for (String argument : arguments) {
      String[] setting = argument.split("=", 2);
      config.put(setting[0], setting[1]);
    }
    // Otherwise every killed instance leaves a copy of the library in /tmp.
    NativeLibraryLoader.getInstance().loadLibrary(config.getProperty("state.dir"));
    KafkaStreams streams = new KafkaStreams(topology(), config);
    streams.setStateListener((state, previous) -> {
      System.out.println(state);
      if (state == KafkaStreams.State.ERROR) {
        Runtime.getRuntime().halt(1);
      }
    });
    streams.start();
  }

  private static Topology topology() {
    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, String> orders = builder.stream("orders");
    orders.groupBy((order, customer) -> customer)
        .windowedBy(TimeWindows.ofSizeAndGrace(WINDOW, GRACE))
        .count()
        .toStream()
        .map((key, count) -> KeyValue.pair(key.key() + "@" + key.window().start(), "" + count))
        .to("results");
    orders.join(builder.<String, String>stream("payments"),
            (customer, amount) -> customer + " paid " + amount,
            JoinWindows.ofTimeDifferenceAndGrace(WINDOW, GRACE))
        .to("results");
    return builder.build();
  }
}
