package oncelog.authorization;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** A response as text that two brokers must agree on, and the errors in it. */
record Outline(String text, List<Errors> errors) {
  /** Links of Kafka's collections, wording, and facts about the broker's process, clock or disk. */
  private static final Set<String> OMITTED = Set.of("next", "prev", "_unknownTaggedFields",
      "errorMessage", "batchIndexErrorMessage", "documentation", "synonyms", "port", "clusterId",
      "logDir", "totalBytes", "usableBytes", "logAppendTimeMs", "lastTimestamp");
  /** Each broker chooses these itself, so only their presence is compared. */
  private static final Set<String> CHOSEN = Set.of("topicId", "producerId", "producerEpoch",
      "memberId", "leader", "transactionStartTimeMs");
  /** Results that belong to the request's elements by position. Other lists are sorted. */
  private static final Set<Class<?>> POSITIONAL =
      Set.of(AclCreationResult.class, DeleteAclsFilterResult.class);
  private static final Set<Errors> REFUSALS = Set.of(Errors.TOPIC_AUTHORIZATION_FAILED,
      Errors.GROUP_AUTHORIZATION_FAILED, Errors.CLUSTER_AUTHORIZATION_FAILED,
      Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);

  /** {@code response} is null if the broker closed the connection. */
  static Outline of(ApiMessage response) throws IllegalAccessException {
    List<Errors> errors = new ArrayList<>();
    String text = response == null ? "connection closed" : render(response, errors);
    errors.sort(null);
    return new Outline(text, errors);
  }

  List<Errors> refusals() {
    return errors.stream().filter(REFUSALS::contains).toList();
  }

  /** The text around the first difference from {@code other}. */
  String excerpt(Outline other) {
    int at = Arrays.mismatch(text.toCharArray(), other.text.toCharArray());
    return text.substring(Math.max(at - 200, 0), Math.min(at + 200, text.length()));
  }

  private static String render(Object value, List<Errors> errors) throws IllegalAccessException {
    List<String> parts = new ArrayList<>();
    if (value instanceof Message) {
      for (Field field : value.getClass().getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers()) && !OMITTED.contains(field.getName())) {
          field.setAccessible(true);
          parts.add(field.getName() + "=" + renderField(field.getName(), field.get(value), errors));
        }
      }
    } else if (value instanceof Collection<?> elements) {
      for (Object element : elements) {
        String position = POSITIONAL.contains(element.getClass()) ? parts.size() + ":" : "";
        parts.add(position + render(element, errors));
      }
      parts.sort(null);
    } else if (value instanceof MemoryRecords records) {
      records.records().forEach(r -> parts.add(r.offset() + ":" + r.value().hashCode()));
    } else {
      return value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : "" + value;
    }
    return parts.toString();
  }

  private static String renderField(String name, Object value, List<Errors> errors)
      throws IllegalAccessException {
    if (name.endsWith("rrorCode")) {
      errors.add(Errors.forCode((Short) value));
      return Errors.forCode((Short) value).name();
    }
    if (CHOSEN.contains(name) && value != null
        && !List.of(Uuid.ZERO_UUID, -1L, (short) -1, "").contains(value)) {
      return "set";
    }
    return render(value, errors);
  }
}
