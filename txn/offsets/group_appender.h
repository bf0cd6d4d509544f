// Appends the group records of one offsets log, with the tombstones of a group that they replace.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/group_metadata.h"

#include "txn/log/leader_log.h"
#include "txn/offsets/group_keys.h"

namespace oncelog {

struct GroupBatch {
  struct Record {
    std::string key;
    std::optional<std::string> value = {};
  };

  std::string group;
  std::vector<Record> records;
  bool replaces = true;
};

/// These fail with kInvalidArgument. REQUIRES: the group id is valid.
Result<GroupBatch> make_group_batch(const GroupMetadata& group);
Result<GroupBatch> make_group_batch(const ConsumerGroupRecords& change);
/// Deletes the group with this id.
Result<GroupBatch> make_group_batch(const std::string& deleted);

/// THREADS  any thread, but one at a time for each group. It never waits for a read of the log.
class GroupAppender : public std::enable_shared_from_this<GroupAppender> {
 public:
  /// Call with the keys of the log before the first append.
  void reset(GroupKeys loaded);
  void append(LeaderLog& log, const GroupBatch& batch, TimestampMs now_ms, Done done);

 private:
  std::vector<GroupBatch::Record> with_tombstones(const GroupBatch& batch);
  std::uint64_t begin_write(const GroupBatch& batch);

  std::mutex mutex_;
  GroupKeys keys_;            // guarded by mutex_
  std::uint64_t writes_ = 0;  // guarded by mutex_
};

}  // namespace oncelog
