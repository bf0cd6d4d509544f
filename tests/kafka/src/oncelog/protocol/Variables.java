package oncelog.protocol;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The {@code $name} values of one scenario. protocol.yaml describes the notation. */
record Variables(Map<String, Object> values) {
  /** A copy with further or changed values. */
  Variables with(Map<String, Object> changes) {
    Variables copy = new Variables(new HashMap<>(values));
    copy.values.putAll(changes);
    return copy;
  }

  Object substitute(Object template) {
    if (template instanceof Map<?, ?> fields) {
      Map<Object, Object> result = new HashMap<>();
      fields.forEach((name, value) -> result.put(name, substitute(value)));
      return result;
    }
    if (template instanceof List<?> items) {
      return items.stream().map(this::substitute).toList();
    }
    if (template instanceof String text && text.startsWith("$")) {
      return values.computeIfAbsent(text.substring(1), name -> {
        throw new IllegalArgumentException("undefined variable " + name);
      });
    }
    return template;
  }

  /** Returns whether {@code actual} has the expected values, and assigns {@code =name} entries. */
  boolean match(Object expected, Object actual) {
    if (expected instanceof Map<?, ?> wanted) {
      return actual instanceof Map<?, ?> fields && wanted.keySet().stream()
          .filter(fields::containsKey).allMatch(name -> match(wanted.get(name), fields.get(name)));
    }
    if (expected instanceof List<?> wanted) {
      return actual instanceof List<?> items && wanted.isEmpty() == items.isEmpty()
          && wanted.stream().allMatch(one -> items.stream().anyMatch(item -> match(one, item)));
    }
    if (expected instanceof String text && text.startsWith("=")) {
      values.put(text.substring(1), actual);
      return actual != null;
    }
    return String.valueOf(substitute(expected)).equals(String.valueOf(actual));
  }
}
