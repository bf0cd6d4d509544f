package oncelog.cluster;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import oncelog.support.Wait;
import org.apache.kafka.common.TopicPartition;

/** Injects one fault at a time into a cluster under load, ends it, and waits for the recovery. */
public final class Faults {
  /** The kinds of fault. Each has one broker as its victim. */
  public enum Fault {
    KILL, PAUSE, WIPE,
    /** From all nodes. The victim continues to act as leader and coordinator for its clients. */
    SPLIT,
    /** From the other brokers, so that leaders shrink their ISRs. */
    SPLIT_FROM_BROKERS,
    /** The controller applies the victim's AlterPartition requests, but seems not to respond. */
    LOSE_CONTROLLER_RESPONSES,
    /** Moves leading replicas away from the victim, and others to it. */
    REASSIGN,
    CANCEL_REASSIGNMENT,
    /** A controlled shutdown. */
    RESTART,
    /** Kills the victim and a second broker together. */
    KILL_TWO,
    KILL_ACTIVE_CONTROLLER,
    PAUSE_ACTIVE_CONTROLLER
  }

  private final Cluster cluster;
  private final Random random;
  private final LongSupplier progress;

  /** {@code progress} counts completed work. It must grow while a single node is down. */
  public Faults(Cluster cluster, Random random, LongSupplier progress) {
    this.cluster = cluster;
    this.random = random;
    this.progress = progress;
  }

  /** Faults in random order, with equal shares of the kinds that this cluster allows. */
  public List<Fault> choose(long count) {
    List<Fault> kinds = new ArrayList<>(List.of(Fault.values()));
    if (cluster.brokers().size() <= 3) {
      kinds.removeAll(List.of(Fault.REASSIGN, Fault.CANCEL_REASSIGNMENT));
    }
    if (cluster.controllers().size() == 1) {
      kinds.removeAll(List.of(Fault.KILL_ACTIVE_CONTROLLER, Fault.PAUSE_ACTIVE_CONTROLLER));
    }
    List<Fault> faults = new ArrayList<>();
    while (faults.size() < count) {
      Collections.shuffle(kinds, random);
      faults.addAll(kinds);
    }
    return faults.subList(0, (int) count);
  }

  /** Chooses the victim at random. */
  public void inject(Fault fault) throws Exception {
    inject(fault, pick(cluster.brokers()));
  }

  public void inject(Fault fault, Node victim) throws Exception {
    long start = System.nanoTime();
    System.out.printf("%tT %s, %s", System.currentTimeMillis(), fault, victim);
    Thread.sleep(random.nextInt(300)); // varies the step of a transaction that is interrupted
    switch (fault) {
      case KILL -> kill(victim);
      case PAUSE -> pause(victim);
      case WIPE -> wipe(victim);
      case SPLIT -> split(victim);
      case SPLIT_FROM_BROKERS -> splitFromBrokers(victim);
      case LOSE_CONTROLLER_RESPONSES -> loseControllerResponses(victim);
      case REASSIGN -> reassign(victim);
      case CANCEL_REASSIGNMENT -> cancelReassignment(victim);
      case RESTART -> restart(victim);
      case KILL_TWO -> killTwo(victim);
      case KILL_ACTIVE_CONTROLLER -> killController(victim);
      case PAUSE_ACTIVE_CONTROLLER -> pauseController(victim);
      default -> throw new AssertionError(fault);
    }
    cluster.settle();
    awaitProgress("after " + fault);
    System.out.printf(": recovered in %.1f s%n", (System.nanoTime() - start) / 1e9);
  }

  private void kill(Node victim) throws Exception {
    victim.kill();
    if (random.nextBoolean()) {
      awaitFailover(victim);
    }
    victim.start();
  }

  private void pause(Node victim) throws Exception {
    victim.pause();
    awaitFailover(victim);
    victim.resume();
  }

  private void wipe(Node victim) throws Exception {
    victim.kill();
    // Every partition has another leader now, so the victim does not hold its only copy.
    awaitWithout(victim, "new leaders", view -> !view.brokers().contains(victim.id())
        && view.partitions().values().stream().allMatch(at -> at.leader() >= 0));
    victim.wipe();
    victim.start();
  }

  private void split(Node victim) throws Exception {
    cluster.network().split(victim, cluster.nodes());
    awaitFencing(victim);
    heal();
  }

  private void splitFromBrokers(Node victim) throws Exception {
    cluster.network().split(victim, cluster.brokers());
    awaitShrinking(victim);
    heal();
  }

  private void loseControllerResponses(Node victim) throws Exception {
    Node follower = pick(others(victim));
    cluster.network().holdRequests(follower, List.of(victim));
    Thread.sleep(1000 + random.nextInt(1000)); // the victim is about to shrink its ISRs
    cluster.network().holdResponses(victim, cluster.controllers());
    Thread.sleep(2000);
    cluster.network().healAndDrop();
  }

  private void reassign(Node victim) throws Exception {
    View view = cluster.view();
    for (TopicPartition partition : movable(view, at -> at.leader() == victim.id())) {
      List<Integer> replicas = view.placement(partition).replicas();
      replaceFirst(partition, replicas,
          pick(others(victim).stream().filter(other -> !replicas.contains(other.id())).toList()));
    }
    for (TopicPartition partition : movableTo(victim, view)) {
      replaceFirst(partition, view.placement(partition).replicas(), victim);
    }
  }

  private void replaceFirst(TopicPartition partition, List<Integer> replicas, Node broker)
      throws Exception {
    List<Integer> target = withFirst(replicas, broker);
    cluster.reassign(partition, target);
    cluster.await(partition + " on " + target,
        view -> view.placement(partition).replicas().equals(target));
  }

  /** The victim creates its new replicas, but cannot fetch, so the moves do not complete. */
  private void cancelReassignment(Node victim) throws Exception {
    View view = cluster.view();
    cluster.network().holdRequests(victim, cluster.brokers());
    for (TopicPartition partition : movableTo(victim, view)) {
      List<Integer> original = view.placement(partition).replicas();
      cluster.reassign(partition, withFirst(original, victim));
      cluster.await("the new replica of " + partition,
          seen -> seen.placement(partition).replicas().contains(victim.id())
              && seen.placement(partition).leader() >= 0);
      cluster.reassign(partition, null);
      cluster.await("the original replicas of " + partition,
          seen -> Set.copyOf(seen.placement(partition).replicas()).equals(Set.copyOf(original)));
    }
    heal();
  }

  private static List<Integer> withFirst(List<Integer> replicas, Node broker) {
    List<Integer> changed = new ArrayList<>(replicas);
    changed.set(0, broker.id());
    return changed;
  }

  private void restart(Node victim) throws Exception {
    victim.stop();
    awaitProgress("without " + victim);
    victim.start();
  }

  private void killTwo(Node victim) throws Exception {
    List<Node> victims = List.of(victim, pick(others(victim)));
    victims.forEach(Node::kill);
    Cluster.startAll(victims);
  }

  /** The broker is killed during the election, so that the new controller has to fence it. */
  private void killController(Node victim) throws Exception {
    Node controller = activeController();
    controller.kill();
    victim.kill();
    awaitFailover(victim);
    Cluster.startAll(List.of(controller, victim));
  }

  private void pauseController(Node victim) throws Exception {
    Node controller = activeController();
    controller.pause();
    victim.kill();
    awaitFailover(victim);
    controller.resume();
    victim.start();
  }

  private Node activeController() throws Exception {
    int id = Cluster.retry(() -> cluster.admin().describeMetadataQuorum().quorumInfo()).leaderId();
    return cluster.controllers().stream().filter(node -> node.id() == id).findAny().orElseThrow();
  }

  private void awaitFailover(Node victim) throws Exception {
    awaitFencing(victim);
    awaitProgress("without " + victim);
  }

  private void awaitFencing(Node victim) throws Exception {
    awaitWithout(victim, "fencing", view -> !view.brokers().contains(victim.id()));
  }

  private void awaitShrinking(Node victim) throws Exception {
    awaitWithout(victim, "a smaller ISR", view -> !view.isComplete());
  }

  private void awaitWithout(Node victim, String description, Predicate<View> condition)
      throws Exception {
    cluster.await(description + " after the loss of " + victim, others(victim), condition);
  }

  void awaitProgress(String when) throws Exception {
    long before = progress.getAsLong();
    Wait.until("progress " + when, () -> {
      for (Node node : cluster.nodes()) {
        node.isServing();
      }
      return progress.getAsLong() > before + 1;
    });
  }

  private void heal() throws Exception {
    Thread.sleep(random.nextInt(1000)); // lets both sides write
    if (random.nextBoolean()) {
      cluster.network().heal();
    } else {
      cluster.network().healAndDrop();
    }
  }

  private List<TopicPartition> movableTo(Node broker, View view) {
    return movable(view, at -> !at.replicas().contains(broker.id()));
  }

  /** Up to two partitions that meet the condition. In data-only mode, none is internal. */
  private List<TopicPartition> movable(View view, Predicate<View.Placement> condition) {
    List<TopicPartition> partitions = new ArrayList<>(view.partitions().keySet());
    partitions.removeIf(partition -> !condition.test(view.placement(partition))
        || cluster.mode() == Cluster.Mode.DATA_ONLY && partition.topic().startsWith("__"));
    partitions.sort(Comparator.comparing(TopicPartition::toString));
    Collections.shuffle(partitions, random);
    return partitions.subList(0, Math.min(2, partitions.size()));
  }

  private List<Node> others(Node victim) {
    return cluster.brokers().stream().filter(broker -> broker != victim).toList();
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
