package oncelog.groups;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import oncelog.support.Broker;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.RawClient;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Seeded requests to KIP-848 groups get the same errors, epochs and assignments as from Kafka. */
class HeartbeatComparisonTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void seededSequences() throws Exception {
    compare(Env.number("ONCELOG_SEEDS", 20));
  }

  @Test
  @Tag("long")
  void manySeededSequences() throws Exception {
    compare(Env.number("ONCELOG_SEEDS", 400));
  }

  /** Kafka and oncelog take turns on the tested directory, so each loads the other's records. */
  private void compare(long seeds) throws Exception {
    Kafka reference = new Kafka(box, box.path("reference"), RandomMembers.SETTINGS);
    Kafka java = new Kafka(box, box.path("tested"), RandomMembers.SETTINGS);
    Kafka.startAll(reference, java);
    for (Kafka broker : List.of(reference, java)) {
      for (var topic : RandomMembers.TOPICS.entrySet()) {
        broker.clients().createTopic(topic.getKey(), topic.getValue());
      }
      broker.clients().groupOffsets("first");
    }
    java.stop();
    Serve oncelog = new Serve(box, java.directory(), Stream.of(RandomMembers.SETTINGS)
        .filter(setting -> !setting.matches(".*(offload|linger).*"))
        .map(setting -> "--override=" + setting).toArray(String[]::new));

    RawClient control = box.own(new RawClient(reference));
    List<Pair> pairs = new ArrayList<>();
    for (long seed = Env.seed(1); pairs.size() < seeds; seed++) {
      pairs.add(new Pair(new RandomMembers(seed).connect(control), new RandomMembers(seed)));
    }
    for (Broker tested : List.of(oncelog, java, oncelog)) {
      RawClient client = box.own(new RawClient(tested.start()));
      assertAll(pairs.stream().map(pair -> () -> pair.run(client, tested == java ? 20 : 100)));
      tested.stop();
    }
    Set<Errors> seen = new TreeSet<>();
    pairs.forEach(pair -> seen.addAll(pair.tested.errors()));
    System.out.println("compared " + seeds * 200 + " responses of oncelog: " + seen);
    assertTrue(seen.containsAll(Set.of(Errors.FENCED_MEMBER_EPOCH, Errors.STALE_MEMBER_EPOCH,
        Errors.UNRELEASED_INSTANCE_ID, Errors.FENCED_INSTANCE_ID, Errors.REBALANCE_IN_PROGRESS)));
  }

  private record Pair(RandomMembers reference, RandomMembers tested) {
    void run(RawClient client, int steps) throws Exception {
      String state = reference.state();
      assertEquals(state, tested.connect(client).state(), "after the start");
      for (int step = 0; step < steps; step++) {
        String before = state;
        String outcome = reference.step();
        state = reference.state();
        assertEquals(outcome + state, tested.step() + tested.state(),
            () -> before + "\n" + reference.lastRequest() + "\n");
      }
    }
  }
}
