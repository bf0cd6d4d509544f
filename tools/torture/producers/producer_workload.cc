// The steps of the workload, its faults, and its restarts.
#include "tools/torture/producers/producer_workload.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/control_record.h"
#include "oncelog/store.h"

#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/producers/pipeline_workload.h"
#include "tools/torture/producers/producer_model.h"
#include "tools/torture/producers/reused_batch.h"
#include "tools/torture/store/store_swarm.h"

namespace oncelog::torture {
namespace {

using store_level::draw_offset;
using store_level::kHourMs;
using store_level::one_of;

constexpr std::int64_t kExpirationMs = 24 * kHourMs;
constexpr std::int64_t kExpiryIntervalMs = 600'000;
constexpr ProducerId kFirstTransactionalId = 3;  // lower ids are idempotent
constexpr ProducerId kProducerIds = 5;

/// A page that a slow consumer holds, and the bytes that its first file range had.
struct PinnedPage {
  FetchBuffer buffer;
  FetchPage page;
  std::vector<std::byte> bytes;

  std::vector<std::byte> read() const {
    const FileRange& range = page.file_ranges().front();
    std::vector<std::byte> found(static_cast<std::size_t>(range.bytes));
    const Result<std::size_t> count = range.file->read_at(range.position, found);
    found.resize(count.ok() ? *count : 0);
    return found;
  }
};

std::string describe_producers(const LogState& state) {
  std::string line = "  offsets " + std::to_string(state.log_start) + " to " +
                     std::to_string(state.log_end) + ", segments";
  for (const SegmentInfo& segment : state.segments)
    line += ' ' + std::to_string(segment.base_offset) + (segment.size == 0 ? " (empty)" : "");
  line += ", producers";
  for (const ProducerInfo& producer : state.producers) {
    line += ' ' + std::to_string(producer.producer_id);
    if (producer.txn_first_offset != kNoOffset)
      line += " (open at " + std::to_string(producer.txn_first_offset) + ')';
  }
  return line;
}

class ProducerWorkload {
 public:
  explicit ProducerWorkload(const ProducerRunOptions& options)
      : options_(options),
        random_(sim::Random(options.seed ^ 0x70726F64U).next()),
        machine_(options.wrap_io, random_.percent(50)) {
    log_options_.segment_bytes = one_of<std::int64_t>(random_, {400, 900});
    log_options_.segment_index_bytes = 4096;
    log_options_.cleanup_compact = random_.percent(75);
    log_options_.cleaner_memory_bytes_max = 16 << 10;
    log_options_.retention_ms = -1;
    log_options_.delete_retention_ms = 1000;
    log_options_.file_delete_delay_ms = 0;
    log_options_.producer_expiration_ms = kExpirationMs;
    store_options_.data_dirs = {"/one", "/two"};
    store_options_.driver = Driver::kCaller;
    store_options_.recovery_threads = 1;
    store_options_.reserve_bytes = random_.percent(50) ? 0 : 64 << 10;
    store_options_.journal_bytes_max = 64 << 10;
    store_options_.commit =
        one_of(random_, {CommitStrategy::kPerLog, CommitStrategy::kSharedJournal});
    store_options_.retention_interval_ms = store_options_.compaction_interval_ms = 0;
    store_options_.producer_expiry_interval_ms = random_.percent(50) ? kExpiryIntervalMs : 0;
    store_options_.listener = [this](const StoreEvent& event) {
      if (event.kind == StoreEvent::Kind::kDamaged)
        fail({Invariant::kFalseAlarm, 0, event.message});
    };
  }

  Tally run() {
    start();
    for (std::uint64_t left = 30 + random_.below(50); left > 0 && tally_.violations == 0; --left)
      run_step();
    drop_process(SimCrash());
    return tally_;
  }

 private:
  struct Step {
    const char* name;
    Status (ProducerWorkload::*run)();
    std::uint64_t weight;  // of 100
  };

  void run_step() {
    static constexpr std::array kSteps{Step{"append", &ProducerWorkload::append, 27},
                                       Step{"marker", &ProducerWorkload::end_transaction, 14},
                                       Step{"retry", &ProducerWorkload::retry, 3},
                                       Step{"reuse", &ProducerWorkload::reuse, 6},
                                       Step{"roll", &ProducerWorkload::roll, 6},
                                       Step{"compact", &ProducerWorkload::compact, 9},
                                       Step{"delete_records", &ProducerWorkload::delete_records, 3},
                                       Step{"delete_all", &ProducerWorkload::delete_all, 2},
                                       Step{"delete_unsaved", &ProducerWorkload::delete_unsaved, 1},
                                       Step{"truncate", &ProducerWorkload::truncate, 8},
                                       Step{"pin", &ProducerWorkload::pin, 4},
                                       Step{"backup", &ProducerWorkload::back_up, 1},
                                       Step{"move", &ProducerWorkload::move, 1},
                                       Step{"hours", &ProducerWorkload::pass_hours, 6},
                                       Step{"lost_response", &ProducerWorkload::lose_response, 2},
                                       Step{"restart", &ProducerWorkload::restart, 7}};
    const Step* step = kSteps.data();
    for (std::uint64_t at = random_.below(100); at >= step->weight; ++step)
      at -= step->weight;
    step_name_ = step->name;
    trace("step " + step_name_);
    const bool has_fault = random_.percent(12);
    if (has_fault) arm_fault();
    const Status status = (this->*step->run)();
    const bool is_disturbed = machine_.met_fault() || machine_.has_crashed();
    if (!status.ok()) trace(to_string(status.error()));
    if (!status.ok() && !is_disturbed)
      return fail({Invariant::kUnexpectedError, 0, to_string(status.error())});
    if (is_disturbed) model_.lose_times(now_ms());
    // A failed roll changes no record, so the log must go on once the cause has passed.
    const bool continues = log_ != nullptr && !machine_.has_crashed() &&
                           (status.ok() || step->run == &ProducerWorkload::roll);
    machine_.clear_faults();
    machine_.reboot();
    if (!continues) {
      crash();
      return start();
    }
    if (is_disturbed) idle(1500);
    if (is_disturbed) model_.lose_times(now_ms());
    check({now_ms()});
  }

  void arm_fault() {
    const std::uint64_t kind = random_.below(4);
    trace("  with fault " + std::to_string(kind));
    if (kind < 2) return machine_.crash_after(random_.below(8U << random_.below(5)));
    if (kind == 2) return machine_.fill_disk(one_of<std::int64_t>(random_, {0, 4 << 10}));
    machine_.inject({.on = FaultPoint::kCreate,
                     .file = one_of(random_, {"*snapshot*", "*sidecar*", "*index*", "*.log"}),
                     .times = -1,
                     .sys_errno = EMFILE},
                    FaultKind::kNoDescriptors);
  }

  TimestampMs draw_timestamp() {
    return now_ms() - one_of<std::int64_t>(random_, {0, 0, 20 * kHourMs, 100 * kHourMs});
  }

  /// Continues what the log knows of the producer. If it knows nothing, the id starts anew.
  Result<Buffer> draw_batch(ProducerId id) {
    ONCELOG_TRY_ASSIGN(const LogState state, log_->state());
    RecordBatchOptions options;
    if (id != kNoProducerId) {
      options = {.producer = {id, model_.epoch_of(id)},
                 .base_sequence = 0,
                 .transactional = id >= kFirstTransactionalId};
      const auto known = std::ranges::find(state.producers, id, &ProducerInfo::producer_id);
      if (known != state.producers.end()) {
        options.producer.epoch = known->epoch;
        if (!known->batches.empty())
          options.base_sequence = known->batches.back().last_sequence + 1;
      }
    }
    RecordBatchBuilder builder(options);
    const TimestampMs timestamp = draw_timestamp();
    for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) {
      const std::string key = std::to_string(random_.below(4));
      const std::string value = std::to_string(random_.next());
      builder.add({.timestamp_ms = timestamp, .key = key, .value = value});
    }
    return std::move(builder).finish();
  }

  Status store(Buffer batch, AppendOrigin origin) {
    ONCELOG_TRY_ASSIGN(const RecordBatchView view, RecordBatchView::parse(batch.bytes()));
    BatchHeader header = view.header();
    header.base_offset = log_->offsets().log_end;
    trace("  producer " + std::to_string(header.producer_id) + " epoch " +
          std::to_string(header.producer_epoch) + " at " + std::to_string(header.base_offset));
    model_.append({header, {batch.bytes().begin(), batch.bytes().end()}, now_ms()});
    ONCELOG_TRY_ASSIGN(const AppendResult result,
                       log_->append(std::move(batch), {.origin = origin}));
    if (result.duplicate) fail({Invariant::kAcknowledgedLost, 0, "a new batch is a duplicate"});
    model_.append_returned(header.producer_id, now_ms());
    return {};
  }

  Status append_from(ProducerId id) {
    ONCELOG_TRY_ASSIGN(Buffer batch, draw_batch(id));
    return store(std::move(batch), AppendOrigin::kClient);
  }

  Status append() { return append_from(draw_offset(-1, kProducerIds - 1, random_)); }

  /// A higher epoch stands for a timeout, or for transaction version 2.
  Status end_transaction() {
    ONCELOG_TRY_ASSIGN(const LogState state, log_->state());
    if (state.open_txns.empty()) return append();
    const ProducerId id = state.open_txns[random_.below(state.open_txns.size())].producer_id;
    ProducerEpoch epoch = std::ranges::find(state.producers, id, &ProducerInfo::producer_id)->epoch;
    if (random_.percent(50)) ++epoch;
    const ControlType type = random_.percent(60) ? ControlType::kAbort : ControlType::kCommit;
    return store(make_end_txn_marker({id, epoch}, {type, 0}, draw_timestamp()),
                 AppendOrigin::kCoordinator);
  }

  Status expect_duplicate(const ProducerModel::Batch& batch) {
    ONCELOG_TRY_ASSIGN(const AppendResult result, log_->append(Buffer(batch.bytes)));
    tally_.checks.count(Invariant::kSequenceTwice);
    if (!result.duplicate || result.first_offset != batch.header.base_offset) {
      fail(
          {Invariant::kSequenceTwice, 0,
           "the retry of offset " + std::to_string(batch.header.base_offset) + " is stored again"});
    }
    return {};
  }

  Status retry() {
    const auto* const batch = model_.retriable(draw_offset(0, kProducerIds - 1, random_), now_ms());
    return batch == nullptr ? Status() : expect_duplicate(*batch);
  }

  /// Sends the sequences of a cached batch again, with its records or with others. The producer
  /// may be due to expire, and the original may be gone.
  Status reuse() {
    if (random_.percent(30) && store_options_.producer_expiry_interval_ms == 0)
      machine_.clock().advance_ms(draw_hours_ms());
    ONCELOG_TRY_ASSIGN(const LogState state, log_->state());
    const ProducerModel::Batch* const original = model_.find(draw_cached_batch(state, random_));
    if (original == nullptr) return append();
    ProducerModel::Reuse reuse{original, random_.percent(50)};
    ONCELOG_TRY_ASSIGN(reuse.is_original_stored, is_stored_whole(*log_, original->header));
    trace("  of offset " + std::to_string(original->header.base_offset) +
          (reuse.has_same_records ? ", with its records" : ", with other records"));
    reuse.begin_ms = now_ms();
    const Result<AppendResult> result =
        log_->append(rebuild_batch(original->bytes, reuse.has_same_records, now_ms(), random_));
    reuse.end_ms = now_ms();
    if (!result.ok() && result.error().code != ErrorCode::kOutOfOrderSequence)
      return result.error();
    tally_.checks.count(Invariant::kAcknowledgedLost);
    if (result.ok() &&
        (!result->duplicate || result->first_offset != original->header.base_offset)) {
      fail({Invariant::kSequenceTwice, 0, "the sequences of a cached batch are stored again"});
    } else if (const auto wrong = model_.check(reuse, result.ok())) {
      fail(*wrong);
    }
    return {};
  }

  /// The process dies right after an append, and returns days later.
  Status lose_response() {
    machine_.clear_faults();
    machine_.reboot();
    ONCELOG_TRY(append_from(0));
    const ProducerModel::Batch batch = *model_.retriable(0, now_ms());
    if (random_.percent(50)) {  // the sidecar then covers the batch
      ONCELOG_TRY(roll());
      idle(300);
    }
    crash();
    machine_.clock().advance_ms(2 * kExpirationMs);
    if (random_.percent(30)) ONCELOG_TRY(run_offline_command());
    ONCELOG_TRY(open());
    return expect_duplicate(batch);
  }

  /// Its clean close hides the crash from the next open.
  Status run_offline_command() {
    machine_.start_process(random_.next());
    StoreOptions options = store_options_;
    options.io = machine_.io();
    options.maintenance = true;
    ONCELOG_TRY_ASSIGN(store_, Store::open(options));
    ONCELOG_TRY(store_->open_log({"t", 0}, log_options_).status());
    ONCELOG_TRY(store_->close());
    model_.lose_times(now_ms());
    drop_process(SimCrash());
    return {};
  }

  Status roll() { return log_->roll().status(); }

  /// The passes remove a transaction's records, empty its marker, and remove that.
  Status compact() {
    if (!log_options_.cleanup_compact) return {};
    for (std::uint64_t left = 1 + random_.below(4); left > 0; --left) {
      model_.allow_compaction(log_->offsets().log_end);
      if (random_.percent(50)) ONCELOG_TRY(roll());
      Status compacted = log_->compact().status();
      // Retention has deleted a segment during the pass.
      if (!compacted.ok() && compacted.error().code == ErrorCode::kBusy)
        compacted = log_->compact().status();
      ONCELOG_TRY(compacted);
      machine_.clock().advance_ms(1500);
    }
    return {};
  }

  Status delete_records() {
    const LogOffsets offsets = log_->offsets();
    const Offset offset = draw_offset(offsets.log_start, offsets.high_watermark, random_);
    ONCELOG_TRY(log_->delete_records(std::min(offset, offsets.log_start + 12)).status());
    return log_->apply_retention().status();
  }

  /// Leaves only saved state to show the producers, and often restarts before the next save.
  Status delete_all() {
    const LogOffsets offsets = log_->offsets();
    if (offsets.log_start < offsets.log_end && random_.percent(50))
      ONCELOG_TRY(truncate_to(offsets.log_end - 1));  // often inside a batch
    if (random_.percent(70)) ONCELOG_TRY(roll());
    ONCELOG_TRY(log_->delete_records(log_->offsets().high_watermark).status());
    ONCELOG_TRY(log_->apply_retention().status());
    const bool is_disturbed = machine_.met_fault() || machine_.has_crashed();
    return is_disturbed || random_.percent(30) ? Status() : restart();
  }

  /// Deletes a producer's last batch while the next segment has no snapshot, and then crashes.
  Status delete_unsaved() {
    machine_.clear_faults();
    machine_.reboot();
    machine_.inject(
        {.on = FaultPoint::kWrite, .file = "*snapshot*", .times = -1, .sys_errno = ENOSPC},
        FaultKind::kDiskFull);
    ONCELOG_TRY(append_from(0));
    const Offset end = log_->offsets().log_end;
    ONCELOG_TRY(roll());
    ONCELOG_TRY(append_from(kNoProducerId));
    crash();
    ONCELOG_TRY(open());
    machine_.clear_faults();
    ONCELOG_TRY(log_->delete_records(end).status());
    ONCELOG_TRY(log_->apply_retention().status());
    crash();
    return open();
  }

  Status truncate() {
    const LogOffsets offsets = log_->offsets();
    const Offset lowest = random_.percent(70) ? offsets.log_end - 10 : 0;
    const Offset offset =
        draw_offset(std::max(lowest, offsets.log_start), offsets.log_end, random_);
    return random_.percent(6) ? truncate_fully() : truncate_to(offset);
  }

  Status truncate_to(Offset offset) {
    trace("  to " + std::to_string(offset));
    model_.begin_truncation(now_ms());
    const bool keeps_records = offset > log_->offsets().log_start;
    const Status truncated = log_->truncate(offset);
    // A full disk does not stop the removal of the last batches, even if nothing can be saved.
    if (!truncated.ok() && truncated.error().code == ErrorCode::kDiskFull && !keeps_records)
      model_.lose_snapshots();
    ONCELOG_TRY(truncated);
    model_.end_at(log_->offsets().log_end);
    return {};
  }

  /// To the base offset of a segment, whose file the new one replaces.
  Status truncate_fully() {
    machine_.clear_faults();
    machine_.reboot();
    ONCELOG_TRY_ASSIGN(const LogState state, log_->state());
    trace("  fully");
    model_.clear();
    return log_->truncate_fully(state.segments[random_.below(state.segments.size())].base_offset);
  }

  Status pin() {
    if (pages_.size() == 3) pages_.pop_front();
    const LogOffsets offsets = log_->offsets();
    PinnedPage& pinned = pages_.emplace_back();
    const Offset offset = draw_offset(offsets.log_start, offsets.log_end, random_);
    Result<FetchPage> page =
        log_->fetch({.offset = offset, .file_ranges_only = true}, pinned.buffer);
    if (!page.ok() || page->file_ranges().empty()) {
      pages_.pop_back();
      return page.status();
    }
    pinned.page = std::move(page).value();
    pinned.bytes = pinned.read();
    return {};
  }

  Status move() {
    model_.lose_times(now_ms());
    return store_->move_log(log_->name(), log_->directory().starts_with("/one") ? "/two" : "/one");
  }

  /// The copy must know the same producers.
  Status back_up() {
    StoreOptions options = store_options_;
    options.data_dirs = {"/backup" + std::to_string(random_.next())};
    ONCELOG_TRY(log_->checkpoint_to(options.data_dirs.front()).status());
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, Store::open(options));
    ONCELOG_TRY_ASSIGN(const auto copy, store->open_log(log_->name(), log_options_));
    ONCELOG_TRY_ASSIGN(const LogState state, copy->state());
    if (const auto wrong = ProducerModel(model_).check(state, {now_ms()})) fail(*wrong);
    return store->close();
  }

  void idle(std::int64_t duration_ms) {
    for (const TimestampMs end_ms = now_ms() + duration_ms;
         now_ms() < end_ms && !machine_.has_crashed();)
      store_->poll(100'000'000);
  }

  std::int64_t draw_hours_ms() { return one_of<std::int64_t>(random_, {1, 13, 13, 50}) * kHourMs; }

  Status pass_hours() {
    machine_.clock().advance_ms(draw_hours_ms());
    const TimestampMs due_ms = now_ms();
    const bool is_periodic = store_options_.producer_expiry_interval_ms > 0;
    if (is_periodic || random_.percent(50)) idle(300);
    if (!is_periodic && random_.percent(40)) return {};
    if (!is_periodic) ONCELOG_TRY(log_->expire_producers().status());
    if (machine_.met_fault() || machine_.has_crashed()) return {};
    check({now_ms(), due_ms});
    return {};
  }

  Status restart() {
    if (random_.percent(40)) {
      crash();
    } else {
      ONCELOG_TRY(store_->close());
      const bool is_clean = !machine_.met_fault() && !machine_.has_crashed();
      is_clean ? model_.on_times_saved() : model_.lose_times(now_ms());
      is_closed_cleanly_ = is_clean;
      drop_process(SimCrash());
      if (is_clean && random_.percent(15)) remove_derived_files();
    }
    if (random_.percent(60)) machine_.clock().advance_ms(draw_hours_ms());
    return open();
  }

  void remove_derived_files() {
    const bool removes_snapshots = random_.percent(40);
    trace(removes_snapshots ? "  without the sidecar and snapshots" : "  without the sidecar");
    for (const std::string& path : machine_.disk().paths()) {
      if (path.ends_with("oncelog.sidecar") || (removes_snapshots && path.ends_with(".snapshot")))
        static_cast<void>(machine_.disk().remove_file(path));
    }
    model_.lose_times(now_ms());
    if (removes_snapshots) model_.lose_snapshots();
  }

  void crash() {
    const SimCrash how = SimCrash::draw(random_, 50, kLossyPowerCuts);
    trace("  " + how.describe());
    crash_ms_ = now_ms();
    drop_process(how);
  }

  void drop_process(const SimCrash& how) {
    how.apply(machine_.disk());
    pages_.clear();
    log_ = nullptr;
    store_ = nullptr;
    store_options_.io = nullptr;
  }

  Status open() {
    machine_.start_process(random_.next());
    const std::optional<TimestampMs> crash_ms = std::exchange(crash_ms_, std::nullopt);
    const std::optional<TimestampMs> due_ms =
        std::exchange(is_closed_cleanly_, false) ? now_ms() : model_.newest_saved_ms();
    store_options_.io = machine_.io();
    ONCELOG_TRY_ASSIGN(store_, Store::open(store_options_));
    ONCELOG_TRY_ASSIGN(log_, store_->open_log({"t", 0}, log_options_));
    ++tally_.producer_states;
    model_.end_at(log_->offsets().log_end);
    model_.on_open(now_ms());
    if (machine_.met_fault() || machine_.has_crashed()) return {};
    // The time for which the log was down after a crash does not count.
    check({crash_ms.value_or(now_ms()), due_ms});
    model_.on_times_saved();
    return {};
  }

  void start() {
    if (const Status opened = open(); !opened.ok())
      fail({Invariant::kDoesNotOpen, 0, to_string(opened.error())});
  }

  void check(const ProducerModel::Expiry& expiry) {
    const Result<LogState> state = log_->state();
    if (!state.ok() && machine_.has_crashed()) return;  // the step's crash came during that call
    if (!state.ok()) return fail({Invariant::kUnexpectedError, 0, to_string(state.error())});
    if (options_.trace) trace(describe_producers(*state));
    tally_.checks.count(Invariant::kLsoWrong);
    if (const auto wrong = model_.check(*state, expiry)) return fail(*wrong);
    for (const PinnedPage& pinned : pages_) {
      tally_.checks.count(Invariant::kValueChanged);
      if (pinned.read() != pinned.bytes && !machine_.has_crashed())
        return fail({Invariant::kValueChanged, 0, "a pinned file range has other bytes"});
    }
  }

  void fail(Violation violation) {
    if (tally_.violations > 0) return;
    trace("VIOLATION: " + violation.what);
    tally_.fail({options_.seed, tally_.producer_states, "producer workload: " + step_name_,
                 std::move(violation)});
  }

  void trace(const std::string& line) const {
    if (options_.trace) options_.trace("producers: " + line);
  }
  TimestampMs now_ms() const { return machine_.clock().wall_ms(); }

  const ProducerRunOptions& options_;
  sim::Random random_;
  Machine machine_;
  Tally tally_;
  std::string step_name_ = "the first start";
  ProducerModel model_{kExpirationMs};
  StoreOptions store_options_;
  LogOptions log_options_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
  std::deque<PinnedPage> pages_;
  // How the last process ended, until the next open.
  std::optional<TimestampMs> crash_ms_;
  bool is_closed_cleanly_ = false;
};

}  // namespace

Tally run_producer_workload(const ProducerRunOptions& options) {
  Tally tally = ProducerWorkload(options).run();
  if (tally.violations == 0) tally.add(run_pipeline_workload(options));
  return tally;
}

}  // namespace oncelog::torture
