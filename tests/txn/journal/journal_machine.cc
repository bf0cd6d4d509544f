// Starts, holds, observes and crashes a store with a journal.
#include "tests/txn/journal/journal_machine.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "oncelog/forwarding_io.h"
#include "oncelog/offset_store.h"
#include "oncelog/transaction_coordinator.h"

#include "storage/segment/file_names.h"

namespace oncelog::testing {
namespace {

bool can_change_disk(SimOperationKind kind) {
  using Kind = SimOperationKind;
  return kind != Kind::kOpen && kind != Kind::kRead && kind != Kind::kStat && kind != Kind::kLock &&
         kind != Kind::kClose && kind != Kind::kList && kind != Kind::kFreeBytes;
}

struct RenameHook final : ForwardingFileSystem {
  using ForwardingFileSystem::ForwardingFileSystem;
  Status rename(const std::string& from, const std::string& to) override {
    if (action && from == path) std::exchange(action, nullptr)();
    return base().rename(from, to);
  }

  std::string path;
  std::function<void()> action;
};

}  // namespace

Numbers numbers_below(std::int64_t count) {
  Numbers numbers(static_cast<std::size_t>(count));
  std::iota(numbers.begin(), numbers.end(), 0);
  return numbers;
}

Buffer record_batch(std::int64_t number, std::size_t padding) {
  const std::string value = std::to_string(number) + std::string(padding, 'x');
  RecordBatchBuilder builder;
  builder.add({.timestamp_ms = kNow + number, .value = value});
  return std::move(builder).finish();
}

void append_records(Log& log, int count, std::size_t padding) {
  for (int i = 0; i < count; ++i)
    must_append(log, record_batch(log.offsets().log_end, padding));
}

Numbers numbers_in(const Log& log, Isolation isolation) {
  Numbers numbers;
  FetchBuffer buffer;
  FetchRequest request{.offset = log.offsets().log_start, .isolation = isolation};
  while (true) {
    const Result<FetchPage> page = log.fetch(request, buffer);
    EXPECT_OK(page);
    if (!page.ok() || page->next_offset == request.offset) return numbers;
    std::vector<Records> storage;
    const auto records = visible_records(*page, request.offset, isolation, storage);
    for (const VisibleRecord& visible : records.value()) {
      const std::span<const std::byte> value = *visible.record.value;
      numbers.push_back(std::stoll({reinterpret_cast<const char*>(value.data()), value.size()}));
    }
    request.offset = page->next_offset;
  }
}

void AsyncAppends::start(Log& log, std::size_t padding) {
  const std::int64_t number = started_++;
  log.append(record_batch(number, padding), {},
             [results = results_, number](const Result<AppendResult>& result) {
               if (result.ok()) return results->acknowledged.push_back(number);
               results->errors.push_back(result.error());
             });
}

class JournalMachine::HoldingIo final : public ForwardingIo, public Executor {
 public:
  explicit HoldingIo(std::shared_ptr<Io> inner) : ForwardingIo(std::move(inner)) {}

  void hold() { is_holding_ = true; }
  void release() {
    is_holding_ = false;
    for (std::function<void()>& task : std::exchange(held_, {}))
      run(std::move(task));
  }

  void run(std::function<void()> task) override {
    if (is_holding_) return held_.push_back(std::move(task));
    base().executor().run(std::move(task));
  }
  bool run_one() override { return base().executor().run_one(); }

  Executor& executor() override { return *this; }
  RenameHook& files() override { return files_; }
  bool has_threads() const noexcept override { return false; }

 private:
  RenameHook files_{base().files()};
  std::vector<std::function<void()>> held_;
  bool is_holding_ = false;
};

JournalMachine::JournalMachine(std::uint64_t seed, std::shared_ptr<SimDisk> disk)
    : disk_(std::move(disk)), seed_(seed) {
  options_.data_dirs = {"data"};
  options_.driver = Driver::kCaller;
  options_.background = false;
  options_.commit = CommitStrategy::kSharedJournal;
  options_.journal_bytes_max = 256 << 10;
  options_.reserve_bytes = 0;
  log_options_.retention_ms = -1;
}

JournalMachine::~JournalMachine() {
  kill();
}

void JournalMachine::start(int logs) {
  kill();
  events_.clear();
  io_ = std::make_shared<SimIo>(disk_, SimOptions{seed_, clock_});
  std::shared_ptr<Io> inner = io_;
  if (counts_flushes_) {
    inner = counter_ = std::make_shared<FlushCounter>(io_);
  } else {
    io_->on_operation([this](const SimOperation& operation) {
      operations_.push_back(operation);
      if (operation.kind == SimOperationKind::kSync) clock_->advance_ns(sync_ns_);
      if (recorder_) recorder_(operation);
    });
  }
  holding_ = std::make_shared<HoldingIo>(std::make_shared<FaultIo>(inner, faults_));
  StoreOptions options = options_;
  options.io = holding_;
  options.listener = [this](const StoreEvent& event) { events_.push_back(event); };
  const Result<std::shared_ptr<Store>> opened = Store::open(options);
  ASSERT_OK(opened);
  store_ = *opened;
  open_logs(static_cast<std::size_t>(logs));
  settle();
  forget_operations();
}

void JournalMachine::open_logs(std::size_t count) {
  logs_.clear();
  for (std::size_t i = 0; i < count; ++i) {
    const auto log = store_->open_log({"t", static_cast<std::int32_t>(i)}, log_options_);
    ASSERT_OK(log);
    logs_.push_back(*log);
  }
}

Backend JournalMachine::open_backend() {
  const auto offsets = OffsetStore::open(store_, {.partitions = 1});
  const auto coordinator = TransactionCoordinator::open(store_, {.partitions = 1});
  EXPECT_OK(offsets);
  EXPECT_OK(coordinator);
  settle();
  return {store_, coordinator.ok() ? *coordinator : nullptr, offsets.ok() ? *offsets : nullptr};
}

void JournalMachine::reopen_logs() {
  for (const TopicPartition& name : names_in(*store_)) {
    const Result<std::shared_ptr<Log>> log = store_->find_log(name);
    if (log.ok()) static_cast<void>((*log)->close());  // a failed log reports its failure again
  }
  open_logs(logs_.size());
}

void JournalMachine::kill() {
  disk_->kill(++seed_);
  drop_store();
}

void JournalMachine::drop_store() {
  if (holding_) holding_->release();  // the store waits for its tasks
  logs_.clear();
  store_.reset();
}

void JournalMachine::lose_power(PowerCut mode) {
  disk_->power_cut(mode, ++seed_);
  kill();
}

void JournalMachine::settle() {
  constexpr int kQuietPolls = 24;  // more than a FlushCounter holds a sync for
  constexpr int kPollsMax = 1'000'000;
  for (int polls = 0, quiet = 0; quiet < kQuietPolls; ++polls) {
    ASSERT_LT(polls, kPollsMax) << "the store does not become idle";
    const std::uint64_t before = io_->operation_count();
    const bool was_busy = store_->poll() > 0 || io_->operation_count() != before;
    quiet = was_busy ? 0 : quiet + 1;
  }
}

void JournalMachine::pass_ms(std::int64_t ms) {
  for (; ms > 0; ms -= 50) {
    clock_->advance_ms(50);
    settle();
  }
}

void JournalMachine::hold_background() {
  holding_->hold();
}

void JournalMachine::release_background() {
  holding_->release();
}

void JournalMachine::before_rename(std::string path, std::function<void()> action) {
  holding_->files().path = std::move(path);
  holding_->files().action = std::move(action);
}

std::int64_t JournalMachine::count(SimOperationKind kind, std::string_view path_end) const {
  return std::ranges::count_if(operations_, [&](const SimOperation& operation) {
    return operation.kind == kind && operation.path.ends_with(path_end);
  });
}

std::int64_t JournalMachine::bypassing_writes() const {
  return std::ranges::count_if(operations_, [](const SimOperation& operation) {
    return operation.kind == SimOperationKind::kWrite && operation.queued &&
           operation.path.ends_with(".log");
  });
}

std::vector<JournalMachine::Moment> JournalMachine::record(
    const std::function<void()>& action, const std::function<std::int64_t()>& progress) {
  std::vector<Moment> moments;
  bool has_changed = true;
  recorder_ = [&](const SimOperation& operation) {
    if (std::exchange(has_changed, can_change_disk(operation.kind)))
      moments.push_back({disk_->clone()});
    moments.back().progress = progress();
  };
  action();
  recorder_ = nullptr;
  moments.push_back({disk_->clone(), progress()});
  return moments;
}

void JournalMachine::for_each_crash(
    const std::vector<Moment>& moments,
    const std::function<void(JournalMachine&, std::int64_t)>& check) const {
  const std::vector<std::optional<PowerCut>> modes{std::nullopt, PowerCut::kNoneKept,
                                                   PowerCut::kSubset};
  for (std::size_t i = 0; i < moments.size(); ++i) {
    for (const std::optional<PowerCut> mode : modes) {
      SCOPED_TRACE("moment " + std::to_string(i) + " of " + std::to_string(moments.size()) + ", " +
                   std::string(mode ? to_string(*mode) : "kill"));
      JournalMachine crashed(seed_ + i, moments[i].disk->clone());
      crashed.options_ = options_;
      crashed.log_options_ = log_options_;
      if (mode) crashed.lose_power(*mode);
      check(crashed, moments[i].progress);
      if (::testing::Test::HasFailure()) return;
    }
  }
}

std::int64_t JournalMachine::events(StoreEvent::Kind kind) const {
  return std::ranges::count(events_, kind, &StoreEvent::kind);
}

std::int64_t JournalMachine::segment_bytes(Offset base) const {
  const auto bytes = disk_->read_file("data/t-0/" + file_name(FileKind::kLog, base));
  return bytes.ok() ? std::ssize(*bytes) : -1;
}

bool JournalMachine::has_path(std::string_view path_end) const {
  return std::ranges::any_of(disk_->paths(),
                             [&](const std::string& path) { return path.ends_with(path_end); });
}

}  // namespace oncelog::testing
