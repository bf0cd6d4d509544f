// Whatever is written and wherever power is lost: compaction takes nothing from a consumer but
// records that newer ones of their key replaced.
//
// ONCELOG_SEED picks another workload.
#include <algorithm>
#include <cstdlib>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/kafka_loader.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

std::uint64_t seed_of_run() {
  const char* const text = std::getenv("ONCELOG_SEED");
  return text == nullptr ? 20260101 : std::strtoull(text, nullptr, 10);
}

LogOptions crash_options() {
  LogOptions options = compacted_options();
  options.segment_bytes = 1200;
  options.segment_index_bytes = 4096;
  options.delete_retention_ms = 1000;
  return options;
}

/// Producers of every kind on one log, with few keys.
class Load {
 public:
  explicit Load(std::uint64_t seed) : random_(seed) {}

  void append(SimStore& store, Log& log, int batches) {
    for (int i = 0; i < batches; ++i) {
      store.io().clock().advance_ms(7);
      now_ms_ = store.io().clock().wall_ms();
      const std::uint64_t producer = draw(5);
      if (producer == 0) {
        must_append(log, batch({}));
      } else if (producer > 2 && open_[producer] && draw(3) == 0) {
        const bool commit = draw(2) == 0;
        must_append(
            log,
            make_end_txn_marker({static_cast<ProducerId>(producer), 0},
                                {commit ? ControlType::kCommit : ControlType::kAbort, 0}, now_ms_),
            as_coordinator());
        open_[producer] = false;
      } else {
        BatchSpec spec;
        spec.producer_id = static_cast<ProducerId>(producer);
        spec.epoch = 0;
        spec.sequence = next_[producer];
        spec.transactional = producer > 2;
        open_[producer] = spec.transactional;
        must_append(log, batch(spec));
        next_[producer] += records_;
      }
      if (draw(20) == 0) {
        ASSERT_TRUE(log.roll().ok());
      }
    }
  }
  void end_transactions(Log& log) {
    for (std::uint64_t producer = 3; producer < 5; ++producer) {
      if (!open_[producer]) continue;
      must_append(log, make_marker(static_cast<ProducerId>(producer), 0, ControlType::kCommit),
                  as_coordinator());
      open_[producer] = false;
    }
  }
  std::uint64_t draw(std::uint64_t below) { return random_() % below; }

 private:
  Buffer batch(BatchSpec spec) {
    spec.timestamp = now_ms_;
    if (draw(4) == 0) spec.codec = Codec::kLz4;
    records_ = static_cast<Sequence>(1 + draw(3));
    std::vector<KeyValue> records;
    for (Sequence i = 0; i < records_; ++i) {
      KeyValue record{"k" + std::to_string(draw(9)), std::nullopt};
      if (draw(6) != 0) record.value = std::to_string(++counter_);
      records.push_back(std::move(record));
    }
    return make_keyed(records, spec);
  }

  std::mt19937_64 random_;
  std::array<Sequence, 5> next_{};
  std::array<bool, 5> open_{};
  Sequence records_ = 0;
  TimestampMs now_ms_ = 0;
  int counter_ = 0;
};

/// What a consumer that saw `before` may be given instead: nothing new, and the same table.
void expect_only_superseded_gone(const Contents& before, const Contents& after) {
  EXPECT_EQ(table_of(after), table_of(before));
  for (const auto& [offset, record] : after) {
    const auto found = before.find(offset);
    ASSERT_NE(found, before.end()) << "offset " << offset << " is shown";
    EXPECT_EQ(found->second, record) << "offset " << offset;
  }
}

TEST(LogCompactionProperty, ReadCommittedNeverChangesButForSupersededRecords) {
  const std::uint64_t seed = seed_of_run();
  std::printf("seed %llu\n", static_cast<unsigned long long>(seed));
  for (std::uint64_t run = 0; run < 30; ++run) {
    SCOPED_TRACE("seed " + std::to_string(seed) + ", run " + std::to_string(run));
    Load load(seed + run);
    LogOptions options = crash_options();
    if (run % 3 == 0) options.cleaner_memory_bytes_max = 1024;
    SimStore store(nullptr, seed + run);
    std::shared_ptr<Log> log = store.open_log(options);
    for (int round = 0; round < 6; ++round) {
      load.append(store, *log, 40);
      const Contents before = contents_of(*log);
      const Contents open_end = contents_of(*log, Isolation::kLogEnd);
      const LogOffsets offsets = log->offsets();

      must_compact(*log);

      expect_only_superseded_gone(before, contents_of(*log));
      EXPECT_EQ(log->offsets().last_stable, offsets.last_stable);
      EXPECT_EQ(log->offsets().log_end, offsets.log_end);
      Contents rest = contents_of(*log, Isolation::kLogEnd);
      rest.erase(rest.begin(), rest.lower_bound(offsets.last_stable));
      Contents expected = open_end;
      expected.erase(expected.begin(), expected.lower_bound(offsets.last_stable));
      EXPECT_EQ(rest, expected) << "undecided transactions are not touched";
      restart(store, log, kRestarts[load.draw(std::size(kRestarts))], options);
      expect_only_superseded_gone(before, contents_of(*log));
      if (load.draw(2) == 0) store.io().clock().advance_ms(2000);
      if (HasFailure()) return;
    }
  }
}

struct Moment {
  std::uint64_t index = 0;
  std::shared_ptr<SimDisk> disk;
};

bool changes_the_disk(SimOperationKind kind) {
  using Kind = SimOperationKind;
  return kind != Kind::kOpen && kind != Kind::kRead && kind != Kind::kStat && kind != Kind::kList &&
         kind != Kind::kClose;
}

/// A broker that opens the directory as it is shows the same table.
void expect_broker_agrees(const std::shared_ptr<SimDisk>& disk, const Contents& before) {
  SimIo reader(disk);
  const auto image = test::image_of(reader.files(), "data", "t-0");
  ASSERT_TRUE(image.ok());
  EXPECT_EQ(test::kafka::wrong_trusted_file(*image, test::kafka::stored_segments(image->files)),
            "");
  if (!test::kafka::has_loader()) return;
  test::kafka::LoaderConfig config;
  config.index_interval_bytes = crash_options().index_interval_bytes;
  config.segment_index_bytes = crash_options().segment_index_bytes;
  config.now_ms = SimClock::kStartMs;
  const test::kafka::Loaded loaded = test::kafka::load(*image, config).value();
  ASSERT_EQ(loaded.refusal, "");
  Contents shown;
  for (const Offset offset : loaded.committed) {
    const auto found = before.find(offset);
    ASSERT_NE(found, before.end()) << "a broker shows offset " << offset;
    shown.insert(*found);
  }
  EXPECT_EQ(table_of(shown), table_of(before)) << "of a broker";
}

void expect_recovers(const std::shared_ptr<SimDisk>& disk, const Contents& before,
                     const LogOffsets& offsets, std::uint64_t seed) {
  SimStore store(disk, seed);
  std::shared_ptr<Log> log = store.open_log(crash_options());
  ASSERT_NE(log, nullptr);
  EXPECT_EQ(log->offsets().log_end, offsets.log_end);
  EXPECT_EQ(log->offsets().last_stable, offsets.last_stable);
  EXPECT_TRUE(log->recovery_report().damage.empty());
  expect_only_superseded_gone(before, contents_of(*log));
  must_compact(*log);
  expect_only_superseded_gone(before, contents_of(*log));
  for (const std::string& path : disk->paths())
    EXPECT_FALSE(path.ends_with(".cleaned") || path.ends_with(".swap")) << path;
}

class LogCompactionCrash : public ::testing::TestWithParam<PowerCut> {};

TEST_P(LogCompactionCrash, AtAnyOperationLeavesTheOldOrTheNewSegments) {
  const std::uint64_t seed = seed_of_run();
  std::uint64_t states = 0;
  for (std::uint64_t run = 0; run < 3; ++run) {
    Load load(seed + run);
    const auto disk = std::make_shared<SimDisk>(
        GetParam() == PowerCut::kPrefix ? MetadataMode::kJournalled : MetadataMode::kStrict);
    SimStore store(disk, seed + run);
    const std::shared_ptr<Log> log = store.open_log(crash_options());
    load.append(store, *log, 60);
    if (run > 0) {  // a second pass, over tombstones and markers whose time has come
      load.end_transactions(*log);
      must_compact(*log);
      load.append(store, *log, 30);
      store.io().clock().advance_ms(5000);
    }
    const Contents before = contents_of(*log);
    const LogOffsets offsets = log->offsets();
    std::vector<Moment> moments;
    bool changed = true;
    store.io().on_operation([&](const SimOperation& operation) {
      if (changed) moments.push_back({operation.index, disk->clone()});
      changed = changes_the_disk(operation.kind);
    });

    must_compact(*log);

    store.io().on_operation(nullptr);
    for (const Moment& moment : moments) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", run " + std::to_string(run) +
                   ", operation " + std::to_string(moment.index));
      moment.disk->power_cut(GetParam(), seed * 1000 + moment.index);
      expect_broker_agrees(moment.disk, before);
      if (++states % 4 == 0) {  // and again in the middle of the recovery
        const auto io = std::make_shared<SimIo>(moment.disk);
        io->crash_at(load.draw(60));
        StoreOptions options;
        options.data_dirs = {"data"};
        options.io = io;
        options.driver = Driver::kCaller;
        options.background = false;
        if (const auto again = Store::open(options); again.ok())
          static_cast<void>((*again)->open_log({"t", 0}, crash_options()));
        moment.disk->power_cut(GetParam(), seed + moment.index);
      }
      expect_recovers(moment.disk, before, offsets, seed + moment.index);
      if (HasFailure()) return;
    }
  }
  EXPECT_GT(states, 100U);
}

INSTANTIATE_TEST_SUITE_P(Cuts, LogCompactionCrash,
                         ::testing::Values(PowerCut::kNoneKept, PowerCut::kPrefix,
                                           PowerCut::kSubset, PowerCut::kTorn),
                         [](const ::testing::TestParamInfo<PowerCut>& mode) {
                           return std::string(to_string(mode.param));
                         });

// Nothing moves the clock of a dead machine: a pass that waited for it, for its rate, did so for
// ever.
TEST(LogCompactionFaults, APassEndsWhereverItsProcessDoes) {
  for (const std::int64_t rate : {kUnlimited, std::int64_t{100'000}}) {
    for (std::uint64_t at = 0; at < 400; at += 3) {
      Load load(seed_of_run());
      SimStore store;
      LogOptions options = crash_options();
      options.cleaner_bytes_per_second_max = rate;
      const std::shared_ptr<Log> log = store.open_log(options);
      load.append(store, *log, 30);
      load.end_transactions(*log);
      store.io().crash_at(store.io().operation_count() + at);

      static_cast<void>(log->compact());

      if (!store.io().dead()) {
        EXPECT_GT(at, 30U);
        break;
      }
    }
  }
}

/// What faults of a pass are tried on: a log whose transactions have ended.
struct LogAfterLoad {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(crash_options());
  Contents before;

  LogAfterLoad() {
    Load load(seed_of_run());
    load.append(store, *log, 30);
    load.end_transactions(*log);
    before = contents_of(*log);
  }
};

// Every operation of a pass fails once: what was there stays.
TEST(LogCompactionFaults, AnyOperationMayFail) {
  int hits = 0;
  int told = 0;
  for (const FaultPoint point : {FaultPoint::kWrite, FaultPoint::kFsync, FaultPoint::kRename,
                                 FaultPoint::kFsyncDir, FaultPoint::kCreate, FaultPoint::kRead}) {
    for (int nth = 1; nth < 200; ++nth) {
      SCOPED_TRACE(std::string(to_string(point)) + " " + std::to_string(nth));
      LogAfterLoad at;
      FaultRule rule;
      rule.on = point;
      rule.nth = nth;
      ASSERT_TRUE(at.store.faults().add(rule).ok());

      const Result<CompactionResult> result = at.log->compact();

      const bool hit = at.store.faults().hits() > 0;
      hits += hit ? 1 : 0;
      told += result.ok() ? 0 : 1;  // a checkpoint may as well be saved later
      at.store.faults().clear();
      at.store.kill_and_reopen(at.log, crash_options());
      ASSERT_NE(at.log, nullptr);
      expect_only_superseded_gone(at.before, contents_of(*at.log));
      must_compact(*at.log);
      expect_only_superseded_gone(at.before, contents_of(*at.log));
      if (HasFailure() || !hit) break;
    }
    if (HasFailure()) return;
  }
  EXPECT_GT(hits, 50);
  EXPECT_GT(told, hits / 2);
}

// What a pass that failed left behind would make a loader take the next pass's swap for unfinished.
TEST(LogCompactionFaults, AFailedPassLeavesNoCopies) {
  int failures = 0;
  for (int nth = 1; nth < 8; ++nth) {
    SCOPED_TRACE(nth);
    LogAfterLoad at;
    ASSERT_TRUE(
        at.store.faults().add({.on = FaultPoint::kWrite, .file = "*.cleaned", .nth = nth}).ok());
    const bool failed = !at.log->compact().ok();
    const auto count_left = [&at] {
      return std::ranges::count_if(at.store.disk().paths(), [](const std::string& path) {
        return path.ends_with(".cleaned");
      });
    };
    if (!failed) continue;
    ++failures;
    EXPECT_EQ(count_left(), 0);

    must_compact(*at.log);

    EXPECT_EQ(count_left(), 0);
    at.store.kill_and_reopen(at.log, crash_options());
    ASSERT_NE(at.log, nullptr);
    expect_only_superseded_gone(at.before, contents_of(*at.log));
  }
  EXPECT_GT(failures, 0);
}

}  // namespace
}  // namespace oncelog::testing
