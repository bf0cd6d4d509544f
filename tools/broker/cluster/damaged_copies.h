// The directories of damaged replicas, from when they are set aside until their new copy is
// verified.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "oncelog/store.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/topics/scrubber.h"
#include "tools/metadata/topic_id.h"

namespace oncelog::tools::broker {

/// Notes in the directory what its new copy must hold. `log` is null if it is not open. Blocks.
/// Errors: kDiskFull if there is no room for a second copy, and those of the file system.
Status prepare_damaged_copy(FileSystem& files, const LogSummary& summary, const TopicId& id,
                            const Log* log);
/// The partitions that have such a directory. Blocks.
std::set<TopicPartition> find_damaged_copies(Store& store, FileSystem& files);

/// THREADS  the loop's.
class DamagedCopies {
 public:
  DamagedCopies(Loop& loop, std::shared_ptr<Store> store, const BrokerOptions& options);

  void add(const TopicPartition& name) { unverified_.insert(name); }
  /// Call for a replica that is sound and in the ISR. If it has damaged copies, scrubs it and then
  /// deletes them.
  void verify(const std::shared_ptr<Log>& log);

 private:
  Loop& loop_;
  const std::shared_ptr<Store> store_;
  const std::shared_ptr<Io> io_;
  Scrubber scrubber_;
  std::set<TopicPartition> unverified_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
