// The disk work for a cluster member's replicas: opening, creating, configuring and removing logs.
//
// A log belongs to a partition only if it has the topic's id. One with another id is renamed to
// `<topic>-<partition>.<id>-stray`, as Kafka does, unless the caller asks to delete it.
// THREADS  one call at a time; calls block.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/broker/cluster/damaged_copies.h"
#include "tools/broker/cluster/repair_budget.h"
#include "tools/broker/topics/partition_logs.h"
#include "tools/common/metadata/topic_id.h"

namespace oncelog::tools::broker {

/// A damaged replica whose segments could not be repaired one by one.
struct WholeCopy {
  std::string reason = {};
  std::optional<CommittedEnd> committed = {};  ///< unless the damaged log could not be opened
};

struct TopicSpec {
  TopicId id = {};
  LogOptions options = {};
  std::optional<WholeCopy> replaces_damaged = {};  ///< a creation sets the existing log aside
  std::vector<std::string> data_dirs = {};         ///< for a creation; empty: all
  bool is_replicated = false;  ///< another broker can replace a log that is given up
  SettingsOrigin origin = {.defaults = SettingsDefaults::kBroker};  ///< of `options`
};

/// A partition directory of this broker.
struct LocalLog {
  TopicId id = {};                     ///< of its topic
  std::shared_ptr<Log> log = nullptr;  ///< null without `trouble`: the metadata lacks its topic
  std::optional<Error> trouble = {};
  bool has_replaced_damaged = false;
};
using LocalLogs = std::map<TopicPartition, LocalLog>;

struct LogRemoval {
  TopicPartition name;
  bool keeps_files = false;  ///< set the directory aside
  std::string reason = {};
  /// The directory is set aside unless it has this topic id.
  std::optional<TopicId> required_id = {};
  /// The topic that has the name now. The directory may be its replica, with a corrupt topic id.
  std::optional<TopicId> current_id = {};
  bool is_topic_deleted = false;  ///< the objects of a tiered log are deleted too
};

/// Carried out in the order of the members.
struct LogChanges {
  std::set<TopicId> deleted_topics = {};  ///< their damaged copies are deleted
  std::vector<LogRemoval> removals = {};
  std::map<TopicPartition, TopicSpec> creations = {};
  WantedSettings options = {};

  std::size_t size() const {
    return deleted_topics.size() + removals.size() + creations.size() + options.size();
  }
};

struct StorageFaults {
  struct FailedLog {
    std::string topic_id;
    Status cause;
  };
  std::map<TopicPartition, FailedLog> failed_logs;
  std::set<std::string> full_directories;  // their ids
};

StorageFaults find_storage_faults(Store& store);

/// Opens an existing log. It stays tiered, or local, if the store refuses to change that.
Result<std::shared_ptr<Log>> open_replica_log(Store& store, const TopicPartition& name,
                                              const LogSettings& settings);

class ReplicaLogs {
 public:
  ReplicaLogs(std::shared_ptr<Store> store, std::shared_ptr<Io> io,
              std::vector<std::string> data_dirs = {})
      : store_(std::move(store)), io_(std::move(io)), data_dirs_(std::move(data_dirs)) {}

  /// A copy keeps its claim until the caller releases it.
  const std::shared_ptr<RepairBudget>& budget() const { return budget_; }

  /// Lists the readable partition directories, and opens those of `topics`. Removes nothing.
  LocalLogs open_existing(const std::map<std::string, TopicSpec>& topics,
                          std::int64_t logs_max = INT32_MAX);
  /// Returns the outcome of each creation. Other failures are only logged: the next start, or the
  /// next creation of that name, finds what they left. `unconfigured` receives the logs whose
  /// settings could not be set.
  LocalLogs apply(const LogChanges& changes, SettingsFailures* unconfigured = nullptr);

 private:
  void remove(const std::vector<LogRemoval>& removals);
  LocalLogs create(const std::map<TopicPartition, TopicSpec>& creations);
  Result<std::shared_ptr<Log>> replace(const LogSummary& existing, const TopicSpec& topic);
  Result<std::string> set_damaged_aside(const LogSummary& existing, const TopicSpec& topic,
                                        const WholeCopy& copy);
  Status set_stray_aside(const LogSummary& log, const LogRemoval& removal);
  Result<std::string> set_aside(const LogSummary& log);
  void restore_claims(const LocalLogs& logs);
  std::map<TopicPartition, LogSummary> list() const;
  std::vector<std::string> dropped_directories() const;

  const std::shared_ptr<Store> store_;
  const std::shared_ptr<Io> io_;
  const std::vector<std::string> data_dirs_;
  const std::shared_ptr<RepairBudget> budget_ = std::make_shared<RepairBudget>(io_);
};

}  // namespace oncelog::tools::broker
