// Writes numbered records and an open transaction, and runs checks when the parent asks.
#include "tools/torture/full/writer_process.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"

namespace oncelog::torture::full {
namespace {

using std::chrono::milliseconds;

constexpr std::int64_t kReserveBytes = 3 << 20;
constexpr int kTimeoutMs = 30'000;  // longer than anything here takes
constexpr const char* kTransactionalId = "torture";
const TopicPartition kTransactionLog{"transactions", 0};

Error violation_error(const std::string& what) {
  return make_error(ErrorCode::kDamaged, what);
}

std::string name_of(const Log& log) {
  return to_string(log.name());
}

std::int64_t now_ms() {
  return std::chrono::duration_cast<milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

/// With a journal, the reserve also has room for the tails, in the three quarters that logs may
/// use.
std::int64_t whole_reserve_bytes(const StoreOptions& options) {
  if (options.commit == CommitStrategy::kPerLog) return kReserveBytes;
  const std::int64_t tail_bytes = std::min(options.journal_memory_bytes, options.journal_bytes_max);
  return kReserveBytes +
         tail_bytes / 3 * 4 * static_cast<std::int64_t>(options.shards_per_directory);
}

bool wait_until(const std::function<bool()>& condition) {
  for (int i = 0; i < kTimeoutMs; ++i) {
    if (condition()) return true;
    std::this_thread::sleep_for(milliseconds(1));
  }
  return condition();
}

/// One log and the thread that appends to it. Records are numbered by their producer's sequence,
/// and a refused one is sent again.
class Writer {
 public:
  Writer(SharedState& shared, std::size_t number, std::shared_ptr<Log> log)
      : shared_(shared), number_(number), log_(std::move(log)) {}
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;
  ~Writer() { stop(); }

  /// Reads all of the log: numbers without a gap, and none missing that was acknowledged.
  Status check() {
    FetchBuffer buffer;
    FetchRequest request;
    request.offset = log_->offsets().log_start;
    std::int64_t last = kNone;
    while (true) {
      const Result<FetchPage> page = log_->fetch(request, buffer);
      if (!page.ok()) {
        // Retention may have passed the place meanwhile.
        const Offset start = log_->offsets().log_start;
        if (page.error().code != ErrorCode::kOffsetOutOfRange || start <= request.offset)
          return page.error();
        request.offset = start;
        last = kNone;
        continue;
      }
      for (const RecordBatchView& batch : page->batches()) {
        const std::int64_t number = batch.header().base_sequence;
        if (!batch.crc_matches() || (last != kNone && number != last + 1))
          return violation_error(name_of(*log_) + ": record " + std::to_string(number) + " after " +
                                 std::to_string(last));
        last = number;
      }
      if (page->next_offset == request.offset) break;
      request.offset = page->next_offset;
    }
    next_ = last != kNone ? last + 1 : shared_.acknowledged.at(number_).load();
    return {};
  }
  Status check_nothing_lost() const {
    const std::int64_t guaranteed = shared_.acknowledged.at(number_);
    if (guaranteed > 0) shared_.checks.count(Invariant::kAcknowledgedLost);
    if (next_ >= guaranteed) return {};
    return violation_error(name_of(*log_) + " ends with record " + std::to_string(next_ - 1) +
                           ", and " + std::to_string(guaranteed - 1) + " was acknowledged");
  }

  void start() {
    thread_ = std::thread([this] {
      while (!stopped_)
        append();
    });
  }
  void stop() {
    stopped_ = true;
    if (thread_.joinable()) thread_.join();
  }
  Log& log() { return *log_; }

 private:
  static constexpr std::int64_t kNone = -1;

  void append() {
    const auto sequence = static_cast<Sequence>(next_);
    RecordBatchBuilder batch(
        {.producer = {static_cast<ProducerId>(1000 + number_), 0}, .base_sequence = sequence});
    const std::string value(static_cast<std::size_t>(200 + next_ * 997 % 6000), 'v');
    batch.add({.timestamp_ms = now_ms(), .value = value});
    const Result<AppendResult> result = log_->append(std::move(batch).finish());
    if (result.ok()) {
      shared_.acknowledged.at(number_) = ++next_;
      return;
    }
    if (result.error().code != ErrorCode::kDiskFull) {
      shared_.report_violation(name_of(*log_) +
                               ": an append was refused: " + to_string(result.error()));
      stopped_ = true;
      return;
    }
    ++shared_.refused.at(number_);
    std::this_thread::sleep_for(milliseconds(1));
  }

  SharedState& shared_;
  const std::size_t number_;
  const std::shared_ptr<Log> log_;
  std::int64_t next_ = 0;
  std::atomic<bool> stopped_{false};
  std::thread thread_;
};

class WriterProcess {
 public:
  WriterProcess(SharedState& shared, StoreOptions settings)
      : shared_(shared), settings_(std::move(settings)) {}

  Status run() {
    shared_.checks.count(Invariant::kDoesNotOpen);
    ONCELOG_TRY(open());
    for (const auto& writer : writers_) {
      shared_.checks.count(Invariant::kHole);
      ONCELOG_TRY(writer->check());
      ONCELOG_TRY(writer->check_nothing_lost());
    }
    // A new store needs some seconds for its reserve, without which nothing is guaranteed.
    const auto is_ready = [this] {
      const DataDirSummary disk = store_->data_dirs().front();
      // The room for tails takes only a part of the free space.
      const std::int64_t share = std::max<std::int64_t>(0, disk.free_bytes - kReserveBytes) / 4;
      return disk.state != DataDirSummary::State::kUsable ||
             disk.reserve_bytes >= std::min(whole_reserve_bytes(settings_), kReserveBytes + share);
    };
    if (!wait_until(is_ready))
      return violation_error("the reserve was not allocated despite free space");
    begin_transaction();
    for (const auto& writer : writers_)
      writer->start();
    shared_.is_ready = true;
    Step done = Step::kLoad;
    while (done != Step::kClose) {
      const Step wanted = shared_.wanted;
      if (wanted == done) {
        std::this_thread::sleep_for(milliseconds(1));
        continue;
      }
      ONCELOG_TRY(take(wanted));
      if (shared_.violation[0] != '\0') return {};
      done = wanted;
      shared_.reached = done;
    }
    return {};
  }

 private:
  Status open() {
    StoreOptions options = settings_;
    options.reserve_bytes = kReserveBytes;
    options.retention_interval_ms = 1'000;
    ONCELOG_TRY_ASSIGN(store_, Store::open(options));
    LogOptions log_options;
    log_options.segment_bytes = 256 << 10;
    log_options.retention_bytes = 4 << 20;
    log_options.file_delete_delay_ms = 0;
    for (std::size_t i = 0; i < kLogs; ++i) {
      ONCELOG_TRY_ASSIGN(auto log,
                         store_->open_log({"load", static_cast<std::int32_t>(i)}, log_options));
      writers_.push_back(std::make_unique<Writer>(shared_, i, std::move(log)));
    }
    ONCELOG_TRY_ASSIGN(transactions_, store_->open_log(kTransactionLog, log_options));
    CoordinatorOptions coordinator;
    coordinator.partitions = 1;
    coordinator.offsets_partitions = 1;
    ONCELOG_TRY_ASSIGN(coordinator_, TransactionCoordinator::open(store_, coordinator));
    return {};
  }

  /// Ends a transaction that an earlier process left open, also on a full disk. There may be no
  /// space for the data of the next one.
  void begin_transaction() {
    const auto identity = coordinator_->init_producer({.transactional_id = kTransactionalId});
    if (!identity.ok()) {
      shared_.report_violation("cannot begin a transaction: " + to_string(identity.error()));
      return;
    }
    producer_ = {kTransactionalId, *identity};
    const auto guard = coordinator_->begin_write(producer_, kTransactionLog, 0);
    if (!guard.ok()) {
      shared_.report_violation("cannot add a partition: " + to_string(guard.error()));
      return;
    }
    RecordBatchBuilder batch({.producer = *identity, .base_sequence = 0, .transactional = true});
    batch.add({.timestamp_ms = now_ms(), .value = "in a transaction"});
    AppendOptions append;
    append.guard = *guard;
    const auto appended = transactions_->append(std::move(batch).finish(), append);
    if (!appended.ok() && appended.error().code != ErrorCode::kDiskFull)
      shared_.report_violation("a transactional append was refused: " +
                               to_string(appended.error()));
    is_in_transaction_ = true;
  }

  Status take(Step step) {
    switch (step) {
      case Step::kLoad:
        return {};
      case Step::kFull:
        return check_full_disk();
      case Step::kSpace:
        return check_appends_resume();
      case Step::kClose:
        return close();
    }
    return {};
  }

  Status check_full_disk() {
    shared_.checks.count(Invariant::kFullDiskWrong);
    for (std::size_t i = 0; i < kLogs; ++i) {
      const std::int64_t before = shared_.refused.at(i);
      if (!wait_until([&] { return shared_.refused.at(i) > before; }))
        return violation_error("appends to log " + std::to_string(i) +
                               " are not refused on a full disk");
    }
    for (std::size_t i = 0; i < kLogs; ++i)
      ONCELOG_TRY(read_all(writers_[i]->log()));
    if (std::exchange(is_in_transaction_, false)) {
      ONCELOG_TRY_ASSIGN(const TransactionEnd end,
                         coordinator_->end(producer_, {.commit = true, .until_complete = true}));
      if (!end.complete)
        return violation_error("a transaction did not get its marker on a full disk");
      const LogOffsets offsets = transactions_->offsets();
      shared_.checks.count(Invariant::kLsoWrong);
      if (offsets.last_stable != offsets.high_watermark)
        return violation_error(
            "the last stable offset did not advance past a completed transaction");
      ++shared_.transactions_ended;
    }
    Log& log = writers_.front()->log();
    const LogOffsets offsets = log.offsets();
    const Offset middle = offsets.log_start + (offsets.high_watermark - offsets.log_start) / 2;
    ONCELOG_TRY(log.delete_records(middle).status());
    ONCELOG_TRY_ASSIGN(const std::size_t deleted, log.apply_retention());
    shared_.segments_deleted += static_cast<std::int64_t>(deleted);
    return {};
  }

  static Status read_all(const Log& log) {
    FetchBuffer buffer;
    FetchRequest request;
    request.verify_crc = true;
    request.offset = log.offsets().log_start;
    while (true) {
      const Result<FetchPage> page = log.fetch(request, buffer);
      const Offset start = log.offsets().log_start;
      if (!page.ok() && start <= request.offset) return page.error();
      const Offset next = page.ok() ? page->next_offset : start;
      if (next == request.offset) return {};
      request.offset = next;
    }
  }

  Status check_appends_resume() {
    shared_.checks.count(Invariant::kStaysFull);
    for (std::size_t i = 0; i < kLogs; ++i) {
      const std::int64_t before = shared_.acknowledged.at(i);
      if (!wait_until([&] { return shared_.acknowledged.at(i) > before; }))
        return violation_error("appends to log " + std::to_string(i) +
                               " are rejected despite free space");
    }
    if (!is_in_transaction_) begin_transaction();
    return {};
  }

  Status close() {
    for (const auto& writer : writers_)
      writer->stop();
    ONCELOG_TRY(coordinator_->close());
    return store_->close();
  }

  SharedState& shared_;
  const StoreOptions settings_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> transactions_;
  std::shared_ptr<TransactionCoordinator> coordinator_;
  std::vector<std::unique_ptr<Writer>> writers_;
  TransactionalProducer producer_;
  bool is_in_transaction_ = false;
};

}  // namespace

int run_writer_process(SharedState& shared, const StoreOptions& settings) {
  WriterProcess process(shared, settings);
  const Status status = process.run();
  if (!status.ok()) shared.report_violation(to_string(status.error()));
  return shared.violation[0] == '\0' ? 0 : 1;
}

}  // namespace oncelog::torture::full
