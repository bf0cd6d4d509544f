// The memory of queues, caches and clients, at a base size and with ten times the logs, records and
// history. tests/txn/cost/README.md describes the results; `--gtest_output=json` records them.
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/cost/heap_meter.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kKiB = 1024;
/// Of every limit that a row sets.
constexpr std::int64_t kLimitBytes = 256 * kKiB;

struct MemorySize {
  const char* name;
  int logs;
  int records;  ///< per log and segment
  int history;  ///< sealed segments per log, or generations of deleted logs
};
constexpr std::array kSizes{MemorySize{"Base", 4, 200, 2}, MemorySize{"Logs", 40, 200, 2},
                            MemorySize{"Records", 4, 2000, 2}, MemorySize{"History", 4, 200, 20}};

class MemoryWorld {
 public:
  explicit MemoryWorld(const MemorySize& size) : size_(size) {}

  const MemorySize& size() const { return size_; }
  const std::shared_ptr<Store>& store() const { return store_; }
  FaultPlan& faults() { return *faults_; }
  StoreOptions& options() { return options_; }
  const std::vector<TopicPartition>& names() const { return names_; }
  const std::vector<std::shared_ptr<Log>>& logs() const { return logs_; }

  void start(const LogOptions& log_options = {.durability = Durability::kWritten}) {
    store_ = Store::open(options_).value();
    create_logs(log_options);
  }
  /// Destroys the store, and keeps the simulated machine.
  void stop() {
    logs_.clear();
    store_.reset();
  }
  void create_logs(const LogOptions& log_options) {
    std::vector<NewLog> wanted;
    wanted.reserve(static_cast<std::size_t>(size_.logs));
    for (int i = 0; i < size_.logs; ++i)
      wanted.push_back({{"t", created_++}, log_options});
    for (OpenOutcome& outcome : store_->create_logs(wanted)) {
      names_.push_back(outcome.name);
      logs_.push_back(std::move(outcome.log).value());
    }
  }
  void delete_logs() {
    logs_.clear();
    for (const Status& deleted : store_->delete_logs(std::exchange(names_, {})))
      ASSERT_OK(deleted);
  }
  /// Gives each log its history of segments, in batches of `batch.count` records.
  void fill(const BatchSpec& batch) {
    const Buffer bytes = make_batch(batch);
    for (const std::shared_ptr<Log>& log : logs_) {
      for (int segment = 0; segment < size_.history; ++segment) {
        for (int i = 0; i < size_.records; i += batch.count)
          log->append(Buffer::copy_of(bytes.bytes()), {}, nullptr);
        ASSERT_OK(log->roll());
      }
      ASSERT_OK(log->flush());
    }
    pass_seconds(1);
  }
  void pass_seconds(int seconds) {
    for (int tick = 0; tick < 20 * seconds; ++tick) {
      io_->clock().advance_ms(50);
      for (int round = 0; round < 4; ++round)
        store_->poll();
    }
  }

 private:
  const MemorySize size_;
  const std::shared_ptr<SimIo> io_ = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  const std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  StoreOptions options_{.data_dirs = {"data"},
                        .io = std::make_shared<FaultIo>(io_, faults_),
                        .driver = Driver::kCaller,
                        .background = false};
  std::shared_ptr<Store> store_;
  std::int32_t created_ = 0;
  std::vector<TopicPartition> names_;
  std::vector<std::shared_ptr<Log>> logs_;
};

/// Appends while no write completes. Returns the memory of those that were not refused.
std::int64_t queue_appends(MemoryWorld& world, std::size_t logs) {
  for (const FaultPoint point : {FaultPoint::kWrite, FaultPoint::kFsync})
    EXPECT_OK(world.faults().add({.on = point, .times = -1, .delay_ms = 600'000}));
  const Buffer bytes = make_batch({});
  const HeapMeter meter;
  for (int i = 0; i < world.size().records * 8; ++i) {
    for (std::size_t log = 0; log < logs; ++log)
      world.logs()[log]->append(Buffer::copy_of(bytes.bytes()), {}, nullptr);
    world.store()->poll();
  }
  return meter.held_bytes();
}

std::int64_t queue_of_a_log(MemoryWorld& world) {
  LogOptions options;
  options.queue_bytes_max = kLimitBytes;
  world.start(options);
  return queue_appends(world, 1);
}

std::int64_t queue_of_a_store(MemoryWorld& world) {
  world.options().queue_memory_bytes = kLimitBytes;
  world.start({});
  return queue_appends(world, world.logs().size());
}

struct ConsumerMemory {
  std::int64_t peak_bytes;
  std::int64_t idle_bytes;
};

ConsumerMemory consume(MemoryWorld& world, const BatchSpec& batch) {
  world.start();
  world.fill(batch);
  const auto read_all = [&](Consumer& consumer) {
    std::size_t count = 0;
    for (std::size_t more = 1; more > 0; count += more)
      more = consumer.poll().value().size();
    EXPECT_EQ(count, world.size().logs * world.size().records * world.size().history);
  };
  const auto open = [&world] {
    return Consumer::open({world.store()}, world.names(), {.memory_bytes_max = kLimitBytes})
        .value();
  };
  read_all(*open());  // fills the store's cache
  const auto consumer = open();
  const HeapMeter meter;
  read_all(*consumer);
  return {meter.peak_bytes(), meter.held_bytes()};
}

BatchSpec large_records(Codec codec) {
  return {.count = 10, .value = std::string(500, 'v'), .codec = codec};
}

/// Returns the memory that the indexes add to that of the open files.
std::int64_t cached_indexes(MemoryWorld& world) {
  world.options().index_memory_bytes = kLimitBytes / 8;
  LogOptions options{.durability = Durability::kWritten};
  options.index_interval_bytes = 0;
  world.start(options);
  world.fill({});
  FetchBuffer buffer;
  const HeapMeter meter;
  for (const std::shared_ptr<Log>& log : world.logs()) {
    for (Offset offset = 1; offset < log->offsets().log_end; offset += world.size().records)
      EXPECT_OK(log->fetch({.offset = offset, .bytes_max = 1}, buffer));
  }
  return meter.held_bytes();
}

/// The memory of a store, its coordinator and a producer that has written to `generations` of logs.
/// It is measured as they are destroyed, because the simulated disk remembers deleted files.
std::int64_t memory_after_deletions(MemoryWorld& world, int generations) {
  world.start({});
  Backend backend{world.store(), TransactionCoordinator::open(world.store()).value()};
  auto producer = Producer::open(backend, {.linger_ms = kUnlimited}).value();
  for (int i = 0; i < generations; ++i) {
    if (i > 0) world.create_logs({});
    for (const TopicPartition& name : world.names())
      EXPECT_OK(producer->send(name, {.value = "v"}));
    EXPECT_OK(producer->flush());
    world.delete_logs();
  }
  world.pass_seconds(70);
  EXPECT_OK(backend.coordinator->close());
  const HeapMeter meter;
  producer.reset();
  backend = {};
  world.stop();
  return -meter.held_bytes();
}

/// Returns what further generations add, after a first few have sized the buffers.
std::int64_t deleted_logs(MemoryWorld& world) {
  world.options().background = true;
  world.options().reserve_bytes = 0;
  const std::int64_t few = memory_after_deletions(world, 3);
  return memory_after_deletions(world, 3 + 3 * world.size().history) - few;
}

std::int64_t deleted_logs_of_shards_with_journals(MemoryWorld& world) {
  world.options().commit = CommitStrategy::kSharedJournal;
  world.options().journal_bytes_max = 64 * kKiB;
  world.options().shards_per_directory = 2;
  return deleted_logs(world);
}

struct MemoryRow {
  const char* name;
  std::int64_t bytes_max;  ///< at every size
  std::int64_t (*measure)(MemoryWorld&);
};

constexpr std::array kMemoryRows{
    MemoryRow{"QueueOfALog", kLimitBytes, queue_of_a_log},
    MemoryRow{"QueueOfAStore", kLimitBytes, queue_of_a_store},
    MemoryRow{"ConsumerOfSmallBatches", kLimitBytes,
              [](MemoryWorld& world) { return consume(world, {}).peak_bytes; }},
    MemoryRow{"ConsumerOfSmallRecords", kLimitBytes,
              [](MemoryWorld& world) { return consume(world, {.count = 200}).peak_bytes; }},
    MemoryRow{
        "ConsumerOfLargeRecords", kLimitBytes,
        [](MemoryWorld& world) { return consume(world, large_records(Codec::kNone)).peak_bytes; }},
    MemoryRow{"ConsumerOfCompressedRecords", kLimitBytes,
              [](MemoryWorld& world) {
                return consume(world, large_records(Codec::kSnappy)).peak_bytes;
              }},
    MemoryRow{
        "IdleConsumer", kLimitBytes / 2,
        [](MemoryWorld& world) { return consume(world, large_records(Codec::kNone)).idle_bytes; }},
    MemoryRow{"CachedIndexes", kLimitBytes / 4, cached_indexes},
    MemoryRow{"DeletedLogs", 16 * kKiB, deleted_logs},
    MemoryRow{"DeletedLogsOfShardsWithJournals", 16 * kKiB, deleted_logs_of_shards_with_journals},
};

class MemoryCost : public ::testing::TestWithParam<std::size_t> {};

TEST_P(MemoryCost, StaysWithinItsLimitAtEverySize) {
  const MemoryRow& row = kMemoryRows.at(GetParam());
  for (const MemorySize& size : kSizes) {
    MemoryWorld world(size);
    const std::int64_t bytes = row.measure(world);
    RecordProperty(size.name, std::to_string(bytes));
    EXPECT_LE(bytes, row.bytes_max) << size.name;
  }
}

INSTANTIATE_TEST_SUITE_P(Rows, MemoryCost, ::testing::Range(std::size_t{0}, kMemoryRows.size()),
                         [](const auto& row) { return kMemoryRows.at(row.param).name; });

TEST(LongPollMemory, CancelledAndExpiredPollsDoNotAccumulate) {
  MemoryWorld world(kSizes[0]);
  world.start();
  const std::vector<WaitPosition> ends{{world.logs()[0], 0}, {world.logs()[1], 0}};
  Store& store = *world.store();
  const auto run = [&](int polls) {
    for (int i = 0; i < polls; ++i) {
      store.when_any(ends, Isolation::kReadCommitted, 3'600'000, nullptr).cancel();
      EXPECT_EQ(store.wait_any(ends, Isolation::kReadCommitted, 0).value(), WaitOutcome::kTimedOut);
      store.poll(0);
    }
  };
  store.when_any(ends, Isolation::kReadCommitted, 3'600'000, nullptr);
  run(10);

  const HeapMeter meter;
  run(1000);

  EXPECT_LE(meter.held_bytes(), 4 * kKiB);
}

}  // namespace
}  // namespace oncelog::testing
