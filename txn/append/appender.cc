// The append path: from bytes on the calling thread to an accepted, queued batch, and what happens
// when its write has ended.
//
//   1 validate   caller's thread   shape, CRC, records, recompression     validate
//   2 place      shard             offsets, leader epoch                  place_offsets
//   3 check      shard             epochs, sequences, transactions        ProducerState::check
//   4 enqueue    shard             bytes move into the writer; a roll     store_accepted
//   5 apply      shard             the next append must see this one      ProducerState::apply
//   6 index      shard, written    offset and time index, header chain    on_writes_done
//
// Indexes come after the write, so that an index never points past written bytes (I4). State comes
// before it, with no way back: a failed write latches the log or has it loaded anew.
#include "txn/append/appender.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "oncelog/log_options.h"

#include "storage/format/batch_header.h"
#include "storage/io/shortage.h"

namespace oncelog {
namespace {

Error not_next(Offset first, Offset log_end) {
  return make_error(
             ErrorCode::kOffsetsOutOfOrder,
             "the batch's base offset is below the log end offset " + std::to_string(log_end))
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

Appender::Appender(const LogContext& log, LogCheckpoints& checkpoints, SidecarBuilder& sidecar,
                   LogTail& tail, SegmentRoller& roller)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      checkpoints_(checkpoints),
      sidecar_(sidecar),
      tail_(tail),
      roller_(roller) {}

void Appender::load(SegmentWriter::End end, JournalPlace journal, ProducerState producers) {
  const auto submit = [this](IoRequest request, Shard::IoDone done) {
    const bool has_markers_only = request.kind == IoRequest::Kind::kWrite && unwritten_data_ == 0;
    if (has_markers_only) return write_markers(std::move(request), done);
    env_.shard->submit(std::move(request), tasks_.keep_alive(), std::move(done));
  };
  const auto run_aside = [this](std::function<void()> work, std::function<void()> then) {
    env_.shard->background(
        std::move(work), [self = tasks_.keep_alive(), then = std::move(then)] { then(); },
        &env_.lane->flush_executor());
  };
  auto writer =
      std::make_unique<SegmentWriter>(*this, submit, run_aside, writer_options(), std::move(end));
  tail_.load(std::move(writer), std::move(producers));
  tail_.writer().use_journal(std::move(journal));
  roller_.load();
  reload_requested_ = false;
}

SegmentWriter::Options Appender::writer_options() const {
  SegmentWriter::Options options;
  options.unsynced_bytes_max = metadata_.options().unsynced_bytes_max;
  options.group_bytes_max = std::min<std::int64_t>(1 << 20, metadata_.options().unsynced_bytes_max);
  options.sync_before_roll = metadata_.options().durability == Durability::kDurable;
  // Zeros would take the space that markers need.
  const bool is_full = env_.root->reserve().is_full();
  options.zeros.commits_before = is_full ? kUnlimited : metadata_.options().zero_ahead_commits;
  options.zeros.file_bytes_max = metadata_.options().segment_bytes;
  return options;
}

Result<ValidatedAppend> Appender::validate(Buffer bytes, const AppendOptions& append) const {
  const LogOptions log = metadata_.copy_options();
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

void Appender::append(AppendOp& op) {
  if (const Status open = lifecycle_.check_writable(); !open.ok()) {
    op.answer(open.error());
    return;
  }
  if (refuse_on_full_disk(op)) return;
  const bool later = lifecycle_.is(LogPhase::kReloading) || lifecycle_.is(LogPhase::kSuspended);
  const auto bytes = static_cast<std::int64_t>(op.input.bytes.size());
  const std::int64_t queued = later ? deferred_bytes_ : tail_.writer().queued_bytes();
  const bool full = queued > 0 && queued + bytes > metadata_.options().queue_bytes_max;
  if (full && !op.may_wait) {
    op.answer(make_error(ErrorCode::kBusy, "the append queue is full: " + std::to_string(queued) +
                                               " bytes queued, queue.bytes.max is " +
                                               std::to_string(metadata_.options().queue_bytes_max))
                  .at(metadata_.directory()));
  } else if (later) {
    deferred_bytes_ += bytes;
    lifecycle_.defer([this, &op, bytes] {
      deferred_bytes_ -= bytes;
      append(op);
    });
  } else if (op.may_wait && (full || !waiting_.empty())) {
    waiting_.push_back(&op);  // behind those that wait already
  } else {
    accept(op);
  }
}

bool Appender::refuse_on_full_disk(AppendOp& op) const {
  const bool is_needed = op.options.origin == AppendOrigin::kCoordinator;
  if (is_needed || !env_.root->reserve().is_full()) return false;
  op.answer(
      make_error(ErrorCode::kDiskFull, "the disk is full: appends resume when space is available")
          .at(env_.root->path()));
  return true;
}

/// Gives the batches their offsets and leader epochs; returns how many bytes are to be stored.
Result<std::int64_t> Appender::place_offsets(AppendOp& op) const {
  const Offset log_end = tail_.ends().accepted_end();
  const std::optional<EpochEntry> latest = metadata_.epochs().latest();
  const LeaderEpoch current = latest ? latest->epoch : kNoLeaderEpoch;
  const bool numbered = op.options.origin == AppendOrigin::kReplica;
  if (!numbered && op.options.leader_epoch && *op.options.leader_epoch != current) {
    const bool older = *op.options.leader_epoch < current;
    return make_error(older ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch,
                      "the append has leader epoch " + std::to_string(*op.options.leader_epoch) +
                          ", but the current epoch is " + std::to_string(current));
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
        return make_error(ErrorCode::kOffsetOutOfRange,
                          "the batch would exceed the largest possible offset")
            .with_offset(next);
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

void Appender::accept(AppendOp& op) {
  const Result<std::int64_t> bytes = place_offsets(op);
  if (!bytes.ok()) {
    op.answer(bytes.error());
    return;
  }
  if (op.batches.empty()) {  // nothing to store: an empty set, or all of it too new
    AppendResult nothing;
    nothing.log_start = segments_.log_start();
    op.answer(nothing);
    return;
  }
  CheckContext context;
  context.origin = op.options.origin;
  context.guard = op.options.guard;
  context.transaction_version = op.options.transaction_version;
  Result<ProducerDecision> decision = tail_.producers().check(op.batches, context);
  if (!decision.ok()) {
    op.answer(std::move(decision).error());
    return;
  }
  op.durable = !op.defer_sync && (metadata_.options().durability == Durability::kDurable ||
                                  op.options.durability == Durability::kDurable);
  if (const auto* duplicate = std::get_if<DuplicateBatch>(&*decision)) {
    answer_duplicate(op, *duplicate);
    return;
  }
  tail_.producers().consume_guards(op.batches);
  // Else it is written after what is queued.
  if (tail_.writer().nothing_queued()) {
    env_.shard->at_round_end(tasks_.keep_alive(), [this] { tail_.writer().pump(); });
  }
  store_accepted(op, *bytes, std::get<ProducerUpdate>(*decision));
}

void Appender::answer_duplicate(AppendOp& op, const DuplicateBatch& duplicate) {
  op.end = duplicate.last_offset + 1;
  op.result.first_offset = duplicate.first_offset;
  op.result.last_offset = duplicate.last_offset;
  op.result.duplicate = true;
  if (metadata_.options().timestamp_type == TimestampType::kLogAppendTime) {
    op.result.log_append_time = duplicate.timestamp;
  }
  if (op.durable && op.end > tail_.ends().durable_end()) tail_.writer().request_sync();
  tail_.acks().add_duplicate(op);
  tail_.publish();
  tail_.writer().pump();
}

/// Records the leader epochs that begin with these batches.
void Appender::add_epochs(const AppendOp& op) {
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

void Appender::assign_leader_epoch(LeaderEpoch epoch, Done done) {
  Status open = lifecycle_.check_open();
  if (open.ok() && !lifecycle_.is_open()) {
    lifecycle_.defer([this, epoch, done = std::move(done)] { assign_leader_epoch(epoch, done); });
    return;
  }
  if (open.ok() && epoch < 0) {
    open = make_error(ErrorCode::kInvalidArgument,
                      "leader epoch " + std::to_string(epoch) + " is negative");
  }
  const std::optional<EpochEntry> latest = metadata_.epochs().latest();
  if (open.ok() && latest && epoch < latest->epoch) {
    open = make_error(ErrorCode::kFencedLeaderEpoch, "leader epoch " + std::to_string(epoch) +
                                                         " is older than the current epoch " +
                                                         std::to_string(latest->epoch));
  }
  if (!open.ok()) {
    done(open);
    return;
  }
  assigned_epoch_ = epoch;
  LeaderEpochCache epochs = metadata_.epochs();
  if (!epochs.assign(epoch, tail_.ends().accepted_end())) {
    checkpoints_.ensure_epochs_saved(std::move(done));
    return;
  }
  metadata_.set_epochs(epochs);
  checkpoints_.save_epochs(epochs, std::move(done));
}

void Appender::store_accepted(AppendOp& op, std::int64_t bytes, const ProducerUpdate& update) {
  roller_.roll_for(op, bytes);
  add_epochs(op);
  op.input.bytes.shrink(static_cast<std::size_t>(bytes));
  std::span<std::byte> rest = op.input.bytes.mutable_bytes();
  for (std::size_t i = 0; i < op.batches.size(); ++i) {
    const BatchHeader& header = op.batches[i].header;
    set_base_offset(rest, header.base_offset);
    set_leader_epoch(rest, header.leader_epoch);
    rest = rest.subspan(static_cast<std::size_t>(header.size_bytes()));
    if (roller_.place(header)) op.indexed.push_back(i);
  }
  const Offset first = op.batches.front().header.base_offset;
  op.end = op.batches.back().header.next_offset();
  op.result.first_offset = first;
  op.result.last_offset = op.end - 1;
  op.result.log_append_time = op.input.log_append_time;
  for (const ProducerState::Applied::Aborted& aborted : tail_.producers().apply(update).aborted) {
    // In place before the stable offset can uncover it: readers take the offset first.
    roller_.add_aborted({aborted.txn.producer_id, aborted.txn.first_offset, aborted.txn.last_offset,
                         aborted.last_stable_offset});
    ++op.aborted;
  }
  const bool flush = op.end - tail_.ends().durable_end() >= metadata_.options().flush_messages;
  tail_.writer().enqueue_write(std::move(op.input.bytes), op.end, op.durable || flush);
  unwritten_.push_back(&op);
  if (op.options.origin != AppendOrigin::kCoordinator) ++unwritten_data_;
  env_.shard->metrics().count_append(bytes);
}

void Appender::write_markers(IoRequest request, const Shard::IoDone& done) {
  const std::shared_ptr<void> self = tasks_.keep_alive();
  const auto again = [this, file = request.file, position = request.position,
                      done](std::vector<Buffer> buffers) {
    IoRequest same;
    same.file = file;
    same.position = position;
    same.buffers = std::move(buffers);
    write_markers(std::move(same), done);
  };
  env_.shard->submit(std::move(request), self, [this, self, again, done](IoCompletion&& ended) {
    if (ended.status.ok() || ended.status.error().code != ErrorCode::kDiskFull) {
      done(std::move(ended));
      return;
    }
    const auto failed = std::make_shared<IoCompletion>(std::move(ended));
    const auto has_space = std::make_shared<bool>(false);
    env_.shard->background(
        [root = env_.root, has_space] { *has_space = root->reserve().give(Reserve::Use::kLog); },
        [self, again, done, failed, has_space] {
          if (*has_space) {
            again(std::move(failed->buffers));
          } else {
            done(std::move(*failed));
          }
        });
  });
}

/// All of them went to one file, that of the segment which is the last in the list until the writer
/// has rolled.
void Appender::on_writes_done(std::size_t count) {
  MetricsRecorder& metrics = env_.shard->metrics();
  const std::int64_t begin_ns = metrics.now_ns();
  last_append_ns_ = begin_ns;
  LogSegment& segment = *segments_.active();
  SidecarSegment facts = segment.facts();
  const std::int64_t bytes_before = facts.size;
  for (std::size_t i = 0; i < count; ++i) {
    AppendOp& op = *unwritten_.front();
    unwritten_.pop_front();
    if (op.options.origin != AppendOrigin::kCoordinator) --unwritten_data_;
    op.timer.end(metrics.queue, metrics.io_begun_ns());
    add_written(op, *segment.pinned_indexes(), facts);
    tail_.acks().add_append(op);
  }
  sidecar_.on_written(facts.size - bytes_before);
  segment.grow(facts);
  metrics.index.record(metrics.now_ns() - begin_ns);
}

void Appender::on_progress() {
  if (!lifecycle_.is(LogPhase::kFailed) && !tail_.writer().failed()) {
    tail_.update_high_watermark();
    tail_.publish();
    checkpoints_.on_durable(tail_.ends().durable_end());
    resume();
  }
  if (tail_.writer().gathers()) {
    // From a message, so that whoever drives next, after callbacks, has work.
    env_.route->post([this, self = tasks_.keep_alive()] {
      env_.shard->at_round_end(self, [this] { tail_.writer().pump(); });
    });
  }
  tasks_.check_idle();
}

void Appender::resume() {
  while (!waiting_.empty() && lifecycle_.is_open() &&
         tail_.writer().queued_bytes() < metadata_.options().queue_bytes_max) {
    AppendOp& op = *waiting_.front();
    waiting_.pop_front();
    if (!refuse_on_full_disk(op)) accept(op);
  }
}

/// Answers the callers that wait for room.
void Appender::refuse_waiting(const Error& why) {
  RingQueue<AppendOp*> waiting = std::exchange(waiting_, {});
  for (; !waiting.empty(); waiting.pop_front())
    waiting.front()->answer(why);
}

void Appender::on_writer_failed(const Error& error) {
  if (lifecycle_.is(LogPhase::kFailed) || lifecycle_.is(LogPhase::kClosed)) return;
  Error reason = error;
  if (reason.path.empty()) reason.path = metadata_.directory();
  RingQueue<AppendOp*> unwritten = std::exchange(unwritten_, {});
  RingQueue<SegmentRoller::RolledSegment> rolled = roller_.take_pending();
  checkpoints_.drop_seals();
  const bool is_full = error.code == ErrorCode::kDiskFull;
  const bool reloads = (is_full || is_shortage(error)) &&
                       (lifecycle_.is_open() || lifecycle_.is(LogPhase::kReloading));
  unwritten_data_ = 0;
  if (reloads) {
    lifecycle_.transition(LogPhase::kReloading);
    if (is_full) {
      env_.root->reserve().set_full();
      env_.notify(StoreEvent::Kind::kDiskFull, metadata_.name(), to_string(reason));
    }
  } else if (reason.code == ErrorCode::kNotOpen || is_shortage(reason)) {
    // The log is abandoned or closing, and the disk is not at fault.
    lifecycle_.fail(reason);
  } else {
    Error failure = reason;
    if (failure.code != ErrorCode::kDiskFull) failure.code = ErrorCode::kIo;
    lifecycle_.fail(failure);
    lifecycle_.latch_failure();
    env_.notify(StoreEvent::Kind::kFailed, metadata_.name(), to_string(reason));
  }
  tail_.acks().fail(reason);
  for (; !unwritten.empty(); unwritten.pop_front())
    unwritten.front()->answer(reason);
  refuse_waiting(reason);
  for (; !rolled.empty(); rolled.pop_front()) {
    if (rolled.front().done) rolled.front().done(reason);
  }
  if (reloads) {
    // A roll and a compaction swap may both fail before the reload starts.
    if (std::exchange(reload_requested_, true)) return;
    tasks_.when_idle([this] { lifecycle_.request_reload(); });
  } else {
    tail_.acks().fail_polls(reason);
    lifecycle_.run_deferred();
    tasks_.check_idle();  // who waits may have waited for just this
  }
}

void Appender::stop(const Error& why) {
  tail_.writer().abandon(why);
  on_writer_failed(why);
}

}  // namespace oncelog
