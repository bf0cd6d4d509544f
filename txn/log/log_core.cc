// Log core: taking over a loaded log, publishing, waiting for quiet, failing.
#include "txn/log/log_core.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/segment/file_names.h"
#include "txn/append/log_journal.h"
#include "txn/segment/segment_files.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

/// Keeps what memory knew of a producer's older batches when the files (a snapshot holds one batch
/// per producer) brought back the same last batch.
void keep_cached_batches(const ProducerState& before, ProducerState& loaded) {
  std::vector<std::pair<ProducerId, ProducerEntry>> restored;
  for (const auto& [id, entry] : loaded.producers()) {
    const std::optional<ProducerEntry> old = before.find(id);
    if (!old || old->epoch != entry.epoch || entry.batch_count == 0) continue;
    ProducerEntry merged = entry;
    merged.batch_count = 0;
    for (const ProducerBatch& batch : old->cached()) {
      if (batch.last_offset <= entry.cached().back().last_offset) merged.add(batch);
    }
    const bool same_end =
        merged.batch_count > entry.batch_count && merged.cached().back() == entry.cached().back();
    if (same_end) restored.emplace_back(id, merged);
  }
  for (const auto& [id, entry] : restored)
    loaded.replace_batches(id, entry);
}

}  // namespace

LogCore::LogCore(const LogEnvironment& env, TopicPartition name, std::string directory,
                 const LogOptions& options)
    : env_(env),
      metadata_(std::move(name), std::move(directory), options),
      reader_(view_, metadata_,
              [this] {
                return ask<std::vector<OngoingTxn>>(shard(), [this] { return undecided_txns(); });
              }),
      checkpoints_(
          env_, metadata_, [this] { return shared_from_this(); }, [this] { check_idle(); }),
      upkeep_(*this) {}

RecoverOptions recover_options_of(const LogOptions& options) {
  RecoverOptions recover;
  recover.on_damage = options.on_damage;
  recover.on_holed_tail = options.on_holed_tail;
  recover.index_interval_bytes = options.index_interval_bytes;
  recover.segment_index_bytes = options.segment_index_bytes;
  recover.producers = producer_options_of(options);
  return recover;
}

ProducerStateOptions producer_options_of(const LogOptions& options) {
  ProducerStateOptions producers;
  producers.expiration_ms = options.producer_expiration_ms;
  producers.producers_max = options.producers_max;
  producers.verification = options.txn_verification;
  return producers;
}

SegmentWriter::Options LogCore::writer_options() const {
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

Status LogCore::install(LoadedLog loaded) {
  ONCELOG_ASSERT(!loaded.segments.empty());
  auto list = std::make_shared<SegmentList>();
  list->damaged = loaded.damaged;
  list->gaps = metadata_.options().cleanup_compact ? std::vector<GapFinding>{} : loaded.report.gaps;
  for (LoadedSegment& segment : loaded.segments) {
    const std::string stem = directory() + '/' + file_stem(segment.facts.base_offset);
    list->segments.push_back(std::make_shared<LogSegment>(*env_.cache, stem, segment.facts,
                                                          metadata_.options().segment_index_bytes));
  }
  LoadedSegment& active = loaded.segments.back();
  auto indexes = std::make_shared<SegmentIndexes>();
  indexes->offset = std::move(active.offset_index);
  indexes->time = std::move(active.time_index);
  indexes->txn = std::move(active.txn_index);
  const std::shared_ptr<LogSegment>& segment = list->segments.back();
  const OpenMode mode = loaded.read_only ? OpenMode::kRead : OpenMode::kReadWrite;
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     env_.files->open(segment->path(".log"), mode));
  segment->pin(file, indexes);

  const auto submit = [this](IoRequest request, Shard::IoDone done) {
    const bool has_markers_only = request.kind == IoRequest::Kind::kWrite && unwritten_data_ == 0;
    if (has_markers_only) return write_markers(std::move(request), done);
    env_.shard->submit(std::move(request), shared_from_this(), std::move(done));
  };
  const auto run_aside = [this](std::function<void()> work, std::function<void()> then) {
    env_.shard->background(std::move(work),
                           [self = shared_from_this(), then = std::move(then)] { then(); });
  };
  writer_ =
      std::make_unique<SegmentWriter>(*this, submit, run_aside, writer_options(),
                                      SegmentWriter::End{file, active.facts.size, loaded.log_end});
  writer_->use_journal(journal_place(*env_.root, metadata_.name(), loaded));
  if (loaded_once_) keep_cached_batches(producers_, loaded.producers);
  upkeep_.on_reload();
  checkpoints_.load(loaded);
  producers_ = std::move(loaded.producers);
  producers_.set_options(
      producer_options_of(metadata_.options()));  // may have changed while it was loaded
  metadata_.set_epochs(loaded.epochs);
  log_start_ = loaded.log_start;
  read_only_ = loaded.read_only;
  if (!loaded_once_) {
    metadata_.set_recovered(std::move(loaded.report), loaded.topic_id);
    embedder_moves_ = metadata_.options().effective_visibility() == Visibility::kEmbedder;
    high_watermark_ = embedder_moves_
                          ? env_.root->facts_of(metadata_.name()).high_watermark.value_or(0)
                          : loaded.log_end;
  } else if (!embedder_moves_) {
    high_watermark_ = loaded.log_end;
  }
  high_watermark_ = std::clamp(high_watermark_, log_start_, loaded.log_end);
  producers_.txns().on_high_watermark(high_watermark_);
  placer_ = AppendPlacer(active.facts, *indexes, env_.clock->wall_ms());
  accept_indexes_ = indexes;
  acks_.restart(loaded.log_end);
  list_ = list;
  ++generation_;
  if (!loaded_once_) state_ = State::kOpen;
  readable_end_ = kUnlimited;
  loaded_once_ = true;
  sidecar_stale_ = true;
  sidecar_offset_ = data_end();
  view_.publish_segments(list);
  publish();
  return {};
}

Status LogCore::check_open() const {
  switch (state_) {
    case State::kOpen:
    case State::kReloading:
    case State::kFull:
      return {};
    case State::kFailed:
      return failure_;
    case State::kClosing:
    case State::kClosed:
      break;
  }
  return make_error(ErrorCode::kNotOpen, "the log is closed").at(directory());
}

/// Behind the last batch in the files: below the log end after a cut inside a batch.
Offset LogCore::data_end() const {
  const SidecarSegment& active = list_->segments.back()->facts();
  return active.last_offset == kNoOffset ? active.base_offset : active.last_offset + 1;
}

Marks LogCore::current_marks() const {
  Marks marks;
  marks.log_start = log_start_;
  marks.high_watermark = high_watermark_;
  marks.last_stable = producers_.txns().last_stable(log_start_, high_watermark_);
  marks.durable_end = std::min(writer_->marks().durable_end(), readable_end_);
  marks.written_end = std::min(writer_->marks().written_end(), readable_end_);
  marks.generation = generation_;
  marks.open = state_ != State::kClosed && !files_given_up_;
  marks.reloading = state_ == State::kReloading;
  return marks;
}

void LogCore::publish() {
  const Marks marks = current_marks();
  view_.publish(marks);
  acks_.advance(writer_->marks(), marks);
}

void LogCore::update_high_watermark() {
  if (embedder_moves_) return;
  const Watermarks& marks = writer_->marks();
  const Offset end = metadata_.options().effective_visibility() == Visibility::kDurable
                         ? marks.durable_end()
                         : marks.written_end();
  if (end <= high_watermark_ || state_ == State::kReloading) return;
  high_watermark_ = end;
  producers_.txns().on_high_watermark(end);
}

void LogCore::on_progress() {
  if (state_ != State::kFailed && !writer_->failed()) {
    update_high_watermark();
    publish();
    checkpoints_.on_durable(writer_->marks().durable_end());
    resume();
  }
  if (writer_->gathers()) {
    // From a message, so that whoever drives next, after callbacks, has work.
    env_.shard->post([this, self = shared_from_this()] {
      env_.shard->at_round_end(self, [this] { writer_->pump(); });
    });
  }
  check_idle();
}

void LogCore::resume() {
  while (!waiting_.empty() && state_ == State::kOpen &&
         writer_->queued_bytes() < metadata_.options().queue_bytes_max) {
    AppendOp& op = *waiting_.front();
    waiting_.pop_front();
    if (!refuse_on_full_disk(op)) accept(op);
  }
}

bool LogCore::idle() const {
  const bool writer_idle = writer_->failed() ? writer_->quiet() : writer_->idle();
  return writer_idle && !checkpoints_.busy();
}

/// Runs `then` once nothing is queued, in flight or being saved.
void LogCore::when_idle(std::function<void()> then) {
  idle_waiters_.push_back(std::move(then));
  check_idle();
}

void LogCore::check_idle() {
  if (idle_waiters_.empty() || !idle()) return;
  // From the mailbox: we may be deep inside the writer, which the waiter may replace.
  for (std::function<void()>& waiter : std::exchange(idle_waiters_, {})) {
    env_.shard->post([self = shared_from_this(), waiter = std::move(waiter)] {
      if (self->idle()) {
        waiter();
      } else {
        self->when_idle(waiter);
      }
    });
  }
}

void LogCore::on_writer_failed(const Error& error) {
  if (state_ == State::kFailed || state_ == State::kClosed) return;
  Error reason = error;
  if (reason.path.empty()) reason.path = directory();
  RingQueue<AppendOp*> unwritten = std::exchange(unwritten_, {});
  RingQueue<RolledSegment> rolled = std::exchange(rolled_to_, {});
  checkpoints_.drop_seals();
  const bool full =
      error.code == ErrorCode::kDiskFull && (state_ == State::kOpen || state_ == State::kReloading);
  unwritten_data_ = 0;
  if (full) {
    state_ = State::kReloading;
    env_.root->reserve().set_full();
    env_.notify(StoreEvent::Kind::kDiskFull, metadata_.name(), to_string(reason));
  } else {
    state_ = State::kFailed;
    has_failed_ = reason.code != ErrorCode::kNotOpen;
    failure_ = reason;
    const bool on_purpose = reason.code == ErrorCode::kNotOpen;  // abandoned: no failure (H-090)
    if (!on_purpose) {
      if (failure_.code != ErrorCode::kDiskFull) failure_.code = ErrorCode::kIo;
      env_.notify(StoreEvent::Kind::kFailed, metadata_.name(), to_string(reason));
    }
  }
  acks_.fail(reason);
  for (; !unwritten.empty(); unwritten.pop_front())
    unwritten.front()->answer(reason);
  refuse_waiting(reason);
  for (; !rolled.empty(); rolled.pop_front()) {
    if (rolled.front().done) rolled.front().done(reason);
  }
  if (full) {
    when_idle([this] { recover_from_full(); });
  } else {
    acks_.fail_polls(reason);
    run_deferred();
    check_idle();  // who waits may have waited for just this
  }
}

/// Answers the callers that wait for room.
void LogCore::refuse_waiting(const Error& why) {
  RingQueue<AppendOp*> waiting = std::exchange(waiting_, {});
  for (; !waiting.empty(); waiting.pop_front())
    waiting.front()->answer(why);
}

void LogCore::run_deferred() {
  for (std::function<void()>& message : std::exchange(deferred_, {}))
    message();
}

void LogCore::abandon(const Error& why) {
  if (state_ == State::kClosed) return;
  const std::shared_ptr<LogCore> self = shared_from_this();
  writer_->abandon(why);
  on_writer_failed(why);
  state_ = State::kClosed;
  ++generation_;
  publish();
  when_idle([this] { writer_->release_files(); });
  if (!closing_) ended_ = true;  // else `end_close` says so
}

}  // namespace oncelog
