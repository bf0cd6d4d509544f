// The topics that the broker serves. A partition is a log of the store.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/result.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

#include "tools/broker/arrivals.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/protocol/errors.h"
#include "tools/broker/topic_storage.h"
#include "tools/metadata/topic_file.h"

namespace oncelog::tools::broker {

/// One partition that is served. Requests and workers keep it while it may go offline, so it is
/// replaced then and not modified.
struct Partition {
  TopicPartition name;
  std::shared_ptr<Log> log;            ///< null: it did not open, and `trouble` says why
  std::shared_ptr<Arrivals> arrivals;  ///< as `log`
  std::optional<Error> trouble;
};

struct Topic {
  TopicConfig config;                                  ///< what was set for it
  std::vector<std::shared_ptr<Partition>> partitions;  ///< by number
  TopicId id = {};
  /// An offset commit holds a copy until it is stored, so that the topic's deletion can wait for
  /// it.
  std::shared_ptr<const void> commit_pin = std::make_shared<char>();
};

/// What a client is told that takes `epoch` for that of the log's leader; -1: it does not know.
KafkaError check_epoch(const Log& log, LeaderEpoch epoch);

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
/// One of these two: clients only read them.
bool is_internal(std::string_view topic);
/// Errors: kInvalidArgument if Kafka would not accept the topic name.
Status check_name(std::string_view topic);

/// THREADS  the loop's, except for `load` and `attach`, which block.
class Topics {
 public:
  using Done = std::function<void(Status)>;
  using ConfigChange = std::function<Result<TopicConfig>(TopicConfig)>;

  Topics(Loop& loop, std::shared_ptr<Store> store, TopicOptions options);
  Topics(const Topics&) = delete;
  Topics& operator=(const Topics&) = delete;
  ~Topics() = default;

  /// Opens all partitions. One that is missing or fails to open is offline.
  Status load();
  /// Completes the startup, once the offset store is open.
  void attach(std::shared_ptr<OffsetStore> offsets) { storage_->attach(std::move(offsets)); }

  /// Takes the partitions of a failed data directory offline.
  void take_offline(const std::string& data_dir);

  const std::map<std::string, Topic>& all() const { return topics_; }
  /// Null if there is none; valid until the loop's next task.
  const Topic* find(const std::string& name) const;
  const std::string* name_of(const TopicId& id) const;
  std::shared_ptr<Partition> find(const std::string& topic, std::int32_t partition) const;

  // Changes run one at a time, and are durable when `done` reports success. Each first makes the
  // checks listed after it. kInvalidArgument means that a name, count or setting breaks Kafka's
  // rules, or that the topic is internal.
  void create(const std::string& name, const TopicEntry& entry, Done done);
  /// Errors: kAlreadyExists.
  Status check_new(const std::string& name, const TopicEntry& entry) const;
  /// Refuses a reserved name, and one that differs from another only in '.' and '_'.
  Status check_conflicts(const std::string& name) const;
  /// Errors: kPolicyViolation if that many more logs would exceed `logs_max`.
  Status check_room(std::int32_t partitions) const;

  void extend(const std::string& name, std::int32_t partitions, Done done);
  /// Errors: kNotFound, kPolicyViolation.
  Status check_extension(const std::string& name, std::int32_t partitions) const;

  void configure(const std::string& name, const ConfigChange& change, Done done);
  /// Returns the new overrides. Errors: kNotFound.
  Result<TopicConfig> check_config(const std::string& name, const ConfigChange& change) const;

  /// Also deletes the topic's group offsets. Succeeds once the deletion is committed, even if some
  /// files can only be removed later. Errors: kNotFound.
  void remove(const std::string& name, Done done);

 private:
  struct Change {
    std::function<Status()> start;  ///< after success, leads to a later `finish_change`
    Done done;
  };
  void enqueue(std::function<Status()> start, Done done);
  void start_change();
  void finish_change(const Status& status);
  Status check_changeable(const std::string& name) const;
  void add_partitions(const std::string& name, const TopicEntry& entry);
  void clean_up(const std::string& name, const std::weak_ptr<const void>& commits,
                const Status& outcome);
  void publish(const std::string& name);
  void unpublish(const std::string& name);
  void serve(const std::vector<OpenOutcome>& logs);

  Loop& loop_;
  const TopicOptions options_;
  const std::shared_ptr<TopicStorage> storage_;  // used only by the running change
  std::map<std::string, Topic> topics_;
  std::map<TopicId, std::string> names_;
  /// By name with '_' for '.'. Topics found at startup may collide.
  std::map<std::string, std::set<std::string>> by_collision_key_;
  std::int64_t online_logs_ = 0;
  std::deque<Change> changes_;  // the first one is running
};

}  // namespace oncelog::tools::broker
