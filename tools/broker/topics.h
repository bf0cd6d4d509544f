// Topics: what there is, and its life. A partition is a log of the store.
//
// What the file `oncelog.topics` says is written before a topic's first log is made and after its
// last one is gone, so the next start finishes what a crash has cut short. Logs without an entry,
// as a Kafka broker leaves them, are adopted with retention.ms=-1 because their configuration is
// unknown.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/result.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

#include "tools/broker/arrivals.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/protocol/errors.h"
#include "tools/metadata/topic_file.h"

namespace oncelog::tools::broker {

/// One partition that is served.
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
};

/// What a client is told that takes `epoch` for that of the log's leader; -1: it does not know.
KafkaError check_epoch(const Log& log, LeaderEpoch epoch);

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
/// One of these two: clients only read them.
bool is_internal(std::string_view topic);

inline constexpr std::int32_t kUnlimitedLogs = std::numeric_limits<std::int32_t>::max();

/// THREADS  the loop's, but for `open`, which blocks. LIFETIME  a change that blocks holds it, so
/// it may outlive the broker a little.
class Topics : public std::enable_shared_from_this<Topics> {
 public:
  struct Options {
    std::shared_ptr<Io> io;
    std::string data_dir;
    LogOptions log = {};                   ///< of topics that are not configured otherwise
    TopicEntries needed = {};              ///< made when they are not there
    std::int32_t partitions_max = 10'000;  ///< of one topic
    std::int32_t logs_max =
        kUnlimitedLogs;  ///< of all topics; those that are there count, and stay
  };
  using Done = std::function<void(Status)>;

  /// Opens every log of the store, and finishes what was begun. A log that does not open costs its
  /// partition only.
  static Result<std::shared_ptr<Topics>> open(Loop& loop, std::shared_ptr<Store> store,
                                              Options options);
  Topics(Loop& loop, std::shared_ptr<Store> store, Options options)
      : loop_(loop), store_(std::move(store)), options_(std::move(options)) {}
  Topics(const Topics&) = delete;
  Topics& operator=(const Topics&) = delete;
  ~Topics() = default;

  const std::map<std::string, Topic>& all() const { return topics_; }
  /// Null when there is none; valid until the loop's next task.
  const Topic* find(const std::string& name) const;
  const std::string* name_of(const TopicId& id) const;
  std::shared_ptr<Partition> find(const std::string& topic, std::int32_t partition) const;

  // Changes are made one after another, and are durable when `done` is called. kInvalidArgument:
  // Kafka's rules for names, numbers and configurations are broken, or the topic is internal.
  // Each `check` says what the change would be refused for.
  /// kAlreadyExists; kPolicyViolation when there are too many logs for one more.
  void create(const std::string& name, const TopicEntry& entry, Done done);
  Status check_new(const std::string& name, const TopicEntry& entry) const;
  /// kNotFound; kInvalidArgument unless there are fewer partitions now.
  void extend(const std::string& name, std::int32_t partitions, Done done);
  Status check_extension(const std::string& name, std::int32_t partitions) const;
  /// Puts what `change` makes of the configuration in its place. kNotFound.
  using ConfigChange = std::function<TopicConfig(TopicConfig)>;
  void configure(const std::string& name, const ConfigChange& change, Done done);
  Status check_config(const std::string& name, const ConfigChange& change) const;
  /// kNotFound. Readers and writers are sent away at once. What cannot be removed now goes when it
  /// is removed again, when the name is used again, or at the next start.
  void remove(const std::string& name, Done done);

 private:
  /// `begin` checks when its turn has come, `work` blocks on another thread, `end` shows the
  /// outcome.
  struct Change {
    std::function<Status()> begin;
    std::function<Status()> work;
    std::function<void()> end;
    Done done;
  };
  void change(Change change);
  void next_change();
  Status load();
  void adopt_logs();
  LogOptions startup_options(const TopicPartition& name) const;
  Result<Topic> changeable(const std::string& name) const;
  Result<LogOptions> log_options(const TopicConfig& config) const;
  std::shared_ptr<Partition> serve(const TopicPartition& name,
                                   const Result<std::shared_ptr<Log>>& log) const;
  Status add_logs(const std::string& name, Topic& topic, std::int32_t partitions) const;
  Status remove_logs(const std::string& name, std::int32_t partitions) const;
  Status check_room(std::int32_t partitions) const;
  Status remove_leftovers(const std::string& name);
  Status save() const;

  Loop& loop_;
  const std::shared_ptr<Store> store_;
  const Options options_;
  std::map<std::string, Topic> topics_;
  TopicEntries entries_;        // of the change under way: touched by it only
  std::deque<Change> changes_;  // the first one is under way
};

}  // namespace oncelog::tools::broker
