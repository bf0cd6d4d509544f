package oncelog.support;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Kafka settings written as {@code "name=value"}. */
public final class Settings {
  private Settings() {}

  /** Returns a mutable map. Of two values for one name, the later is used. */
  public static Map<String, String> parse(String... settings) {
    Map<String, String> map = new LinkedHashMap<>();
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      if (parts.length != 2) {
        throw new IllegalArgumentException("expected name=value: " + setting);
      }
      map.put(parts[0], parts[1]);
    }
    return map;
  }

  public static String[] join(String[] first, String... more) {
    return Stream.concat(Stream.of(first), Stream.of(more)).toArray(String[]::new);
  }
}
