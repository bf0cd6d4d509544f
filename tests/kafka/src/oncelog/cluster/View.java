package oncelog.cluster;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import oncelog.support.RawClient;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;

/** One broker's Metadata response: the unfenced brokers and all partitions. */
record View(Set<Integer> brokers, Map<TopicPartition, Placement> partitions) {
  /** The leader is -1 if there is none. */
  record Placement(int leader, List<Integer> replicas, Set<Integer> isr) {
    boolean isComplete() {
      return leader >= 0 && isr.size() == replicas.size();
    }
  }

  /** An admin client would choose the broker itself, and could choose a paused or isolated one. */
  static View of(Node broker) throws IOException {
    MetadataResponseData response;
    try (RawClient client = new RawClient(broker)) {
      response = (MetadataResponseData) client.call(new MetadataRequestData().setTopics(null), 12);
    }
    View view = new View(new TreeSet<>(), new HashMap<>());
    response.brokers().forEach(live -> view.brokers.add(live.nodeId()));
    response.topics().forEach(topic -> topic.partitions().forEach(partition -> view.partitions.put(
        new TopicPartition(topic.name(), partition.partitionIndex()), new Placement(
            partition.leaderId(), partition.replicaNodes(), new TreeSet<>(partition.isrNodes())))));
    return view;
  }

  boolean isComplete() {
    return partitions.values().stream().allMatch(Placement::isComplete);
  }

  /** Before a broker knows a partition, it has no leader and no replicas. */
  Placement placement(TopicPartition partition) {
    return partitions.getOrDefault(partition, new Placement(-1, List.of(), Set.of()));
  }
}
