package oncelog.topics;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;

/** Flattens a response into the facts on which two brokers must agree. */
final class Responses {
  /**
   * Links of Kafka's collections, broker identity, and differences listed in
   * the headers in tools/broker/handlers.
   */
  private static final Set<String> IGNORED = Set.of("next", "prev", "errorMessage",
      "batchIndexErrorMessage", "documentation", "port", "clusterId", "synonyms",
      "logAppendTimeMs");
  private static final Set<String> KEYS = Set.of("name", "topic", "resourceName", "index",
      "partition", "partitionIndex", "groupId");

  private Responses() {}

  /** Sorted lines of the form {@code path=value}; the order of array elements is dropped. */
  static List<String> facts(Message response) throws IllegalAccessException {
    List<String> facts = new ArrayList<>();
    add("", response, facts);
    facts.sort(null);
    return facts;
  }

  private static void add(String path, Object value, List<String> facts)
      throws IllegalAccessException {
    if (value instanceof Message) {
      Map<String, Object> fields = new TreeMap<>();
      for (Field field : value.getClass().getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers()) && !IGNORED.contains(field.getName())) {
          field.setAccessible(true);
          fields.put(field.getName(), field.get(value));
        }
      }
      List<Object> key = fields.keySet().stream().filter(KEYS::contains).map(fields::get).toList();
      for (var field : fields.entrySet()) {
        add(path + key + field.getKey(), field.getValue(), facts);
      }
    } else if (value instanceof Collection<?> elements) {
      for (Object element : elements) {
        add(path, element, facts);
      }
    } else if (value instanceof MemoryRecords records) {
      for (var batch : records.batches()) {
        for (var record : batch) {
          facts.add(path + "=" + Arrays.asList(record.offset(), record.timestamp(),
              record.keySize(), Utils.utf8(record.value()), batch.compressionType(),
              batch.partitionLeaderEpoch(), batch.producerId(), record.sequence()));
        }
      }
    } else if (value != null) {
      facts.add(path + "=" + (value instanceof Uuid id ? !id.equals(Uuid.ZERO_UUID) : value));
    }
  }
}
