// Rolling: the decision, the new file, and sealing the old segment.
#include "txn/log/append/segment_roller.h"

#include <algorithm>
#include <string>

#include "index/producer_snapshot.h"
#include "storage/base/assert.h"
#include "txn/log/segment/segment_files.h"

namespace oncelog {

SegmentRoller::SegmentRoller(const LogContext& log, DerivedFileWriter& derived_files,
                             SidecarBuilder& sidecar, LogWriter& writer)
    : hot_(log.hot),
      env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      derived_files_(derived_files),
      sidecar_(sidecar),
      writer_(writer),
      gate_(log.gate) {}

void SegmentRoller::load() {
  unfinished_.reset();
  accept_indexes_ = segments_.active()->pinned_indexes();
  placer_ = AppendPlacer(segments_.active()->summary(), *accept_indexes_, env_.clock->wall_ms());
}

void SegmentRoller::roll(std::function<void(Result<Offset>)> done) {
  gate_.pass(LogOperation::kFlush, [this, then = std::move(done)] {
    if (const Status open = lifecycle_.check_writable(); !open.ok()) return then(open.error());
    ONCELOG_ASSERT(lifecycle_.is_open());
    if (placer_.empty()) return then(placer_.base_offset());
    start_segment(derived_files_.base_for(writer_.ends().accepted_end()), false);
    rolled_to_.back().done = then;
    writer_.segment_writer().pump();
  });
}

void SegmentRoller::prefetch_indexes(int step) const {
  if (step == 0) return prefetch_lines<1>(accept_indexes_.get());
  const OffsetIndex& offsets = *accept_indexes_->offset;
  const TimeIndex& times = *accept_indexes_->time;
  if (step == 1) {
    prefetch_lines<2>(&offsets);
    prefetch_lines<2>(&times);
  } else {
    offsets.prefetch_end();
    times.prefetch_end();
  }
}

/// Starts a new segment if the append does not fit into the current one.
void SegmentRoller::roll_for(const AppendOp& op, std::int64_t bytes) {
  AppendPlacer::Incoming incoming;
  incoming.bytes = bytes;
  incoming.last_offset = op.input.batches.back().header.last_offset();
  incoming.max_timestamp = op.input.max_timestamp;
  if (!placer_.roll_needed(incoming, hot_.roll, *env_.clock)) return;
  const Offset first = op.input.batches.front().header.base_offset;
  Offset new_base = derived_files_.base_for(std::max(first, writer_.ends().accepted_end()));
  if (incoming.last_offset - new_base > kRelativeOffsetMax) new_base = first;
  // Reuse an empty segment that has this base offset, because a roll would create the same file.
  const bool is_reusable = placer_.empty() && placer_.base_offset() == new_base;
  if (!is_reusable) start_segment(new_base, true);
}

/// I11: the sidecar must list a segment before it is written if its base offset would mislead
/// recovery. Recovery takes an unlisted segment after a gap for a sign of lost batches, and one at
/// or below the sidecar's end for the work of another writer.
bool SegmentRoller::must_be_listed(Offset base) const {
  const Offset data_end = derived_files_.base_for(writer_.ends().accepted_end());
  return base > data_end || base == sidecar_.end_offset();
}

void SegmentRoller::start_segment(Offset base, bool may_defer) {
  SidecarSegment summary;
  summary.base_offset = base;
  RolledSegment rolled;
  rolled.segment =
      std::make_shared<LogSegment>(*env_.cache, metadata_.directory() + '/' + file_stem(base),
                                   summary, metadata_.options().segment_index_bytes);
  rolled.indexes = std::make_shared<SegmentIndexes>();
  rolled.indexes->offset =
      std::make_unique<OffsetIndex>(base, metadata_.options().segment_index_bytes);
  rolled.indexes->time = std::make_unique<TimeIndex>(base, metadata_.options().segment_index_bytes);
  rolled.indexes->txn = std::make_unique<TxnIndex>(base);
  writer_.producers().set_map_end(base);
  const bool listed = must_be_listed(base);
  if (listed)
    rolled.sidecar_state = std::make_unique<CapturedProducers>(writer_.capture_producers());
  if (derived_files_.wants_snapshot(base)) {
    rolled.snapshot = listed
                          ? rolled.sidecar_state->table
                          : std::make_shared<const ProducerCopy>(writer_.producers().producers());
    derived_files_.take_snapshot(base);
  }
  const RollMode unlisted = may_defer ? RollMode::kAny : RollMode::kNow;
  writer_.segment_writer().enqueue_roll(base, listed ? RollMode::kSynced : unlisted);
  if (listed) sidecar_.set_end_offset(base);
  placer_ = AppendPlacer(summary, *rolled.indexes, env_.clock->wall_ms());
  accept_indexes_ = rolled.indexes;
  rolled_to_.push_back(std::move(rolled));
}

void SegmentRoller::on_roll_needed(Offset base) {
  ONCELOG_ASSERT((unfinished_ ? segments_.active() : rolled_to_.front().segment)->base_offset() ==
                 base);
  auto file = std::make_shared<std::shared_ptr<File>>();
  tasks_.run_retrying(
      [&files = *env_.files, directory = metadata_.directory(), base, file]() -> Status {
        ONCELOG_TRY_ASSIGN(*file, create_segment_file(files, directory, base));
        return {};
      },
      [this, file](const Status& created) {
        if (!created.ok()) return finish_roll(created.error());
        finish_roll(std::move(*file));
      },
      &env_.maintenance->flush_executor());
}

/// Called once the new file is created and still empty. If the sidecar must list the segment, all
/// earlier data is already synced.
void SegmentRoller::finish_roll(Result<std::shared_ptr<File>> file) {
  if (unfinished_) return finish_staged_roll(std::move(file));
  if (!file.ok() || writer_.segment_writer().failed() || !rolled_to_.front().sidecar_state) {
    enter_segment(std::move(file));
    return;
  }
  const RolledSegment& rolled = rolled_to_.front();
  Sidecar sidecar = sidecar_.build();
  sidecar.sealed.push_back(std::exchange(sidecar.active.segment, {}));
  sidecar.active.segment.base_offset = rolled.segment->base_offset();
  sidecar.active.offset = rolled.segment->base_offset();
  derived_files_.save_sidecar({std::move(sidecar), std::move(*rolled.sidecar_state), nullptr},
                              [this, file = std::move(file)](const Status& saved) {
                                if (saved.ok()) {
                                  enter_segment(file);
                                } else {
                                  enter_segment(saved.error());
                                }
                              });
  derived_files_.expedite_sidecar();
}

void SegmentRoller::enter_segment(Result<std::shared_ptr<File>> file) {
  if (!file.ok() || writer_.segment_writer().failed()) {
    writer_.segment_writer().roll_done(std::move(file));
    return;
  }
  RolledSegment rolled = std::move(rolled_to_.front());
  rolled_to_.pop_front();
  std::shared_ptr<TailFile> tail = activate(rolled, *file);
  writer_.segment_writer().roll_done(std::move(file), std::move(tail));
  if (rolled.done) rolled.done(rolled.segment->base_offset());
}

std::shared_ptr<TailFile> SegmentRoller::on_roll_staged(Offset base) {
  RolledSegment rolled = std::move(rolled_to_.front());
  rolled_to_.pop_front();
  ONCELOG_ASSERT(rolled.segment->base_offset() == base && !rolled.done && !unfinished_);
  unfinished_ = segments_.active();
  return activate(rolled, nullptr);
}

void SegmentRoller::finish_staged_roll(Result<std::shared_ptr<File>> file) {
  if (file.ok() && !writer_.segment_writer().failed()) {
    const std::shared_ptr<LogSegment> old = std::exchange(unfinished_, nullptr);
    old->pin(nullptr, old->pinned_indexes());
    derived_files_.on_segment_created();
  }
  writer_.segment_writer().roll_done(std::move(file));
}

/// Seals the active segment and makes the new one active. `file` is null for a staged roll. Returns
/// the new segment's TailFile, or null if the log has no journal.
std::shared_ptr<TailFile> SegmentRoller::activate(RolledSegment& rolled,
                                                  const std::shared_ptr<File>& file) {
  const std::shared_ptr<LogSegment>& old = segments_.active();
  const SidecarSegment& summary = old->summary();
  DerivedFileWriter::Seal seal;
  seal.segment = old;
  seal.indexes = old->pinned_indexes();
  seal.indexes->time->maybe_append(summary.largest_timestamp, summary.largest_timestamp_offset,
                                   true);
  seal.end = rolled.segment->base_offset();
  seal.snapshot = std::move(rolled.snapshot);
  seal.has_successor = file != nullptr;
  derived_files_.add_seal(std::move(seal));
  // The bounded descriptor cache manages the sealed segment's file from now on.
  if (file != nullptr) old->pin(nullptr, old->pinned_indexes());

  std::shared_ptr<TailFile> tail;
  if (writer_.segment_writer().journal() == nullptr) {
    rolled.segment->pin(file, rolled.indexes);
  } else {
    tail = std::make_shared<TailFile>(rolled.segment->path(".log"), file);
    rolled.segment->pin_tail(tail, rolled.indexes);
  }
  auto list = std::make_shared<SegmentList>(*segments_.list());
  list->segments.push_back(rolled.segment);
  segments_.replace(list);
  env_.notify(StoreEvent::Kind::kRolled, metadata_.name(),
              "segment " + std::to_string(rolled.segment->base_offset()));
  return tail;
}

}  // namespace oncelog
