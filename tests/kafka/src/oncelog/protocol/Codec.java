package oncelog.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Field;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/**
 * Converts between maps and frames with the schemas and the encoder of kafka-clients.
 *
 * <p>Bytes and records are Latin-1 strings. The signatures have only JDK types, so that the class
 * can also be loaded with another release of kafka-clients.
 */
public final class Codec {
  private Codec() {}

  /** Encodes a request with its length. Ignores fields that the version does not have. */
  public static byte[] encode(String api, short version, Map<?, ?> fields) {
    ApiMessageType type = ApiMessageType.valueOf(api);
    Schema headerSchema = RequestHeaderData.SCHEMAS[type.requestHeaderVersion(version)];
    Struct header = toStruct(headerSchema, Map.of("request_api_key", type.apiKey(),
        "request_api_version", version, "correlation_id", 7, "client_id", "java"));
    Struct body = toStruct(type.requestSchemas()[version], fields);
    int size = header.sizeOf() + body.sizeOf();
    ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + size).putInt(size);
    header.writeTo(frame);
    body.writeTo(frame);
    return frame.array();
  }

  /** Decodes a response without its length, and checks that Kafka encodes it identically. */
  public static Object decode(String api, short version, byte[] frame) {
    ApiMessageType type = ApiMessageType.valueOf(api);
    ByteBuffer rest = ByteBuffer.wrap(frame);
    ResponseHeaderData.SCHEMAS[type.responseHeaderVersion(version)].read(rest);
    Schema schema = type.responseSchemas()[version];
    Struct body = schema.read(rest.duplicate());
    if (!write(schema, body).equals(rest)) {
      throw new AssertionError("kafka-clients encodes this response differently: " + body);
    }
    return fromKafka(schema, body);
  }

  private static Struct toStruct(Schema schema, Map<?, ?> fields) {
    Struct struct = new Struct(schema);
    for (BoundField field : schema.fields()) {
      if (field.def.type instanceof TaggedFields) {
        struct.set(field, new TreeMap<>());
      } else if (fields.containsKey(field.def.name)) {
        struct.set(field, toKafka(field.def.type, fields.get(field.def.name)));
      } else {
        throw new IllegalArgumentException("no value for " + field.def.name + " in " + fields);
      }
    }
    return struct;
  }

  private static Object toKafka(Type type, Object value) {
    if (value instanceof Map<?, ?> fields) {
      return toStruct((Schema) type, fields);
    }
    if (value instanceof List<?> items) {
      return items.stream().map(item -> toKafka(type.arrayElementType().get(), item)).toArray();
    }
    return switch (kind(type)) {
      case "INT8" -> ((Number) value).byteValue();
      case "INT16" -> ((Number) value).shortValue();
      case "INT32" -> ((Number) value).intValue();
      case "INT64" -> ((Number) value).longValue();
      case "UUID" -> value == null ? Uuid.ZERO_UUID : Uuid.fromString((String) value);
      case "BYTES", "RECORDS" -> type.read(write(asBytes(type), ISO_8859_1.encode((String) value)));
      default -> value;
    };
  }

  private static Object fromKafka(Type type, Object value) {
    if (value instanceof Struct struct) {
      Map<String, Object> fields = new LinkedHashMap<>();
      for (BoundField field : struct.schema().fields()) {
        if (field.def.type instanceof TaggedFields tagged) {
          ((Map<?, ?>) struct.get(field)).forEach((tag, item) -> {
            Field known = tagged.fields().get(tag);
            fields.put(known.name, fromKafka(known.type, item));
          });
        } else {
          fields.put(field.def.name, fromKafka(field.def.type, struct.get(field)));
        }
      }
      return fields;
    }
    if (value instanceof Object[] items) {
      Type element = type.arrayElementType().get();
      return Arrays.stream(items).map(item -> fromKafka(element, item)).toList();
    }
    return value == null ? null : switch (kind(type)) {
      case "UUID" -> value.toString();
      case "BYTES", "RECORDS" ->
          ISO_8859_1.decode((ByteBuffer) asBytes(type).read(write(type, value))).toString();
      default -> value;
    };
  }

  private static String kind(Type type) {
    return type.toString().replaceAll("COMPACT_|NULLABLE_", "");
  }

  private static Type asBytes(Type type) {
    return type.toString().contains("COMPACT") ? Type.COMPACT_BYTES : Type.BYTES;
  }

  private static ByteBuffer write(Type type, Object value) {
    ByteBuffer bytes = ByteBuffer.allocate(type.sizeOf(value));
    type.write(bytes, value);
    return bytes.flip();
  }
}
