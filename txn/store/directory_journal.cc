// Connects a data directory's journal to the shard.
#include "txn/store/directory_journal.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/memory_limit.h"
#include "storage/io/shortage.h"
#include "txn/log/append/ack_queue.h"
#include "txn/log/append/log_journal.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr std::int64_t kReleaseRetryNs = 500'000'000;

JournalLimitRules limit_rules(const StoreOptions& store, const Io& io) {
  constexpr std::int64_t kStoreBytesMin = 32 << 20;
  constexpr std::int64_t kShardBytesMin = 1 << 20;
  constexpr std::int64_t kSimulatedMemory = std::int64_t{16} << 30;
  const auto shards =
      static_cast<std::int64_t>(store.data_dirs.size() * store.shards_per_directory);
  const std::int64_t memory = io.has_threads() ? memory_limit() : kSimulatedMemory;
  JournalLimitRules rules;
  rules.configured = {store.journal_bytes_max / kJournalBlockBytes * kJournalBlockBytes,
                      store.journal_memory_bytes};
  // A sixteenth of the memory, including the three sixteenths of the limit in spare chunks.
  rules.memory_bytes_max = std::max(memory / 19 / shards, kShardBytesMin);
  rules.memory_bytes_min =
      std::clamp(kStoreBytesMin / shards, kShardBytesMin, rules.memory_bytes_max);
  return rules;
}

JournalWriter::Options journal_options(Clock& clock, const std::string& directory,
                                       JournalNumber number) {
  JournalWriter::Options options;
  options.directory = directory;
  options.number = number;
  const Uuid id = make_uuid(directory, clock.wall_ms(), clock.monotonic_ns());
  for (std::size_t i = 0; i < sizeof(options.generation); ++i)
    options.generation = options.generation << 8 | id.bytes[i];
  return options;
}

Error journal_stopped() {
  return make_error(ErrorCode::kNotOpen, "the store is closed");
}

}  // namespace

std::int64_t tail_reserve_bytes(const StoreOptions& options, const Io& io) {
  if (options.reserve_bytes == 0 || options.commit != CommitStrategy::kSharedJournal) return 0;
  const auto shards = static_cast<std::int64_t>(options.shards_per_directory);
  return Reserve::room_for(limit_rules(options, io).smallest().memory_bytes) * shards;
}

DirectoryJournal::DirectoryJournal(DataDir& data_dir, JournalNumber number, Shard& shard,
                                   const EventSink& events)
    : data_dir_(data_dir),
      number_(number),
      shard_(shard),
      events_(events),
      pipeline_({.schedule = [this](CommitPipeline::Start start) { schedule_round(start); },
                 .start_io = [this] { shard_.start_io(); },
                 .on_many_syncs = [this] { report_many_syncs(); }},
                data_dir.meter()) {}

void DirectoryJournal::start(const StoreOptions& options, SharedSync& shared_sync,
                             MaintenanceQueue& maintenance) {
  ONCELOG_ASSERT(writer_ == nullptr && state_ == State::kRunning);
  if (options.commit == CommitStrategy::kSharedJournal) {
    Io& io = shard_.io();
    JournalWriter::Options journal = journal_options(io.clock(), data_dir_.path(), number_);
    journal.limits = limit_rules(options, io);
    journal.shared_sync = &shared_sync;
    journal.device = data_dir_.device();
    JournalWriter::Driver driver = make_driver(options.shards_per_directory);
    if (data_dir_.scheduler() != nullptr) driver.scheduled = background(&maintenance);
    writer_ =
        std::make_unique<JournalWriter>(io.files(), data_dir_.meter(), std::move(driver), journal);
    pipeline_.set_journal(*writer_);
  }
  if (data_dir_.replayed_journal().exists()) {
    release_replayed_journal();
  } else if (writer_ != nullptr) {
    writer_->start();
  }
}

void DirectoryJournal::tick() {
  if (state_ != State::kRunning) return;
  pipeline_.tick();
  if (writer_ != nullptr) writer_->tick();
  if (retry_at_ns_ && shard_.io().clock().monotonic_ns() >= *retry_at_ns_)
    release_replayed_journal();
}

void DirectoryJournal::release_replayed_journal() {
  retry_at_ns_.reset();
  background()([this] { return data_dir_.replayed_journal().sync_and_release_healthy_logs(); },
               [this](const Status& released) { on_replayed_journal_released(released); });
}

void DirectoryJournal::on_replayed_journal_released(const Status& released) {
  const bool is_abandoned = !released.ok() && released.error().code == ErrorCode::kNotOpen;
  if (state_ != State::kRunning || is_abandoned) return;
  if (number_ == 0 && !std::exchange(has_reported_logs_, true)) {
    for (const auto& [name, error] : data_dir_.replayed_journal().failures())
      events_.emit(StoreEvent::Kind::kFailed, name, "the log is offline: " + to_string(error));
  }
  if (!released.ok() &&
      (is_shortage(released.error()) || released.error().code == ErrorCode::kDiskFull)) {
    retry_at_ns_ = shard_.io().clock().monotonic_ns() + kReleaseRetryNs;
  } else if (!released.ok()) {
    report_failure(released.error());
  } else if (data_dir_.replayed_journal().exists()) {
    report_failure(make_error(ErrorCode::kIo, "it is kept for logs that could not be restored"));
  } else if (writer_ != nullptr) {
    writer_->start();
  }
}

void DirectoryJournal::report_failure(const Error& error) const {
  report_disabled(error.code == ErrorCode::kDiskFull ? "space returns" : "the store is reopened",
                  to_string(error));
}

void DirectoryJournal::report_disabled(const std::string& until, const std::string& cause) const {
  if (state_ == State::kStopped) return;
  events_.emit(StoreEvent::Kind::kJournalFailed, {},
               data_dir_.path() + ": the journal is disabled until " + until +
                   ", and each log syncs its own segment: " + cause);
}

void DirectoryJournal::report_many_syncs() const {
  if (writer_ != nullptr) return;
  events_.warn_once(data_dir_.path() +
                    ": many busy logs each sync their own segment, which limits throughput to the "
                    "disk's IOPS; the shared journal (CommitStrategy::kSharedJournal, or --commit "
                    "journal) commits them with one sync");
}

JournalWriter::Driver DirectoryJournal::make_driver(std::size_t shards) {
  JournalWriter::Driver driver;
  driver.submit = [this](IoRequest request, Shard::IoDone done) {
    submit(std::move(request), std::move(done));
  };
  driver.background = background();
  driver.want_round = [this] { pipeline_.want_round(CommitPipeline::Start::kAfterCallbacks); };
  driver.on_failure = [this](const Error& error) { report_failure(error); };
  driver.on_pinned = [this](const TopicPartition& name) {
    report_disabled("the failed logs resume, or are reopened or deleted",
                    "it is full, and has the only durable copy of records of " + to_string(name));
  };
  driver.allowance = [this, shards] {
    std::optional<std::int64_t> bytes = data_dir_.reserve().journal_allowance();
    if (bytes) *bytes /= static_cast<std::int64_t>(shards);
    return bytes;
  };
  driver.now_ns = [this] { return shard_.metrics().now_ns(); };
  driver.on_fast_frame = [this] { shard_.metrics().count_fast_device_frame(); };
  driver.ignores_instant_commits = !shard_.io().has_threads();
  driver.is_disk_full = [this] { return data_dir_.reserve().is_full(); };
  driver.budget = [this, shards](const JournalUsage& usage) {
    return data_dir_.reserve().journal_budget(number_, usage) / static_cast<std::int64_t>(shards);
  };
  return driver;
}

JournalWriter::Background DirectoryJournal::background(MaintenanceQueue* maintenance) {
  return [this, maintenance](std::function<Status()> work, const Done& then) {
    if (state_ == State::kStopped) {
      shard_.post([then] { then(journal_stopped()); });
      return;
    }
    ++pending_;
    const auto status = std::make_shared<Status>();
    shard_.background([status, task = std::move(work)] { *status = task(); },
                      [this, status, then] {
                        then(std::move(*status));
                        finish_operation();
                      },
                      maintenance == nullptr ? nullptr : &maintenance->writeback_executor());
  };
}

void DirectoryJournal::submit(IoRequest request, Shard::IoDone done) {
  if (state_ == State::kStopped) {
    shard_.post([then = std::move(done)] {
      IoCompletion rejected;
      rejected.status = journal_stopped();
      then(std::move(rejected));
    });
    return;
  }
  ++pending_;
  shard_.submit(std::move(request), nullptr,
                [this, then = std::move(done)](IoCompletion&& completion) {
                  then(std::move(completion));
                  finish_operation();
                });
}

void DirectoryJournal::schedule_round(CommitPipeline::Start start) {
  ++pending_;
  const auto run = [this] {
    pipeline_.run_round();
    finish_operation();
  };
  if (start == CommitPipeline::Start::kNow) return shard_.at_round_end(nullptr, run);
  shard_.post([this, run] { shard_.at_round_end(nullptr, run); });
}

void DirectoryJournal::finish_operation() {
  ONCELOG_ASSERT(pending_ > 0);
  if (--pending_ > 0 || !on_stopped_) return;
  state_ = State::kStopped;
  std::exchange(on_stopped_, nullptr)();
}

Status DirectoryJournal::run_after_restore(const std::function<void(const Done&)>& step) {
  return wait_for_status(shard_, [&](const Done& done) {
    waiting_steps_.emplace_back([step, done] { step(done); });
    run_waiting_steps();
  });
}

void DirectoryJournal::run_waiting_steps() {
  while (!is_restoring_ && !waiting_steps_.empty()) {
    const std::function<void()> step = std::move(waiting_steps_.front());
    waiting_steps_.pop_front();
    step();
  }
}

Status DirectoryJournal::restore_entries(const TopicPartition& name) {
  ONCELOG_TRY(data_dir_.replayed_journal().sync_and_release(name));
  if (writer_ == nullptr) return {};
  const auto exclusively = [this](std::function<Status()> work, const Done& then) {
    is_restoring_ = true;
    background()(std::move(work), [this, then](const Status& restored) {
      is_restoring_ = false;
      then(restored);
      run_waiting_steps();
    });
  };
  return run_after_restore([&](const Done& done) {
    restore_closed_log(shard_.io().files(), data_dir_, *writer_, name, exclusively, done);
  });
}

Status DirectoryJournal::void_entries(const TopicPartition& name) {
  ONCELOG_TRY(data_dir_.replayed_journal().sync_and_release(name));
  JournalWriter* const journal = writer();
  if (journal == nullptr) return {};
  return run_after_restore([&](const Done& done) {
    if (JournalLog* const log = journal->find_log(name)) {
      journal->void_entries(*log, kAllEntries, done);
    } else {
      done({});
    }
  });
}

Status DirectoryJournal::set_being_deleted(const TopicPartition& name, bool is_being_deleted) {
  if (writer_ == nullptr) return {};
  return wait_for_status(shard_, [&](const Done& done) {
    if (JournalLog* const log = writer_->find_log(name))
      JournalWriter::set_being_deleted(*log, is_being_deleted);
    done({});
  });
}

Status DirectoryJournal::forget(const TopicPartition& name) {
  data_dir_.replayed_journal().forget(name);
  JournalWriter* const journal = writer();
  if (journal == nullptr) return {};
  return run_after_restore([&](const Done& done) {
    if (JournalLog* const log = journal->find_log(name)) journal->forget(*log);
    done({});
  });
}

Status DirectoryJournal::void_deleted(const TopicPartition& name) {
  ONCELOG_TRY(data_dir_.replayed_journal().release_deleted(name));
  if (writer_ == nullptr) return {};
  return run_after_restore([&](const Done& done) { writer_->void_deleted(name, done); });
}

Status DirectoryJournal::close() {
  ONCELOG_TRY(data_dir_.replayed_journal().sync_and_release_all());
  JournalWriter* const journal = writer();
  if (journal == nullptr) return {};
  return wait_for_status(shard_, [&](const Done& done) {
    state_ = State::kStopping;
    journal->close(done);
  });
}

void DirectoryJournal::stop() {
  static_cast<void>(shard_.run_blocking([this](Shard::Waiter& waiter) {
    state_ = pending_ == 0 ? State::kStopped : State::kStopping;
    if (pending_ == 0) {
      waiter.finish();
    } else {
      on_stopped_ = [&waiter] { waiter.finish(); };
    }
  }));
}

}  // namespace oncelog
