// Creating, extending, configuring and deleting the topics of a single node.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/log_rate_limit.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/topics/local_image.h"
#include "tools/broker/topics/topic_activity.h"
#include "tools/broker/topics/topic_storage.h"
#include "tools/broker/topics/topics.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's, except for `load` and `attach`, which block.
class TopicChanges {
 public:
  using Done = std::function<void(Status)>;
  using ConfigChange = std::function<Result<TopicConfig>(TopicConfig)>;

  /// `topics` and `image` outlive this. Each change updates both.
  TopicChanges(Loop& loop, Topics& topics, LocalImage& image, std::shared_ptr<Store> store,
               TopicOptions options);
  TopicChanges(const TopicChanges&) = delete;
  TopicChanges& operator=(const TopicChanges&) = delete;
  ~TopicChanges() = default;

  /// Opens all partitions. One that is missing or fails to open is offline.
  Status load();
  /// Completes the startup, once the offset store is open.
  void attach(std::shared_ptr<OffsetStore> offsets) { storage_->attach(std::move(offsets)); }

  LocalImage& image() { return image_; }

  // The changes of one name run in order. Waiting changes of one kind run as a batch, which shares
  // its flushes. A change first makes the checks listed after it, and is durable when `done`
  // reports success. kInvalidArgument means that a name, count or setting breaks Kafka's rules, or
  // that the topic is internal.
  void create(const std::string& name, const TopicEntry& entry, Done done);
  /// Errors: kAlreadyExists.
  Status check_new(const std::string& name, const TopicEntry& entry) const;
  /// Refuses a reserved name, and one that differs from another only in '.' and '_'.
  Status check_conflicts(const std::string& name) const;
  /// Errors: kPolicyViolation if that many more logs would exceed `logs_max`, or if the directory
  /// has Kafka's metadata log.
  Status check_room(std::int32_t partitions) const;
  /// As `create`, for a Metadata request. Its response has no message, so a refusal is logged.
  void auto_create(const std::string& name, std::int32_t partitions, Done done);

  void extend(const std::string& name, std::int32_t partitions, Done done);
  /// Errors: kNotFound, kPolicyViolation.
  Status check_extension(const std::string& name, std::int32_t partitions) const;

  /// If a log cannot store a committed change, `done` gets the error, and that is retried.
  void configure(const std::string& name, const ConfigChange& change, Done done);
  /// Returns the new overrides. Errors: kNotFound.
  Result<TopicConfig> check_config(const std::string& name, const ConfigChange& change) const;

  /// Changes a group's overrides, which are stored with the topics. `change` must validate them.
  void configure_group(const std::string& group, const ConfigChange& change, Done done);

  /// Also deletes the topic's group offsets. Succeeds once the deletion is committed, even if some
  /// files can only be removed later. Errors: kNotFound.
  void remove(const std::string& name, Done done);

 private:
  enum class Kind : std::uint8_t { kAddPartitions, kConfigure, kConfigureGroup, kRemove, kRepeat };
  struct Change {
    Kind kind = Kind::kAddPartitions;
    std::string name;
    std::function<Result<TopicEntry>()> plan;  ///< makes the checks, and returns the wanted state
    Done done;
  };
  using CommitPins = std::vector<std::weak_ptr<const void>>;

  void enqueue(Change change);
  void start_batch();
  TopicEntries take_batch(Kind kind);
  void finish_batch(const TopicFailures& failures);
  Status check_changeable(const std::string& name) const;
  // Each of these five leads to a later `finish_batch`.
  void add_partitions(const TopicEntries& batch);
  void configure_topics(const TopicEntries& batch);
  void configure_groups(const TopicEntries& batch);
  void remove_topics(const TopicNames& names);
  void repeat_saves(const TopicNames& names);
  void apply_settings(const TopicNames& names, const TopicFailures& earlier);
  void enqueue_repeats(const std::set<TopicPartition>& names);
  void clean_up(const TopicNames& names, const CommitPins& commits, const TopicFailures& failures);
  void publish(const std::string& name);
  void publish_change(const std::string& name);
  void unpublish(const std::string& name);
  void serve(const std::vector<OpenOutcome>& logs);

  Loop& loop_;
  Topics& topics_;
  TopicActivity activity_{loop_, topics_};
  LocalImage& image_;
  const TopicOptions options_;
  const std::shared_ptr<TopicStorage> storage_;  // used only by the running change
  /// By name with '_' for '.'. Topics found at startup may collide.
  std::map<std::string, std::set<std::string>> by_collision_key_;
  std::list<Change> waiting_;
  std::list<Change> running_;
  std::int64_t new_logs_ = 0;  // that the running batch creates
  bool is_busy_ = false;       // a batch is running, or its start is posted
  LogRateLimit refusal_lines_{{.window_ms = 60'000, .lines_per_window = 20, .lines_per_source = 1}};
  SettingsRetry retry_{loop_,
                       [this](const std::set<TopicPartition>& names) { enqueue_repeats(names); }};
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
