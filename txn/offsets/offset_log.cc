// Reading an offsets log on, and removing keys from it.
#include "txn/offsets/offset_log.h"

#include <algorithm>

namespace oncelog {
namespace {

constexpr std::int64_t kOffsetsPageBytes = 1 << 20;
/// A batch of removals ends here; one key more fits into any log's largest batch.
constexpr std::size_t kRemovalBytes = 64 << 10;

/// Whether `now` is `before` plus newly rolled segments.
bool extends_segments(const std::shared_ptr<const SegmentList>& before,
                      const std::shared_ptr<const SegmentList>& now) {
  if (before == now) return true;
  return before && now && before->segments.size() <= now->segments.size() &&
         std::equal(before->segments.begin(), before->segments.end(), now->segments.begin());
}

}  // namespace

Status OffsetLog::look(const std::function<void(const OffsetTable&)>& look) {
  const std::lock_guard lock(mutex_);
  ONCELOG_TRY(read_on());
  look(table_);
  return {};
}

void OffsetLog::reset_table() {
  table_ = OffsetTable();
  next_ = 0;
  damage_ = {};
}

Status OffsetLog::read_on() {
  std::shared_ptr<const SegmentList> segments = core_->view().segments();
  FetchRequest request;
  request.bytes_max = kOffsetsPageBytes;
  request.verify_crc = true;
  while (true) {
    const Marks marks = core_->view().marks();
    if (!marks.open)
      return make_error(ErrorCode::kNotOpen, "the log is closed").at(log_.directory());
    if (std::exchange(generation_, marks.generation) != marks.generation) reset_table();
    if (!damage_.ok()) return damage_;
    next_ = std::max(next_, marks.log_start);
    if (next_ >= marks.high_watermark) return {};
    request.offset = next_;
    const Result<FetchPage> page = core_->fetch(request, buffer_);
    if (!page.ok()) return page.error();
    // A new segment list is published just before the generation moves, so check both.
    const auto before = std::exchange(segments, core_->view().segments());
    if (core_->view().generation() != marks.generation || !extends_segments(before, segments)) {
      reset_table();
      continue;
    }
    for (const RecordBatchView& batch : page->batches()) {
      const Status applied = table_.apply(batch);
      if (applied.ok()) continue;
      // Whoever went on without it would send a group back to where it was long ago.
      damage_ = make_error(ErrorCode::kDamaged,
                           "cannot decode offset commit record: " + applied.error().message)
                    .at(log_.directory())
                    .with_offset(applied.error().offset);
      return damage_;
    }
    if (page->next_offset <= next_) return {};
    next_ = page->next_offset;
  }
}

Result<std::size_t> OffsetLog::remove(
    const std::function<Keys(const OffsetTable&, const IsCommitting&)>& choose,
    TimestampMs now_ms) {
  const std::lock_guard lock(mutex_);
  ONCELOG_TRY(read_on());
  const Keys keys =
      choose(table_, [this](const std::string& group) { return committing_.count(group) > 0; });
  // The lock is held while the removals become durable: callbacks that want it wait, and nobody who
  // drives the shard ever does.
  ONCELOG_TRY(append_removals(keys, now_ms));
  return keys.size();
}

Status OffsetLog::append_removals(const Keys& keys, TimestampMs now_ms) {
  AppendOptions options;
  options.origin = AppendOrigin::kCoordinator;
  options.durability = Durability::kDurable;
  for (auto key = keys.begin(); key != keys.end();) {
    RecordBatchBuilder batch;
    for (; key != keys.end() && batch.size_bytes() < kRemovalBytes; ++key) {
      const std::string bytes =
          encode_offset_log_key({.group = key->first, .partition = key->second});
      batch.add({.timestamp_ms = now_ms, .key = bytes});
    }
    ONCELOG_TRY(log_.append(std::move(batch).finish(), options));
  }
  return {};
}

OffsetLog::Committing::Committing(std::shared_ptr<void> owner, OffsetLog& log, std::string group)
    : owner_(std::move(owner)), log_(log), group_(std::move(group)) {
  const std::lock_guard lock(log_.mutex_);
  ++log_.committing_[group_];
}

OffsetLog::Committing::~Committing() {
  const std::lock_guard lock(log_.mutex_);
  const auto found = log_.committing_.find(group_);
  if (--found->second == 0) log_.committing_.erase(found);
}

}  // namespace oncelog
