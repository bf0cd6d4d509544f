// The catalog of topics and partitions in which handlers look up. `TopicChanges` fills it on a
// single node, and `ClusterTopics` in a cluster.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/broker/protocol/errors.h"
#include "tools/broker/topics/arrivals.h"
#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools::broker {

class Replica;

/// One partition. Requests and workers keep it while it may go offline or be reassigned, so it is
/// replaced then and not modified.
///
/// Without `log`, the partition is offline here if `trouble` is set (KAFKA_STORAGE_ERROR).
/// Otherwise this broker has no replica of it, or none yet (NOT_LEADER_OR_FOLLOWER).
struct Partition {
  TopicPartition name;
  std::shared_ptr<Log> log = nullptr;
  std::shared_ptr<Arrivals> arrivals = nullptr;  ///< set with `log`
  std::optional<Error> trouble = {};
  std::shared_ptr<Replica> replica = nullptr;  ///< in a cluster, set with `log`
};

struct Topic {
  TopicConfig config;                                  ///< what was set for it
  std::vector<std::shared_ptr<Partition>> partitions;  ///< by number
  TopicId id = {};
  /// An offset commit holds a copy until it is stored, so that the topic's deletion can wait for
  /// it.
  std::shared_ptr<const void> commit_pin = std::make_shared<char>();
};

/// Compares a client's leader epoch with the log's. -1 always passes.
KafkaError check_epoch(const Log& log, LeaderEpoch epoch);

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kShareStateTopic = "__share_group_state";
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
/// One of these two: clients only read them.
bool is_internal(std::string_view topic);
/// Errors: kInvalidArgument if Kafka would not accept the topic name.
Status check_name(std::string_view topic);

/// In a cluster it has every partition of every topic.
///
/// THREADS  the loop's. The lookups of one partition, and `log_count`, from any.
class Topics {
 public:
  const std::map<std::string, Topic>& all() const { return topics_; }
  /// Null if there is none; valid until the loop's next task.
  const Topic* find(const std::string& name) const;
  const std::string* name_of(const TopicId& id) const;
  std::shared_ptr<Partition> find(const std::string& topic, std::int32_t partition) const;
  /// Sets `topic` to the name for `id`, or clears it.
  std::shared_ptr<Partition> find(const TopicId& id, std::int32_t partition,
                                  std::string& topic) const;
  /// The number of partitions that have a log.
  std::int64_t log_count() const { return log_count_; }
  /// Changes whenever a partition is replaced or removed, so that lookups can be cached.
  std::uint64_t generation() const { return generation_; }

  /// Adds a topic, or updates and extends it. New partitions have no log, and have `trouble`.
  void publish(const std::string& name, const TopicEntry& entry,
               const std::optional<Error>& trouble = {});
  /// REQUIRES: the topic exists.
  void unpublish(const std::string& name);
  /// REQUIRES: the partition exists.
  void replace(Partition partition);
  /// Takes the partitions of a failed data directory offline.
  void take_offline(const std::string& data_dir);

 private:
  std::shared_ptr<Partition> find_unlocked(const std::string& topic, std::int32_t partition) const;

  mutable std::shared_mutex mutex_;  // the main loop reads without it
  std::map<std::string, Topic> topics_;
  std::map<TopicId, std::string> names_;
  std::atomic<std::int64_t> log_count_ = 0;
  std::uint64_t generation_ = 0;
};

}  // namespace oncelog::tools::broker
