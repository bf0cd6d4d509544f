// The directories of damaged replicas, from when they are set aside until their new copy is
// verified or their topic is deleted.
//
// THREADS  the functions block, on any thread. `DamagedCopies` is the loop's.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>

#include "oncelog/store.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/topics/scrubber.h"
#include "tools/common/metadata/topic_id.h"

namespace oncelog::tools::broker {

/// The records that a damaged replica knew to be committed, and that its new copy must hold.
struct CommittedEnd {
  LeaderEpoch epoch = kNoLeaderEpoch;  ///< the log's latest
  Offset high_watermark = 0;
};
CommittedEnd committed_end_of(const Log& log);

/// Marks a directory that is about to be set aside as the damaged copy of a partition of the topic
/// `id`. Without `end`, that is read from the checkpoint files. Errors: those of the file system.
Status prepare_damaged_copy(FileSystem& files, const LogSummary& summary, const TopicId& id,
                            const std::optional<CommittedEnd>& end);
/// The partitions that have such a directory.
std::set<TopicPartition> find_damaged_copies(Store& store, FileSystem& files);
/// The size of the largest such directory of each partition and topic id.
std::map<std::pair<TopicPartition, TopicId>, std::int64_t> measure_damaged_copies(
    Store& store, FileSystem& files);
/// Deletes the damaged copies of deleted topics. Failures are only logged.
void delete_damaged_copies_of(Store& store, FileSystem& files, const std::set<TopicId>& topics);

class DamagedCopies {
 public:
  DamagedCopies(Loop& loop, std::shared_ptr<Store> store, const BrokerOptions& options);

  void add(const TopicPartition& name) { unverified_.insert(name); }
  /// Call for a replica that is sound and in the ISR. If it has damaged copies, scrubs it, deletes
  /// them unless they may hold other records, and then calls `done`.
  void verify(const std::shared_ptr<Log>& log, const std::function<void()>& done);
  /// Ends the requests to the bucket.
  void stop() { stop_.request_stop(); }

 private:
  void delete_copies(const std::shared_ptr<Log>& log, const std::function<void()>& done);

  Loop& loop_;
  const std::shared_ptr<Store> store_;
  const std::shared_ptr<Io> io_;
  const std::shared_ptr<ObjectStore> bucket_;
  std::stop_source stop_;
  Scrubber scrubber_;
  std::set<TopicPartition> unverified_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
