// The append path has these steps:
//
//   1 validate     structure, CRC, records, recompression   LogCore::validate, by the caller
//   2 assign       offsets and leader epoch                 assign_offsets
//   3 check        producer state, then expected offset     check_and_store
//   4 enqueue      roll if needed, queue the bytes          store_accepted
//   5 apply        producer state, for the next append      ProducerState::apply
//   6 write        one write or journal entry per group     CommitPipeline::run_round
//   7 index        offset and time index, header chain      on_writes_done
//   8 sync         the segment, or the journal              CommitPipeline::run_round
//   9 acknowledge  in offset order                          AckQueue::advance
//
// Steps 3 and 5 have a short form for a batch that continues its producer's sequence. Indexing
// follows the write or the frame's submission, so that an index never points past the readable
// bytes (I4). Producer state changes before the write and has no rollback: a failed write takes the
// log offline or reloads it.
#include "txn/log/append/appender.h"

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

#include "storage/base/assert.h"
#include "storage/format/batch_header.h"
#include "storage/io/shortage.h"
#include "txn/log/append/append_condition.h"
#include "txn/log/append/linked_io.h"

namespace oncelog {
namespace {

Error offset_below_log_end(Offset first, Offset log_end) {
  return make_error(
             ErrorCode::kOffsetsOutOfOrder,
             "the batch's base offset is below the log end offset " + std::to_string(log_end))
      .with_offset(first);
}

/// Rejects a fetch response that a newer epoch has overtaken. Older batches that are fetched in a
/// later epoch are accepted, because a follower's latest epoch may be one that never had a batch.
Status check_replica_epoch(const AppendOp& op, LeaderEpoch current, bool is_leader) {
  const auto check = [current](LeaderEpoch epoch) -> Status {
    if (epoch < 0 || epoch >= current) return {};
    return make_error(ErrorCode::kFencedLeaderEpoch,
                      "the replica append has leader epoch " + std::to_string(epoch) +
                          ", but the current epoch is " + std::to_string(current));
  };
  const LeaderEpoch fetched_in = op.options.leader_epoch.value_or(current);
  ONCELOG_TRY(check(fetched_in));
  if (!is_leader || fetched_in > current) return {};
  for (const ValidatedBatch& batch : op.input.batches)
    ONCELOG_TRY(check(batch.header.leader_epoch));
  return {};
}

/// Indexes the batches of a written append, and adds them to their segment's summary.
void add_written(const AppendOp& op, const std::shared_ptr<SegmentIndexes>& indexes,
                 SidecarSegment& summary) {
  const std::size_t* indexed = op.indexed.begin();
  for (std::size_t i = 0; i < op.input.batches.size(); ++i) {
    const BatchHeader& header = op.input.batches[i].header;
    if (summary.size == 0) summary.first_batch_timestamp = header.max_timestamp;
    if (header.max_timestamp > summary.largest_timestamp) {
      summary.largest_timestamp = header.max_timestamp;
      summary.largest_timestamp_offset = header.last_offset();
    }
    if (indexed != op.indexed.end() && *indexed == i) {
      ++indexed;
      indexes->offset->append(header.last_offset(), summary.size);
      indexes->time->maybe_append(summary.largest_timestamp, summary.largest_timestamp_offset);
    }
    encode_header(header, summary.last_batch_header);
    summary.headers_hash = chain_header(summary.headers_hash, summary.last_batch_header);
    summary.last_batch_position = summary.size;
    summary.last_offset = header.last_offset();
    summary.size += header.size_bytes();
  }
  for (std::uint32_t i = 0; i < op.aborted; ++i)
    add_aborted(summary, indexes->txn->entry(summary.aborted_count));
}

void submit_for_log(const LogEnvironment& env, const LogTasks& tasks, IoRequest&& request,
                    Shard::IoDone done) {
  if (!tasks.is_linked() || !env.shard->io().has_threads())
    return env.shard->submit(std::move(request), tasks.keep_alive(), std::move(done));
  submit_linked(*env.shard, env.maintenance->linked_executor(), std::move(request),
                tasks.keep_alive(), std::move(done));
}

}  // namespace

// NOLINTNEXTLINE(readability-function-size): one reference for each part that it uses.
Appender::Appender(const LogContext& log, DerivedFileWriter& derived_files, SidecarBuilder& sidecar,
                   LogWriter& writer, SegmentRoller& roller, const LogReader& reader,
                   std::function<void(bool is_early)> on_tail_requested)
    : hot_(log.hot),
      env_(log.env),
      segments_(log.segments),
      derived_files_(derived_files),
      sidecar_(sidecar),
      writer_(writer),
      roller_(roller),
      last_append_ns_(env_.clock->monotonic_ns()),  // or the work of idle logs would delay a start
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      gate_(log.gate),
      on_tail_requested_(std::move(on_tail_requested)),
      duplicates_(log, writer, reader) {}

void Appender::load(SegmentWriter::End end, ProducerState producers) {
  const Result<FileStat> stat = end.file->stat();
  tasks_.set_linked(stat.ok() && !env_.data_dir->is_on_same_file_system(*stat));
  const auto submit = [this](IoRequest request, Shard::IoDone done) {
    const bool has_markers_only = request.kind == IoRequest::Kind::kWrite && unwritten_data_ == 0;
    if (has_markers_only) return write_markers(std::move(request), done, {Reserve::Use::kLog});
    submit_for_log(env_, tasks_, std::move(request), std::move(done));
  };
  const auto run_in_background = [this](std::function<void()> work, std::function<void()> then) {
    env_.shard->background(
        std::move(work), [self = tasks_.keep_alive(), then = std::move(then)] { then(); },
        tasks_.executor_for(&env_.maintenance->flush_executor()));
  };
  writer_.load(std::move(producers), *this, *env_.pipeline, submit, run_in_background,
               writer_options(), std::move(end));
  roller_.load();
}

SegmentWriter::Options Appender::writer_options() const {
  SegmentWriter::Options options;
  options.unsynced_bytes_max = metadata_.options().unsynced_bytes_max;
  options.group_bytes_max = std::min<std::int64_t>(1 << 20, metadata_.options().unsynced_bytes_max);
  options.is_durable = metadata_.options().durability == Durability::kDurable;
  options.is_linked = tasks_.is_linked();
  // Zeros would take the space that markers need.
  const bool is_full = env_.data_dir->reserve().is_full();
  options.zeros.commits_before = is_full ? kUnlimited : metadata_.options().zero_ahead_commits;
  options.zeros.file_bytes_max = metadata_.options().segment_bytes;
  return options;
}

void Appender::append(AppendOp& op) {
  if (!hot_.is_writable_now()) return admit(op);
  const bool has_room = writer_.segment_writer().queued_bytes() == 0 && waiting_.empty() &&
                        !env_.data_dir->reserve().is_full() && env_.data_dir->format().is_stored();
  has_room && !hot_.is_linked ? accept(op) : admit(op);
}

/// Of the appends that wait for their write; 0 if there are none.
std::int64_t Appender::queue_memory_bytes() const {
  const std::int64_t bytes = writer_.segment_writer().queued_bytes();
  return bytes == 0 ? 0 : bytes + static_cast<std::int64_t>(unwritten_data_) * kAppendOverheadBytes;
}

/// Refuses, holds or accepts an append to a log that is busy or not open.
void Appender::admit(AppendOp& op) {
  const std::int64_t queued = queue_memory_bytes();
  if (const Status room = check_room(op, queued); !room.ok()) return refuse(op, room.error());
  ONCELOG_ASSERT(lifecycle_.is_open());
  is_queue_full(queued) ? waiting_.push_back(op) : accept(op);  // keeps blocked callers in order
}

/// The size of the next append does not count, or small ones could keep a larger one out for ever.
bool Appender::is_queue_full(std::int64_t queued) const {
  return queued + kAppendOverheadBytes > metadata_.options().queue_bytes_max ||
         (lifecycle_.is_open() && !waiting_.empty());
}

Status Appender::check_room(const AppendOp& op, std::int64_t queued) const {
  ONCELOG_TRY(lifecycle_.check_appendable());
  ONCELOG_TRY(check_space(op));
  if (op.may_wait) return {};
  if (is_queue_full(queued)) {
    return make_error(ErrorCode::kBusy, "the append queue is full: " + std::to_string(queued) +
                                            " bytes queued, queue.bytes.max is " +
                                            std::to_string(metadata_.options().queue_bytes_max))
        .at(metadata_.directory());
  }
  if (tasks_.is_linked() && (queued > 0 || !writer_.segment_writer().quiet()) &&
      env_.shard->append_budget().is_half_used()) {
    return make_error(ErrorCode::kBusy,
                      "the append queue is full: logs on another file system may use half of "
                      "their shard's queue_memory_bytes (queue.memory.bytes)")
        .at(metadata_.directory());
  }
  return {};
}

Status Appender::check_space(const AppendOp& op) const {
  const bool is_coordinator = op.options.origin == AppendOrigin::kCoordinator;
  if (is_coordinator) return {};
  if (!env_.data_dir->reserve().is_full()) {
    // This writes only in an offline tool, or if the disk was full at the directory's first open.
    FormatVersion& format = env_.data_dir->format();
    Status stored = format.is_stored() ? Status{} : format.store_if_room();
    if (stored.ok() || stored.error().code != ErrorCode::kDiskFull) return stored;
    env_.data_dir->reserve().set_full();
  }
  std::string message = "the disk is full: appends resume when space is available";
  if (metadata_.options().cleanup_compact)
    message += "; with the program stopped, `oncelog compact` frees this log's obsolete records";
  return make_error(ErrorCode::kDiskFull, std::move(message)).at(env_.data_dir->path());
}

void Appender::note_refusal(const AppendOp& op, const Error& error) {
  if (op.options.origin != AppendOrigin::kClient || !is_retried_by_clients(error.code)) return;
  if (!op.input.batches.empty()) return refused_.add(op.input.batches.front().header);
  // The batch is invalid, or has not been validated yet.
  const Result<RecordBatchView> batch = RecordBatchView::parse(op.bytes.bytes());
  if (batch.ok()) refused_.add(batch->header());
}

void Appender::refuse(AppendOp& op, Error error) {
  note_refusal(op, error);
  op.complete(std::move(error));
}

/// Assigns offsets and leader epochs to the batches. Returns the number of bytes to store.
Result<std::int64_t> Appender::assign_offsets(AppendOp& op) const {
  const Offset log_end = writer_.ends().accepted_end();
  const LeaderEpoch current = hot_.latest_epoch;
  const bool is_replica_append = op.options.origin == AppendOrigin::kReplica;
  if (!is_replica_append && leadership_.has_resigned()) return resigned_error();
  if (!is_replica_append && op.options.leader_epoch && *op.options.leader_epoch != current) {
    const bool older = *op.options.leader_epoch < current;
    return make_error(older ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch,
                      "the append has leader epoch " + std::to_string(*op.options.leader_epoch) +
                          ", but the current epoch is " + std::to_string(current));
  }
  if (is_replica_append)
    ONCELOG_TRY(check_replica_epoch(op, current, leadership_.has_led_since(current)));
  if (is_replica_append && !op.input.batches.empty() &&
      op.input.batches.back().header.last_offset() - op.input.batches.front().header.base_offset >
          kRelativeOffsetMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the batches of one append span more offsets than a segment can hold")
        .with_offset(op.input.batches.front().header.base_offset);
  }
  std::int64_t bytes = 0;
  Offset next = log_end;
  for (std::size_t i = 0; i < op.input.batches.size(); ++i) {
    BatchHeader& header = op.input.batches[i].header;
    if (is_replica_append) {
      // As in Kafka, a follower silently drops batches newer than its fetch's leader epoch.
      if (op.options.leader_epoch && header.leader_epoch > *op.options.leader_epoch) {
        op.input.batches.truncate(i);
        break;
      }
      if (header.base_offset < next) return offset_below_log_end(header.base_offset, next);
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
  }
  return bytes;
}

/// Refuses `op` unless the log meets its condition, if it has one.
bool Appender::passes_condition(AppendOp& op) {
  const std::optional<Offset>& expected = op.options.expected_offset;
  if (!expected || meets_condition(writer_, *expected)) return true;
  explain_unmet_condition(writer_, metadata_, *expected,
                          [this, &op](Error error) { refuse(op, std::move(error)); });
  return false;
}

void Appender::accept(AppendOp& op) {
  // A replica's append is never a duplicate, and a conflict would otherwise fail as a wrong offset.
  if (op.options.origin == AppendOrigin::kReplica && !passes_condition(op)) return;
  const Result<std::int64_t> bytes = assign_offsets(op);
  if (!bytes.ok()) return refuse(op, bytes.error());
  if (op.input.batches
          .empty()) {  // the input was empty, or its first batch has too new a leader epoch
    AppendResult nothing;
    nothing.log_start = writer_.acks().log_start(segments_.local_start());
    op.complete(nothing);
    return;
  }
  op.durable = !op.defer_sync && (hot_.is_durable || op.options.durability == Durability::kDurable);
  ProducerState& producers = writer_.producers();
  refused_.drop_known(producers.producers());
  const BatchHeader& header = op.input.batches.front().header;
  if (op.input.batches.size() > 1 || op.options.expected_offset) return check_and_store(op, *bytes);
  KnownProducer* const producer = producers.find_continued(header);
  if (producer == nullptr && header.has_producer()) return check_and_store(op, *bytes);
  store_accepted(op, *bytes);
  producer != nullptr ? producers.apply_continued(*producer, header, env_.clock->wall_ms())
                      : producers.set_map_end(op.end);
}

/// Whether a client's batch would overtake a refused one that the producer state knows nothing of.
Status Appender::check_overtaking(const AppendOp& op) {
  const BatchHeader& header = op.input.batches.front().header;
  if (op.options.origin != AppendOrigin::kClient || !header.has_producer()) return {};
  const bool is_known = writer_.producers().producers().find(header.producer_id) != nullptr;
  return is_known ? Status() : refused_.check(header);
}

void Appender::check_and_store(AppendOp& op, std::int64_t bytes) {
  CheckContext context;
  context.origin = op.options.origin;
  context.guard = op.options.guard;
  context.transaction_version = op.options.transaction_version;
  Result<ProducerDecision> decision = writer_.producers().check(op.input.batches, context);
  if (!decision.ok()) return refuse(op, std::move(decision).error());
  if (const auto* original = std::get_if<DuplicateBatch>(&*decision))
    return duplicates_.add(op, *original);
  if (const Status order = check_overtaking(op); !order.ok()) return refuse(op, order.error());
  if (!passes_condition(op)) return;
  auto& update = std::get<ProducerUpdate>(*decision);
  for (const ProducerUpdate::Working& producer : update.producers)
    refused_.on_stored(producer.producer_id);
  writer_.producers().consume_guards(op.input.batches);
  store_accepted(op, bytes);
  update.append_ms = env_.clock->wall_ms();
  for (OngoingTxn& started : update.started)
    started.since_ms = update.append_ms;  // a producer's timestamps may be event times
  for (const ProducerState::Applied::Aborted& aborted : writer_.producers().apply(update).aborted) {
    // Added before the last stable offset advances, because readers load that offset first.
    roller_.add_aborted({aborted.txn.producer_id, aborted.txn.first_offset, aborted.txn.last_offset,
                         aborted.last_stable_offset});
    ++op.aborted;
  }
}

LeaderEpochCache Appender::epochs_after(const AppendOp& op, LeaderEpoch epoch_min) const {
  LeaderEpochCache epochs = metadata_.epochs();
  if (op.options.origin != AppendOrigin::kReplica) return epochs;
  const Offset end = writer_.ends().accepted_end();
  for (const ValidatedBatch& batch : op.input.batches) {
    const BatchHeader& header = batch.header;
    if (header.leader_epoch < epoch_min || header.base_offset < end) continue;
    // An epoch without batches goes first, or `assign` would move the start of the previous one.
    if (&batch == &op.input.batches.front() && header.leader_epoch < metadata_.latest_epoch())
      epochs.truncate_from_end(derived_files_.base_for(end));
    epochs.assign(header.leader_epoch, header.base_offset);
  }
  return epochs;
}

/// Records the leader epochs that begin with these batches.
void Appender::add_epochs(const AppendOp& op) {
  const std::optional<EpochEntry> latest = metadata_.epochs().latest();
  const auto is_known = [&](const ProducerInput& batch) {
    const LeaderEpoch epoch = batch.header.leader_epoch;
    return epoch < 0 || (latest && latest->epoch == epoch);
  };
  if (std::all_of(op.input.batches.begin(), op.input.batches.end(), is_known)) return;
  const LeaderEpochCache epochs = epochs_after(op, 0);
  metadata_.set_epochs(epochs);
  if (!derived_files_.has_saved(epochs)) derived_files_.save_epochs(epochs);
}

void Appender::assign_leader_epoch(LeaderEpoch epoch, Done done) {
  Status open = lifecycle_.check_open();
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
  if (open.ok() && leadership_.has_resigned() && epoch <= leadership_.assigned_epoch()) {
    open =
        make_error(ErrorCode::kFencedLeaderEpoch, "cannot lead in epoch " + std::to_string(epoch) +
                                                      " after resigning from epoch " +
                                                      std::to_string(leadership_.assigned_epoch()));
  }
  if (!open.ok()) {
    done(open);
    return;
  }
  leadership_.assign(epoch);
  const Offset start = writer_.ends().accepted_end();
  // If an earlier append fails, the reload moves the start of the epoch.
  Done settle = [this, self = tasks_.keep_alive(), start,
                 done = std::move(done)](const Status& saved) {
    if (!saved.ok()) return done(saved);
    writer_.when_settled(start, done);
  };
  LeaderEpochCache epochs = metadata_.epochs();
  if (!epochs.assign(epoch, start)) {
    derived_files_.ensure_epochs_saved(std::move(settle));
    return;
  }
  metadata_.set_epochs(epochs);
  derived_files_.save_epochs(epochs, std::move(settle));
}

Error Appender::resigned_error() const {
  return make_error(ErrorCode::kNotLeader,
                    "the log has resigned its leadership, and no new leader epoch is assigned")
      .at(metadata_.directory());
}

void Appender::stop_leading() {
  leadership_.resign();
  writer_.polls().fail_leader_polls(resigned_error());
}

void Appender::resign_leadership(const Done& done) {
  stop_leading();
  if (const Status open = lifecycle_.check_open(); !open.ok()) return done(open);
  writer_.when_settled(writer_.ends().accepted_end(), done);
}

/// Followers compare only epochs and offsets, so they would not notice other batches in their
/// place.
void Appender::on_exposed_discarded() {
  if (leadership_.has_resigned()) return;
  leadership_.assign(std::max(leadership_.assigned_epoch(), metadata_.latest_epoch()));
  stop_leading();
}

void Appender::when_replicated(LongPoll poll, LeaderEpoch epoch) {
  if (lifecycle_.check_open().ok() && !leadership_.has_led_since(epoch)) {
    poll.done(make_error(ErrorCode::kNotLeader,
                         "the log has not been the leader since epoch " + std::to_string(epoch))
                  .at(metadata_.directory()));
    return;
  }
  poll.needs_leadership = true;
  writer_.when(std::move(poll));
}

void Appender::when_leading(LongPoll poll) {
  if (lifecycle_.check_open().ok() && leadership_.has_resigned())
    return poll.done(resigned_error());
  poll.needs_leadership = true;
  writer_.when(std::move(poll));
}

void Appender::store_accepted(AppendOp& op, std::int64_t bytes) {
  ONCELOG_ASSERT(!op.input.batches.empty());
  roller_.roll_for(op, bytes);
  if (op.options.origin == AppendOrigin::kReplica) add_epochs(op);
  op.bytes.shrink(static_cast<std::size_t>(bytes));
  std::span<std::byte> rest = op.bytes.mutable_bytes();
  for (std::size_t i = 0; i < op.input.batches.size(); ++i) {
    const BatchHeader& header = op.input.batches[i].header;
    set_base_offset(rest, header.base_offset);
    set_leader_epoch(rest, header.leader_epoch);
    rest = rest.subspan(static_cast<std::size_t>(header.size_bytes()));
    if (roller_.place(header)) op.indexed.push_back(i);
    if (const ContentHash hash = op.input.batches[i].content_hash; hash != kNoContentHash)
      writer_.producers().recent_batches().add(header, hash);
  }
  const Offset first = op.input.batches.front().header.base_offset;
  op.end = op.input.batches.back().header.next_offset();
  op.result.first_offset = first;
  op.result.last_offset = op.end - 1;
  op.result.log_append_time = op.input.log_append_time;
  const bool flush = op.end - writer_.ends().durable_end() >= hot_.flush_messages;
  op.wants_commit = op.durable || flush;
  writer_.segment_writer().enqueue_write(op);
  if (op.options.origin != AppendOrigin::kCoordinator) ++unwritten_data_;
  env_.shard->metrics().count_append(bytes);
}

/// Writes transaction markers. If the disk is full, releases reserved space and retries.
void Appender::write_markers(IoRequest request, const Shard::IoDone& done, Reserve::Demand demand) {
  struct Retry {
    IoCompletion failed;
    Reserve::Demand demand;
    bool has_space = false;
  };
  const std::shared_ptr<void> self = tasks_.keep_alive();
  const auto again = [this, file = request.file, position = request.position, done](Retry& retry) {
    if (!retry.has_space) return done(std::move(retry.failed));
    IoRequest same;
    same.file = file;
    same.position = position;
    same.buffers = std::move(retry.failed.buffers);
    write_markers(std::move(same), done, retry.demand);
  };
  const auto on_written = [this, self, again, done, demand](IoCompletion&& ended) {
    if (ended.status.ok() || ended.status.error().code != ErrorCode::kDiskFull)
      return done(std::move(ended));
    const auto retry = std::make_shared<Retry>(Retry{std::move(ended), demand});
    env_.shard->background(
        [data_dir = env_.data_dir, retry] {
          retry->has_space = data_dir->reserve().release_piece(retry->demand);
        },
        [self, again, retry] { again(*retry); });
  };
  submit_for_log(env_, tasks_, std::move(request), on_written);
}

void Appender::prefetch_progress() const {
  prefetch_lines<2>(&hot_.is_durable);
  prefetch_lines<3>(&segments_);
  prefetch_lines<4>(&writer_);
  prefetch_lines<1>(&sidecar_);  // and the end of `derived_files_`
}

void Appender::prefetch_indexing(int step) const {
  if (step == 0) {
    prefetch_lines<1>(&segments_);
    prefetch_lines<1>(&sidecar_);
  }
  if (step == 1) segments_.active_segment().prefetch();
  QueuedWrite* const next = writer_.segment_writer().appends().next_to_index();
  if (next != nullptr && !op_of(*next).indexed.empty()) roller_.prefetch_indexes(step);
}

/// All these appends are in the active segment, which changes only when the writer rolls.
void Appender::on_writes_done(bool staged) {
  AppendList& appends = writer_.segment_writer().appends();
  QueuedWrite* const first = appends.next_to_index();
  ONCELOG_ASSERT(first != nullptr);
  MetricsRecorder& metrics = env_.shard->metrics();
  // A frame can have a write for each of many logs, so only a sample of those is timed.
  const bool is_timed = !staged || op_of(*first).timer.is_sampled();
  const std::int64_t begin_ns = is_timed ? metrics.now_ns() : metrics.round_ns();
  last_append_ns_ = begin_ns;
  LogSegment& segment = segments_.active_segment();
  const std::int64_t bytes_before = segment.summary().size;
  segment.grow([&](SidecarSegment& summary) {
    while (appends.next_to_index() != nullptr) {
      AppendOp& op = op_of(appends.index());
      if (op.options.origin != AppendOrigin::kCoordinator) --unwritten_data_;
      staged ? op.timer.await_frame(metrics) : op.timer.end(metrics.queue, metrics.io_begun_ns());
      add_written(op, segment.pinned_indexes(), summary);
      op.bytes = Buffer();
    }
  });
  sidecar_.on_written(segment.summary().size - bytes_before);
  if (is_timed) metrics.index.record(metrics.now_ns() - begin_ns);
  writer_.on_readable(segment.summary().last_offset + 1, staged);
}

void Appender::on_progress() {
  if (hot_.phase != LogPhase::kFailed && !writer_.segment_writer().failed()) {
    writer_.update_high_watermark();
    writer_.publish();
    derived_files_.on_durable(writer_.ends().synced_end());
    if (has_waiting()) resume();
  }
  const std::int64_t tick_ns = next_tick_ns();
  if (tick_ns < hot_.timer_due_ns || !hot_.idle_waiters.empty()) tasks_.check_idle(tick_ns);
}

/// A log whose durable batches wait for the write of its tail has no periodic work. That write
/// wakes its timer.
std::int64_t Appender::next_tick_ns() const {
  const Watermarks& ends = writer_.ends();
  if (ends.file_end() >= ends.staged_end()) return kNextTick;
  return ends.durable_end() < ends.staged_end() ? last_append_ns_ + kJournalTickNs : kNoDeadline;
}

void Appender::resume() {
  while (!waiting_.empty() && lifecycle_.is_open() &&
         queue_memory_bytes() < metadata_.options().queue_bytes_max) {
    AppendOp& op = waiting_.pop_front();
    const Status space = check_space(op);
    space.ok() ? accept(op) : refuse(op, space.error());
  }
}

/// Fails the appends that wait for room in the queue.
void Appender::fail_waiting(const Error& why) {
  AppendQueue waiting = std::exchange(waiting_, {});
  while (!waiting.empty())
    refuse(waiting.pop_front(), why);
}

void Appender::on_writer_failed(const Error& error) {
  if (lifecycle_.is(LogPhase::kFailed) || lifecycle_.is(LogPhase::kClosed)) return;
  Error reason = error;
  if (reason.path.empty()) reason.path = metadata_.directory();
  RingQueue<SegmentRoller::RolledSegment> rolled = roller_.take_pending();
  derived_files_.drop_seals();  // cancels the pending index writes of rolled segments
  const bool is_full = error.code == ErrorCode::kDiskFull;
  const bool reloads = (is_full || is_shortage(error)) &&
                       (lifecycle_.is_open() || lifecycle_.is(LogPhase::kReloading));
  unwritten_data_ = 0;
  if (reloads) {
    lifecycle_.start_reload();
    if (is_full) {
      env_.data_dir->reserve().set_full();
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
  // A reload discards these batches, and forgets a producer that has no other.
  for (QueuedWrite* next = writer_.segment_writer().appends().oldest(); next != nullptr;
       next = next->next_write)
    note_refusal(op_of(*next), reason);
  writer_.acks().fail(writer_.segment_writer().appends(), reason);
  fail_waiting(reason);
  for (; !rolled.empty(); rolled.pop_front()) {
    if (rolled.front().done) rolled.front().done(reason);
  }
  if (!reloads) {
    writer_.polls().fail(reason);
    gate_.dispatch();
  }
  tasks_.check_idle();  // the failure may have made the log idle
}

void Appender::stop(const Error& why) {
  const bool can_reload = lifecycle_.is_open() || lifecycle_.is(LogPhase::kReloading);
  if (can_reload && writer_.segment_writer().fail_after_frames(why))
    return lifecycle_.start_reload();
  writer_.segment_writer().abandon(why);
  on_writer_failed(why);
}

}  // namespace oncelog
