package oncelog.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/** A message in which every field is set, encoded from one of Kafka's JSON schemas. */
final class SchemaSample {
  private final JsonNode schema;
  private final int version;
  private int counter;

  /** The version must be flexible. */
  SchemaSample(JsonNode schema, int version) {
    this.schema = schema;
    this.version = version;
  }

  /** Whether a range such as "1", "0-3", "2+" or "none" has the version. */
  static boolean includes(JsonNode range, int version) {
    String[] ends = range.asText().replace("none", "1-0").replace("+", "-32767").split("-");
    return Integer.parseInt(ends[0]) <= version
        && version <= Integer.parseInt(ends[ends.length - 1]);
  }

  /** Appends the message, and returns its values by the names that `oncelog dump` prints. */
  Object write(ByteBuffer out) {
    return writeStruct(schema, out);
  }

  private Object writeStruct(JsonNode struct, ByteBuffer out) {
    Map<String, Object> values = new TreeMap<>();
    Map<Integer, ByteBuffer> tagged = new TreeMap<>();
    for (JsonNode field : struct.get("fields")) {
      if (includes(field.get(field.has("versions") ? "versions" : "taggedVersions"), version)) {
        ByteBuffer target = !field.has("tag") ? out
            : tagged.computeIfAbsent(field.get("tag").asInt(), tag -> ByteBuffer.allocate(1000));
        String name = field.get("name").asText();
        values.put(Character.toLowerCase(name.charAt(0)) + name.substring(1),
            writeValue(field, field.get("type").asText(), target));
      }
    }
    out.put((byte) tagged.size());
    tagged.forEach((tag, bytes) ->
        out.put(tag.byteValue()).put((byte) bytes.position()).put(bytes.flip()));
    return values;
  }

  private Object writeValue(JsonNode field, String type, ByteBuffer out) {
    int number = ++counter;
    switch (type) {
      case "bool" -> out.put((byte) 1);
      case "int8" -> out.put((byte) number);
      case "int16", "uint16" -> out.putShort((short) number);
      case "int32" -> out.putInt(number);
      case "int64" -> out.putLong(number);
      case "float64" -> out.putDouble(number + 0.5);
      case "uuid" -> out.putLong(7).putLong(number);
      case "string", "bytes" -> out.put((byte) 4).put("s%02d".formatted(number).getBytes(UTF_8));
      default -> {
        return writeComposite(field, type, out);
      }
    }
    return switch (type) {
      case "bool" -> true;
      case "float64" -> number + 0.5;
      case "uuid" -> new Uuid(7, number).toString();
      case "string" -> "s%02d".formatted(number);
      case "bytes" -> "=bytes"; // any value: dump hides secrets
      default -> number;
    };
  }

  private Object writeComposite(JsonNode field, String type, ByteBuffer out) {
    if (type.startsWith("[]")) {
      return List.of(writeValue(field, type.substring(2), out.put((byte) 2)));
    }
    if (field.has("nullableVersions") && field.get("type").asText().equals(type)) {
      out.put((byte) 1);
    }
    for (JsonNode common : schema.path("commonStructs")) {
      if (common.get("name").asText().equals(type)) {
        return writeStruct(common, out);
      }
    }
    return writeStruct(field, out);
  }
}
