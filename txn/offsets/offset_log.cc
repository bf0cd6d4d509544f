// Reads new records of an offsets log, and appends tombstones to it.
#include "txn/offsets/offset_log.h"

#include <algorithm>

#include "storage/base/assert.h"
#include "txn/records/internal_records.h"
#include "txn/records/name_partition.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr std::int64_t kOffsetsPageBytes = 1 << 20;
/// A batch of tombstones is kept within this size, and within the log's limit.
constexpr std::int64_t kTombstoneBatchBytes = 64 << 10;
constexpr std::size_t kTombstoneOverheadBytes = 16;  // of a record, without its key

/// Whether `now` is `before` plus newly rolled segments.
bool extends_segments(const std::shared_ptr<const SegmentList>& before,
                      const std::shared_ptr<const SegmentList>& now) {
  if (before == now) return true;
  return before && now && before->segments.size() <= now->segments.size() &&
         std::equal(before->segments.begin(), before->segments.end(), now->segments.begin());
}

}  // namespace

std::shared_ptr<OffsetLog> OffsetLog::create(const std::shared_ptr<LeaderLog>& leader,
                                             std::int32_t partition_count) {
  auto created = std::make_shared<OffsetLog>(leader, partition_count);
  created->core_->compaction_followers().add(created, [&self = *created] {
    const std::lock_guard lock(self.mutex_);
    // The next lookup reports an error that persists.
    if (!self.catch_up().ok()) self.is_following_ = false;
  });
  return created;
}

Result<bool> OffsetLog::read_more(Offset) {
  const std::lock_guard lock(mutex_);
  ONCELOG_TRY(catch_up());
  const std::int32_t partition = core_->name().partition;
  const auto check = [&](const std::string& group) -> Status {
    if (partition_of_name(group, partition_count_) == partition) return {};
    return make_error(ErrorCode::kInvalidArgument,
                      "wrong partition count " + std::to_string(partition_count_) +
                          " for __consumer_offsets: group \"" + group +
                          "\" is stored in partition " + std::to_string(partition))
        .at(core_->directory());
  };
  group_appender_->reset(table_.group_keys());
  const std::lock_guard commit_lock(commit_mutex_);  // no commit can start before the load ends
  for (const auto& [group, entries] : table_.groups()) {
    ONCELOG_TRY(check(group));
    for (const auto& [name, entry] : entries) {
      if (entry.has_had_fingerprint)
        of_jobs_[{group, name}] = entry.committed ? entry.committed->origin.partition_count : 0;
    }
  }
  for (const auto& [group, record] : table_.group_records())
    ONCELOG_TRY(check(group));
  return true;
}

Status OffsetLog::with_table(const std::function<void(const OffsetTable&)>& visit) {
  const std::lock_guard lock(mutex_);
  if (const Status read = catch_up(); !read.ok()) return log()->coordinator_error(read.error());
  forget_unread_below(next_);
  visit(table_);
  return {};
}

std::optional<std::int32_t> OffsetLog::note_write(const std::string& group,
                                                  const GroupOffset& offset, std::int32_t given,
                                                  std::int32_t current) {
  const std::lock_guard lock(commit_mutex_);
  if (offset.fingerprint.empty() &&
      (of_jobs_.empty() || !of_jobs_.contains({group, offset.partition})))
    return {};
  std::int32_t& count = of_jobs_[{group, offset.partition}];
  if (given > 0) count = given;
  if (count <= 0) count = current;
  return count;
}

void OffsetLog::forget_unread_below(Offset end) {
  std::erase_if(unread_, [this, end](const Unread& commit) {
    return commit.end <= end || commit.loads != core_->loads();
  });
}

void OffsetLog::add_unread(Unread commit) {
  const std::lock_guard lock(mutex_);
  forget_unread_below(core_->view().offsets().high_watermark);  // the next `catch_up` reads them
  unread_.push_back(std::move(commit));
}

std::vector<TopicPartition> OffsetLog::unread_partitions(const std::string& group) const {
  std::vector<TopicPartition> partitions;
  for (const Unread& commit : unread_) {
    for (const auto& [name, partition] : commit.keys) {
      if (name == group) partitions.push_back(partition);
    }
  }
  return partitions;
}

void OffsetLog::reset_table() {
  table_ = OffsetTable();
  next_ = 0;
  corruption_ = {};
  is_following_ = false;
}

bool OffsetLog::must_start_over(const OffsetSnapshot& now, std::uint64_t loads) const {
  // A truncation lowers the high watermark before it reloads the log.
  return loads != loads_ || now.high_watermark < seen_.high_watermark ||
         now.local_start != seen_.local_start ||
         (!is_following_ && now.generation != seen_.generation);
}

Status OffsetLog::catch_up() {
  std::shared_ptr<const SegmentList> segments = core_->view().segments();
  FetchRequest request;
  request.bytes_max = kOffsetsPageBytes;
  request.verify_crc = true;
  while (true) {
    const OffsetSnapshot offsets = core_->view().offsets();
    if (!offsets.open)
      return make_error(ErrorCode::kNotOpen, "the log is closed").at(core_->directory());
    const std::uint64_t loads = core_->loads();
    if (must_start_over(offsets, loads)) reset_table();
    seen_ = offsets;
    loads_ = loads;
    if (!corruption_.ok()) return corruption_;
    next_ = std::max(next_, offsets.local_start.offset);
    if (next_ >= offsets.high_watermark) break;
    request.offset = next_;
    const Result<FetchPage> page = core_->fetch(request, buffer_);
    if (!page.ok()) return page.error();
    // A new segment list is published just before the generation moves, so check both.
    const auto before = std::exchange(segments, core_->view().segments());
    if (must_start_over(core_->view().offsets(), core_->loads()) ||
        (!is_following_ && !extends_segments(before, segments))) {
      reset_table();
      continue;
    }
    for (const RecordBatchView& batch : page->batches()) {
      const Status applied = table_.apply(batch);
      if (applied.ok()) continue;
      // Skipping the record could rewind a group to a much older offset.
      corruption_ = make_error(ErrorCode::kDamaged, describe_undecodable(applied.error()))
                        .at(core_->directory())
                        .with_offset(applied.error().offset);
      return corruption_;
    }
    if (page->next_offset <= next_) break;
    next_ = page->next_offset;
  }
  is_following_ = true;
  return {};
}

Status OffsetLog::sync_unread() {
  {
    const std::lock_guard lock(mutex_);
    forget_unread_below(core_->view().offsets().high_watermark);
    if (unread_.empty()) return {};
  }
  return wait_for_status(core_->route(), [this](Done done) { core_->flush(std::move(done)); });
}

Status OffsetLog::remove(const Choose& choose, TimestampMs now_ms,
                         const std::shared_ptr<Removal>& removal) {
  const std::lock_guard lock(mutex_);
  // From here on, each commit is either read by `catch_up` or listed in `committing_`.
  set_removing(true);
  const std::unique_ptr<OffsetLog, void (*)(OffsetLog*)> removing(  // `choose` may throw
      this, [](OffsetLog* self) { self->set_removing(false); });
  if (const Status read = catch_up(); !read.ok()) return log()->coordinator_error(read.error());
  append_tombstones(choose.keys(table_), choose.spares_committing, now_ms, removal);
  return {};
}

void OffsetLog::set_removing(bool is_removing) {
  const std::lock_guard lock(commit_mutex_);
  is_removing_ = is_removing;
  std::erase_if(committing_, [](const auto& group) { return group.second == 0; });
}

void OffsetLog::append_tombstones(const Keys& keys, bool spares_committing, TimestampMs now_ms,
                                  const std::shared_ptr<Removal>& removal) {
  const auto bytes_max =
      static_cast<std::size_t>(std::min(kTombstoneBatchBytes, core_->options().message_bytes_max));
  for (std::size_t next = 0; next < keys.size();) {
    RecordBatchBuilder batch;
    std::vector<std::string> encoded;
    for (std::size_t i = next, bytes = kBatchHeaderBytes; i < keys.size(); ++i) {
      std::string key =
          encode_offset_log_key({.group = keys[i].first, .partition = keys[i].second});
      bytes += key.size() + kTombstoneOverheadBytes;
      if (i > next && bytes > bytes_max) break;
      encoded.push_back(std::move(key));
    }
    // The batch is queued under the lock, so it precedes every commit that begins later.
    const std::lock_guard lock(commit_mutex_);
    std::size_t count = 0;
    for (const std::string& bytes : encoded) {
      const Keys::value_type& key = keys[next++];
      if (spares_committing && committing_.contains(key.first)) continue;
      batch.add({.timestamp_ms = now_ms, .key = bytes});
      of_jobs_.erase(key);
      ++count;
    }
    if (count == 0) continue;
    log()->append(std::move(batch).finish(), 0, AppendSync::kNow, removal->add_batch(count));
    ++removals_;
  }
}

OffsetLog::Committing::Committing(std::shared_ptr<OffsetLog> log, std::string group)
    : log_(std::move(log)), group_(std::move(group)) {
  const std::lock_guard lock(log_->commit_mutex_);
  ++log_->committing_[group_];
}

OffsetLog::Committing::~Committing() {
  const std::lock_guard lock(log_->commit_mutex_);
  const auto found = log_->committing_.find(group_);
  ONCELOG_ASSERT(found != log_->committing_.end() && found->second > 0);
  if (--found->second == 0 && !log_->is_removing_) log_->committing_.erase(found);
}

}  // namespace oncelog
