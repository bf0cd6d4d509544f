// The append path: from bytes on the calling thread to an accepted, queued batch, and what happens
// when its write has ended.
//
//   1 validate   caller's thread   shape, CRC, records, recompression     LogCore::validate
//   2 place      shard             offsets, leader epoch                  place_offsets
//   3 check      shard             epochs, sequences, transactions        ProducerState::check
//   4 enqueue    shard             bytes move into the writer; a roll     store_accepted
//   5 apply      shard             the next append must see this one      ProducerState::apply
//   6 index      shard, written    offset and time index, header chain    on_writes_done
//
// Indexes come after the write, so that an index never points past written bytes (I4). State comes
// before it, with no way back: a failed write latches the log or has it loaded anew.
#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "storage/base/assert.h"
#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"
#include "txn/log/log_core.h"
#include "txn/segment/segment_files.h"

namespace oncelog {
namespace {

Error not_next(Offset first, Offset log_end) {
  return make_error(ErrorCode::kOffsetsOutOfOrder,
                    "batch begins below the log end " + std::to_string(log_end))
      .with_offset(first);
}

/// Indexes the batches of an append and adds them to what is known of their segment.
void add_written(const AppendOp& op, SegmentIndexes& indexes, SidecarSegment& facts) {
  const std::size_t* indexed = op.indexed.begin();
  for (std::size_t i = 0; i < op.batches.size(); ++i) {
    const BatchHeader& header = op.batches[i].header;
    if (facts.size == 0) facts.first_batch_timestamp = header.max_timestamp;
    if (header.max_timestamp > facts.largest_timestamp) {
      facts.largest_timestamp = header.max_timestamp;
      facts.largest_timestamp_offset = header.last_offset();
    }
    if (indexed != op.indexed.end() && *indexed == i) {
      ++indexed;
      indexes.offset->append(header.last_offset(), facts.size);
      indexes.time->maybe_append(facts.largest_timestamp, facts.largest_timestamp_offset);
    }
    encode_header(header, facts.last_batch_header);
    facts.headers_hash = chain_header(facts.headers_hash, facts.last_batch_header);
    facts.last_batch_position = facts.size;
    facts.last_offset = header.last_offset();
    facts.size += header.size_bytes();
  }
  for (std::uint32_t i = 0; i < op.aborted; ++i) {
    const Offset first = indexes.txn->entry(facts.aborted_count).first_offset;
    facts.aborted_from = facts.aborted_count == 0 ? first : std::min(facts.aborted_from, first);
    ++facts.aborted_count;
  }
}

}  // namespace

Result<ValidatedAppend> LogCore::validate(Buffer bytes, const AppendOptions& append) const {
  const LogOptions log = options();
  ValidationRules rules;
  rules.origin = append.origin;
  rules.message_bytes_max = log.message_bytes_max;
  rules.segment_bytes_max = log.segment_bytes;
  rules.compacted = log.cleanup_compact;
  rules.target_codec = log.compression;
  rules.compression_level = log.compression_level;
  rules.timestamp_type = log.timestamp_type;
  rules.now_ms = env_.clock->wall_ms();
  rules.timestamp_before_max_ms = log.timestamp_before_max_ms;
  rules.timestamp_after_max_ms = log.timestamp_after_max_ms;
  rules.limits.batch_bytes_max = log.decompressed_bytes_max;
  return validate_append(std::move(bytes), rules);
}

void LogCore::append(AppendOp& op) {
  if (const Status open = check_open(); !open.ok()) {
    op.answer(open.error());
    return;
  }
  if (read_only_) {
    op.answer(make_error(ErrorCode::kDamaged, "the log is open read-only because of damage")
                  .at(directory()));
    return;
  }
  if (refuse_on_full_disk(op)) return;
  const bool later = state_ == State::kReloading || state_ == State::kFull;
  const auto bytes = static_cast<std::int64_t>(op.input.bytes.size());
  const std::int64_t queued = later ? deferred_bytes_ : writer_->queued_bytes();
  const bool full = queued > 0 && queued + bytes > metadata_.options().queue_bytes_max;
  if (full && !op.may_wait) {
    op.answer(make_error(ErrorCode::kBusy, "the append queue is full").at(directory()));
  } else if (later) {
    deferred_bytes_ += bytes;
    defer([this, &op, bytes] {
      deferred_bytes_ -= bytes;
      append(op);
    });
  } else if (op.may_wait && (full || !waiting_.empty())) {
    waiting_.push_back(&op);  // behind those that wait already
  } else {
    accept(op);
  }
}

/// Gives the batches their offsets and leader epochs; returns how many bytes are to be stored.
Result<std::int64_t> LogCore::place_offsets(AppendOp& op) const {
  const Offset log_end = writer_->marks().accepted_end();
  const std::optional<EpochEntry> latest = metadata_.epochs().latest();
  const LeaderEpoch current = latest ? latest->epoch : kNoLeaderEpoch;
  const bool numbered = op.options.origin == AppendOrigin::kReplica;
  if (!numbered && op.options.leader_epoch && *op.options.leader_epoch != current) {
    const bool older = *op.options.leader_epoch < current;
    return make_error(older ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch,
                      "the log's leader epoch is " + std::to_string(current));
  }
  if (numbered && !op.input.batches.empty() &&
      op.input.batches.back().last_offset() - op.input.batches.front().base_offset >
          kRelativeOffsetMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the batches of one append span more offsets than a segment can hold")
        .with_offset(op.input.batches.front().base_offset);
  }
  std::int64_t bytes = 0;
  Offset next = log_end;
  for (std::size_t i = 0; i < op.input.batches.size(); ++i) {
    BatchHeader header = op.input.batches[i];
    if (numbered) {
      // A replica takes nothing from a leader it has not heard of (SEEN.md 15).
      if (op.options.leader_epoch && header.leader_epoch > *op.options.leader_epoch) break;
      if (header.base_offset < next) return not_next(header.base_offset, next);
    } else {
      if (next >= std::numeric_limits<Offset>::max() - header.last_offset_delta) {
        return make_error(ErrorCode::kOffsetOutOfRange, "no offsets are left").with_offset(next);
      }
      header.base_offset = next;
      header.leader_epoch = current;
    }
    next = header.next_offset();
    bytes += header.size_bytes();
    op.batches.push_back({header, op.input.markers[i]});
  }
  return bytes;
}

void LogCore::accept(AppendOp& op) {
  const Result<std::int64_t> bytes = place_offsets(op);
  if (!bytes.ok()) {
    op.answer(bytes.error());
    return;
  }
  if (op.batches.empty()) {  // nothing to store: an empty set, or all of it too new
    AppendResult nothing;
    nothing.log_start = log_start_;
    op.answer(nothing);
    return;
  }
  CheckContext context;
  context.origin = op.options.origin;
  context.guard = op.options.guard;
  context.transaction_version = op.options.transaction_version;
  Result<ProducerDecision> decision = producers_.check(op.batches, context);
  if (!decision.ok()) {
    op.answer(std::move(decision).error());
    return;
  }
  op.durable = metadata_.options().durability == Durability::kDurable ||
               op.options.durability == Durability::kDurable;
  if (const auto* duplicate = std::get_if<DuplicateBatch>(&*decision)) {
    answer_duplicate(op, *duplicate);
    return;
  }
  producers_.consume_guards(op.batches);
  // Else it is written after what is queued.
  if (writer_->nothing_queued()) {
    env_.shard->at_round_end(shared_from_this(), [this] { writer_->pump(); });
  }
  store_accepted(op, *bytes, std::get<ProducerUpdate>(*decision));
}

void LogCore::answer_duplicate(AppendOp& op, const DuplicateBatch& duplicate) {
  op.end = duplicate.last_offset + 1;
  op.result.first_offset = duplicate.first_offset;
  op.result.last_offset = duplicate.last_offset;
  op.result.duplicate = true;
  if (metadata_.options().timestamp_type == TimestampType::kLogAppendTime) {
    op.result.log_append_time = duplicate.timestamp;
  }
  if (op.options.durability == Durability::kDurable) writer_->request_sync();
  acks_.add_duplicate(op);
  publish();
  writer_->pump();
}

/// Starts a new segment when the append does not fit into the one that appends go to.
void LogCore::roll_for(const AppendOp& op, std::int64_t bytes) {
  AppendPlacer::Incoming incoming;
  incoming.bytes = bytes;
  incoming.last_offset = op.batches.back().header.last_offset();
  incoming.max_timestamp = op.input.max_timestamp;
  const Offset first = op.batches.front().header.base_offset;
  Offset new_base = checkpoints_.base_for(std::max(first, writer_->marks().accepted_end()));
  if (incoming.last_offset - new_base > kRelativeOffsetMax) new_base = first;
  // An empty active segment is left behind only when its base cannot hold the offset (H-053).
  const bool is_there = placer_.empty() && placer_.base_offset() == new_base;
  if (!is_there && placer_.roll_needed(incoming, metadata_.options(), *env_.clock)) {
    start_segment(new_base);
  }
}

/// Records the leader epochs that begin with these batches.
void LogCore::add_epochs(const AppendOp& op) {
  const std::optional<EpochEntry> latest = metadata_.epochs().latest();
  const auto is_known = [&](const ProducerInput& batch) {
    const LeaderEpoch epoch = batch.header.leader_epoch;
    return epoch < 0 || (latest && latest->epoch == epoch);
  };
  if (std::all_of(op.batches.begin(), op.batches.end(), is_known)) return;
  LeaderEpochCache epochs = metadata_.epochs();
  for (const ProducerInput& batch : op.batches) {
    if (batch.header.leader_epoch < 0) continue;
    epochs.assign(batch.header.leader_epoch, batch.header.base_offset);
  }
  metadata_.set_epochs(epochs);
  checkpoints_.save_epochs(epochs);
}

void LogCore::store_accepted(AppendOp& op, std::int64_t bytes, const ProducerUpdate& update) {
  roll_for(op, bytes);
  add_epochs(op);
  op.input.bytes.shrink(static_cast<std::size_t>(bytes));
  std::span<std::byte> rest = op.input.bytes.mutable_bytes();
  for (std::size_t i = 0; i < op.batches.size(); ++i) {
    const BatchHeader& header = op.batches[i].header;
    set_base_offset(rest, header.base_offset);
    set_leader_epoch(rest, header.leader_epoch);
    rest = rest.subspan(static_cast<std::size_t>(header.size_bytes()));
    if (placer_.place(header, metadata_.options().index_interval_bytes)) op.indexed.push_back(i);
  }
  const Offset first = op.batches.front().header.base_offset;
  op.end = op.batches.back().header.next_offset();
  op.result.first_offset = first;
  op.result.last_offset = op.end - 1;
  op.result.log_append_time = op.input.log_append_time;
  for (const ProducerState::Applied::Aborted& aborted : producers_.apply(update).aborted) {
    // In place before the stable offset can uncover it: readers take the offset first.
    accept_indexes_->txn->append({aborted.txn.producer_id, aborted.txn.first_offset,
                                  aborted.txn.last_offset, aborted.last_stable_offset});
    ++op.aborted;
  }
  const bool flush = op.end - writer_->marks().durable_end() >= metadata_.options().flush_messages;
  writer_->enqueue_write(std::move(op.input.bytes), op.end, op.durable || flush);
  unwritten_.push_back(&op);
  if (op.options.origin != AppendOrigin::kCoordinator) ++unwritten_data_;
  env_.shard->metrics().count_append(bytes);
}

/// I11: a segment is in the sidecar before its first byte when its base alone would mislead
/// recovery: behind a gap, which means lost batches elsewhere, and where the sidecar ends, at or
/// below which a segment that is not listed was made by another writer.
bool LogCore::must_be_listed(Offset base) const {
  const Offset data_end = checkpoints_.base_for(writer_->marks().accepted_end());
  return base > data_end || base == sidecar_offset_;
}

void LogCore::start_segment(Offset base) {
  SidecarSegment facts;
  facts.base_offset = base;
  RolledSegment rolled;
  rolled.segment = std::make_shared<LogSegment>(*env_.cache, directory() + '/' + file_stem(base),
                                                facts, metadata_.options().segment_index_bytes);
  rolled.indexes = std::make_shared<SegmentIndexes>();
  rolled.indexes->offset =
      std::make_unique<OffsetIndex>(base, metadata_.options().segment_index_bytes);
  rolled.indexes->time = std::make_unique<TimeIndex>(base, metadata_.options().segment_index_bytes);
  rolled.indexes->txn = std::make_unique<TxnIndex>(base);
  producers_.set_map_end(base);
  if (checkpoints_.wants_snapshot(base)) {
    rolled.snapshot = encode_producer_snapshot(producers_);
    checkpoints_.take_snapshot(base);
  }
  const bool listed = must_be_listed(base);
  writer_->enqueue_roll(base, listed);
  if (listed) {
    rolled.listed_by = std::make_unique<Sidecar>();
    fill_producers(*rolled.listed_by);
    sidecar_offset_ = base;
  }
  placer_ = AppendPlacer(facts, *rolled.indexes, env_.clock->wall_ms());
  accept_indexes_ = rolled.indexes;
  rolled_to_.push_back(std::move(rolled));
}

/// All of them went to one file, that of the segment which is the last in the list until the writer
/// has rolled.
void LogCore::on_writes_done(std::size_t count) {
  MetricsRecorder& metrics = env_.shard->metrics();
  const std::int64_t begin_ns = metrics.now_ns();
  last_append_ns_ = begin_ns;
  LogSegment& segment = *list_->segments.back();
  SidecarSegment facts = segment.facts();
  const std::int64_t bytes_before = facts.size;
  for (std::size_t i = 0; i < count; ++i) {
    AppendOp& op = *unwritten_.front();
    unwritten_.pop_front();
    if (op.options.origin != AppendOrigin::kCoordinator) --unwritten_data_;
    op.timer.end(metrics.queue, metrics.io_begun_ns());
    add_written(op, *segment.pinned_indexes(), facts);
    acks_.add_append(op);
  }
  bytes_since_sidecar_ += facts.size - bytes_before;
  segment.grow(facts);
  metrics.index.record(metrics.now_ns() - begin_ns);
}

void LogCore::on_roll_needed(Offset base) {
  ONCELOG_ASSERT(!rolled_to_.empty() && rolled_to_.front().segment->base_offset() == base);
  auto file = std::make_shared<Result<std::shared_ptr<File>>>(std::shared_ptr<File>());
  env_.shard->background(
      [&files = *env_.files, root = env_.root, directory = directory(), base, file] {
        *file = root->reserve().run(Reserve::Use::kLog,
                                    [&] { return create_segment_file(files, directory, base); });
      },
      [this, self = shared_from_this(), file] { finish_roll(std::move(*file)); });
}

/// The new file is there. Nothing is written to it yet, and before it everything is synced where
/// the sidecar has to list it.
void LogCore::finish_roll(Result<std::shared_ptr<File>> file) {
  if (!file.ok() || writer_->failed() || !rolled_to_.front().listed_by) {
    enter_segment(std::move(file));
    return;
  }
  const RolledSegment& rolled = rolled_to_.front();
  Sidecar sidecar = make_sidecar();
  sidecar.producers = std::move(rolled.listed_by->producers);
  sidecar.active.last_stable_offset = rolled.listed_by->active.last_stable_offset;
  sidecar.sealed.push_back(std::exchange(sidecar.active.segment, {}));
  sidecar.active.segment.base_offset = rolled.segment->base_offset();
  sidecar.active.offset = rolled.segment->base_offset();
  checkpoints_.save_sidecar(sidecar, nullptr, [this, file = std::move(file)](const Status& saved) {
    if (saved.ok()) {
      enter_segment(file);
    } else {
      enter_segment(saved.error());
    }
  });
}

/// The active segment is sealed, and the one that was created becomes the active one.
void LogCore::enter_segment(Result<std::shared_ptr<File>> file) {
  if (!file.ok() || writer_->failed()) {
    writer_->roll_done(std::move(file));
    return;
  }
  RolledSegment rolled = std::move(rolled_to_.front());
  rolled_to_.pop_front();
  const std::shared_ptr<LogSegment>& old = list_->segments.back();
  const SidecarSegment& facts = old->facts();
  LogCheckpoints::Seal seal;
  seal.segment = old;
  seal.indexes = old->pinned_indexes();
  seal.indexes->time->maybe_append(facts.largest_timestamp, facts.largest_timestamp_offset, true);
  seal.end = rolled.segment->base_offset();
  seal.snapshot = std::move(rolled.snapshot);
  checkpoints_.add_seal(std::move(seal));
  old->pin(nullptr, old->pinned_indexes());  // the file goes to the cache: few stay open (H-098)

  rolled.segment->pin(*file, rolled.indexes);
  auto list = std::make_shared<SegmentList>(*list_);
  list->segments.push_back(rolled.segment);
  list_ = list;
  view_.publish_segments(list);
  env_.notify(StoreEvent::Kind::kRolled, metadata_.name(),
              "segment " + std::to_string(rolled.segment->base_offset()));
  writer_->roll_done(std::move(file));
  if (rolled.done) rolled.done(list_->segments.back()->base_offset());
}

}  // namespace oncelog
