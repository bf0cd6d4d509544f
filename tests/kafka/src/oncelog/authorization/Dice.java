package oncelog.authorization;

import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;

/** The random choices of one seed, and the names of its resources. */
final class Dice {
  private final Random random;
  private final String prefix;

  Dice(long seed) {
    random = new Random(seed);
    prefix = "s" + seed + "-";
  }

  @SafeVarargs
  final <T> T any(T... values) {
    return values[random.nextInt(values.length)];
  }

  <T> T anyOf(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  int between(int min, int max) {
    return random.nextInt(min, max + 1);
  }

  /** One to three distinct values. */
  <T> List<T> some(Supplier<T> source) {
    return Stream.generate(source).limit(any(1, 1, 2, 3)).distinct().toList();
  }

  /** The resources that exist at the start. All types share names, so a mix-up of types shows. */
  List<String> existing() {
    return all().subList(0, 3);
  }

  List<String> all() {
    return List.of(prefix + "a", prefix + "ab", prefix + "b", prefix + "abc", prefix + "c");
  }

  String name() {
    return anyOf(oneIn(2) ? all() : existing());
  }

  /** Rarely a topic name that is not valid. */
  String topic() {
    return oneIn(25) ? prefix + "a?" : name();
  }

  String topicOrInternal() {
    return oneIn(12) ? Topic.GROUP_METADATA_TOPIC_NAME : topic();
  }

  int partition() {
    return oneIn(8) ? 7 : 0;
  }

  /** A prefix of all names, of some, or of none. */
  String namePrefix() {
    return any("s", prefix, prefix + "a", prefix + "a", prefix + "ab", prefix + "b", "*", "__");
  }
}
