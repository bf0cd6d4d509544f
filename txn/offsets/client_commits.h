// The functions of the offset store that only `Producer` and `Consumer` use. They announce their
// commits to the `CommitWatchers` themselves.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"

#include "txn/log/log_core.h"
#include "txn/offsets/commit_watchers.h"
#include "txn/offsets/offset_log.h"
#include "txn/offsets/stored_offset.h"

namespace oncelog {

/// Where a commit that may not be durable was appended.
struct DeferredCommit {
  std::weak_ptr<LogCore> log;
  std::uint64_t loads = 0;  ///< `LogCore::loads` before the append
  bool is_durable = false;

  bool is_in(const LogCore& core) const {
    return log.lock().get() == &core && core.loads() == loads;
  }
};

/// `commit_deferred` cannot be used with such a store.
bool is_replicated(const OffsetStore& store);
std::int64_t offsets_retention_ms(const OffsetStore& store);
CommitWatchers& commit_watchers(const OffsetStore& store);
/// Changes whenever the group may have lost offsets, by a deletion or a reload of its log. Empty if
/// that cannot be known, because the log is replicated or not open. Does no I/O.
std::optional<std::uint64_t> count_offset_losses(const OffsetStore& store,
                                                 const std::string& group);

/// As `OffsetStore::offsets`, with the provisional ones.
Result<std::map<TopicPartition, StoredOffset>> stored_offsets(const OffsetStore& store,
                                                              const std::string& group);

/// As `OffsetStore::commit`. `origins` is empty for a commit, or has one element for each offset.
///
/// The offsets are one batch, whatever max.message.bytes says. A job cannot choose how many it
/// has, and outside a transaction nothing else would make them atomic. Readers of a log accept
/// larger batches anyway, because the setting can be lowered.
Status commit_announced(OffsetStore& store, const std::string& group,
                        const std::vector<GroupOffset>& offsets, const OffsetCommit& how,
                        std::span<const OffsetOrigin> origins = {});
void commit_announced(OffsetStore& store, const std::string& group,
                      const std::vector<GroupOffset>& offsets,
                      std::span<const OffsetOrigin> origins, Done done);

/// A commit whose batch the caller appends. Keep it until that append has ended.
class OffsetsAppend {
 public:
  struct Batch {
    std::shared_ptr<OffsetLog> log;
    Buffer bytes;
  };
  static Result<Batch> encode(OffsetStore& store, const std::string& group,
                              const std::vector<GroupOffset>& offsets, const OffsetCommit& how);

  /// `group` and `offsets` must outlive this object.
  OffsetsAppend(const std::shared_ptr<OffsetLog>& log, const std::string& group,
                const std::vector<GroupOffset>& offsets);

  const std::shared_ptr<LogCore>& log() const { return log_.core(); }
  const std::vector<GroupOffset>& offsets() const { return offsets_; }
  /// Has the offsets count as pending until readers of the log see them.
  DeferredCommit on_appended(const AppendResult& result) const;

 private:
  const OffsetLog::Committing committing_;  // keeps the log alive
  OffsetLog& log_;
  const std::string& group_;
  const std::vector<GroupOffset>& offsets_;
  const std::uint64_t loads_;
};

/// As the blocking `OffsetStore::commit`, but returns before the commit is durable if the log is on
/// the control shard. The offsets still count as pending at once.
Result<DeferredCommit> commit_deferred(OffsetStore& store, const std::string& group,
                                       const std::vector<GroupOffset>& offsets,
                                       const OffsetCommit& how);

}  // namespace oncelog
