// The I/O of each public call, at a base size and with ten times the bytes, segments and logs.
// tests/txn/cost/README.md describes the results; `--gtest_output=json` records the counts.
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/log_settings.h"
#include "oncelog/partition_copy.h"
#include "oncelog/read_only_store.h"
#include "oncelog/repair.h"
#include "oncelog/segment_repair.h"

#include "tests/txn/cost/cost_row.h"

namespace oncelog::testing {
namespace {

LogOptions other_options(const Log& log) {
  LogOptions options = log.options();
  ++options.retention_ms;
  return options;
}

/// Appends the producer's first batch, which has two records.
void append_with_producer(Log& log, ProducerId id) {
  RecordBatchBuilder builder({.producer = {id, 0}, .base_sequence = 0});
  for (const char* const key : {"a", "b"})
    builder.add({.timestamp_ms = SimClock::kStartMs, .key = key, .value = "v"});
  ASSERT_OK(log.append(std::move(builder).finish()));
}

/// A batch with the sequence and key of the log's last one, whose value consists of 'v'.
Buffer duplicate_of_last(CostWorld& w, char filler) {
  const auto number = static_cast<Sequence>(w.end() - 1);
  RecordBatchBuilder builder({.producer = {7, 0}, .base_sequence = number});
  builder.add({.timestamp_ms = SimClock::kStartMs,
               .key = std::to_string(number / 2),
               .value = std::string(CostWorld::kValueBytes, filler)});
  return std::move(builder).finish();
}

constexpr std::array kLogReads{
    CostRow{"LogGetters",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              ASSERT_OK(w.log().state());
              ASSERT_OK(w.log().end_offset_for_epoch(0));
              ASSERT_OK(w.log().wait(0, Isolation::kLogEnd, 0));
              ASSERT_OK(w.log().set_high_watermark(w.end()));
              ASSERT_OK(w.log().start_verification(9, 0, 0));
              ASSERT_OK(w.log().expire_producers());
              ASSERT_OK(w.log().resign_leadership());
            }},
    CostRow{"Fetch",
            {100, 100, 100, 100},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              FetchBuffer buffer;
              ASSERT_OK(w.log().fetch({.offset = w.end() / 2 - 1, .bytes_max = 70'000}, buffer));
            }},
    CostRow{"FetchCommittedRanges",
            {15, 20, 15, 15},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              FetchBuffer buffer;
              ASSERT_OK(w.log().fetch({.offset = w.end() / 2 - 1,
                                       .bytes_max = 70'000,
                                       .isolation = Isolation::kReadCommitted,
                                       .file_ranges_only = true,
                                       .range_check = RangeCheck::kNever},
                                      buffer));
            }},
    CostRow{"OffsetForTimestamp",
            {150, 150, 150, 150},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              ASSERT_OK(w.log().offset_for_timestamp(SimClock::kStartMs + w.end() / 2 + 1,
                                                     Isolation::kLogEnd));
            }},
    CostRow{"OffsetOfMaxTimestamp",
            {150, 150, 150, 150},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              ASSERT_OK(w.log().offset_for_timestamp(kMaxTimestamp, Isolation::kLogEnd));
            }},
    CostRow{"Scrub",
            {1200, 12000, 15000, 1200},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) { ASSERT_OK(w.log().scrub()); }},
    CostRow{"CheckpointTo",
            {3000, 30000, 30000, 3000},
            {1500, 15000, 15000, 1500},
            {43, 43, 187, 43},
            [](CostWorld& w) { ASSERT_OK(w.log().checkpoint_to("/backup")); }},
};

constexpr std::array kLogChanges{
    CostRow{"AppendAndFlush",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {1, 1, 1, 1},
            [](CostWorld& w) {
              ASSERT_OK(w.log().append(small_batch()));
              ASSERT_OK(w.log().flush());
            }},
    CostRow{"AppendARetry",
            {70, 70, 70, 70},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              EXPECT_TRUE(w.log().append(duplicate_of_last(w, 'v')).value().duplicate);
            }},
    CostRow{"AppendWithAReusedSequence",
            {70, 70, 70, 70},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              EXPECT_ERROR(ErrorCode::kOutOfOrderSequence,
                           w.log().append(duplicate_of_last(w, 'w')));
            }},
    CostRow{"ExpireAProducer",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              RecordBatchBuilder batch({.producer = {99, 0}, .base_sequence = 0});
              batch.add({.timestamp_ms = SimClock::kStartMs, .key = "k"});
              ASSERT_OK(w.log().append(std::move(batch).finish()));
              w.machine().io().clock().advance_ms(2 * LogOptions().producer_expiration_ms);
              w.restart_count();
              EXPECT_GT(w.log().expire_producers().value(), 0U);
            }},
    CostRow{"Roll",
            {0, 0, 0, 0},
            {2, 3, 10, 2},
            {6, 6, 6, 6},
            [](CostWorld& w) { ASSERT_OK(w.log().roll()); }},
    CostRow{"AssignLeaderEpoch",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {2, 2, 2, 2},
            [](CostWorld& w) { ASSERT_OK(w.log().assign_leader_epoch(1)); }},
    CostRow{"SetOptions",
            {2, 2, 2, 2},
            {2, 2, 2, 2},
            {2, 2, 2, 2},
            [](CostWorld& w) { ASSERT_OK(w.log().set_options(other_options(w.log()))); }},
    CostRow{
        "Configure",  // names every setting, which doubles the file
        {2, 2, 2, 2},
        {3, 3, 3, 3},
        {2, 2, 2, 2},
        [](CostWorld& w) { ASSERT_OK(w.log().configure(stored_config(other_options(w.log())))); }},
    CostRow{"SetLogSettings",
            {2, 2, 2, 2},
            {2, 2, 2, 2},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              const SettingsOrigin origin{.defaults = SettingsDefaults::kBroker};
              ASSERT_OK(set_log_settings(w.log(), {other_options(w.log()), origin}));
            }},
    CostRow{"DeleteRecords",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {4, 4, 4, 4},
            [](CostWorld& w) { ASSERT_OK(w.log().delete_records(-1)); }},
    CostRow{"ApplyRetention",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            [](CostWorld& w) {
              ASSERT_OK(w.log().delete_records(-1));
              w.restart_count();
              EXPECT_GT(w.log().apply_retention().value(), 0U);
            }},
    CostRow{"ApplyRetentionToUnsavedProducers",
            {0, 0, 0, 0},
            {2, 2, 8, 2},
            {4, 4, 4, 4},
            [](CostWorld& w) {
              append_with_producer(w.log(), 1);
              ASSERT_OK(w.log().roll());
              ASSERT_OK(w.log().set_high_watermark(w.end()));
              ASSERT_OK(w.log().delete_records(-1));
              w.restart_count();
              EXPECT_GT(w.log().apply_retention().value(), 0U);
            }},
    CostRow{"DeleteRecordsAboveTheBatches",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {6, 6, 6, 6},
            [](CostWorld& w) {
              append_with_producer(w.log(), 1);
              append_with_producer(w.log(), 2);
              ASSERT_OK(w.log().truncate(w.end() - 1));
              ASSERT_OK(w.log().set_high_watermark(w.end()));
              w.restart_count();
              ASSERT_OK(w.log().delete_records(-1));
            }},
    CostRow{"Compact",
            {2000, 20000, 30000, 2000},
            {500, 5000, 7000, 500},
            {14, 14, 14, 14},
            [](CostWorld& w) { ASSERT_OK(w.log().compact()); }},
    CostRow{"CloseLog",
            {0, 0, 0, 0},
            {2, 3, 10, 3},
            {8, 8, 8, 8},
            [](CostWorld& w) {
              ASSERT_OK(w.log().append(small_batch()));
              w.restart_count();
              ASSERT_OK(w.log().close());
            }},
};

constexpr std::array kTruncations{
    CostRow{"TruncateNothing",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) { ASSERT_OK(w.log().truncate(w.end())); }},
    CostRow{"TruncateAfterCheckpoint",
            {100, 100, 100, 100},
            {2, 3, 10, 3},
            {11, 11, 11, 11},
            [](CostWorld& w) {
              ASSERT_OK(w.log().append(small_batch()));
              w.restart_count();
              ASSERT_OK(w.log().truncate(w.end() - 1));
            }},
    CostRow{"TruncateBeforeCheckpoint",
            {100, 300, 150, 100},
            {2, 2, 10, 3},
            {11, 11, 11, 11},
            [](CostWorld& w) { ASSERT_OK(w.log().truncate(w.end() - 1)); }},
    CostRow{"TruncateSealedSegment",
            {100, 300, 150, 100},
            {2, 2, 10, 3},
            {12, 12, 12, 12},
            [](CostWorld& w) {
              ASSERT_OK(w.log().roll());
              w.restart_count();
              ASSERT_OK(w.log().truncate(w.end() - 1));
            }},
    CostRow{
        "TruncateFetchedRanges",
        {100, 300, 150, 100},
        {2, 2, 10, 3},
        {11, 11, 11, 11},
        [](CostWorld& w) {
          FetchBuffer buffer;
          ASSERT_OK(w.log().fetch(
              {.offset = w.end() - 1, .isolation = Isolation::kLogEnd, .file_ranges_only = true},
              buffer));
          w.restart_count();
          ASSERT_OK(w.log().truncate(w.end() - 1));
        }},
    CostRow{"TruncateToALogStartInsideABatch",
            {800, 8000, 10500, 800},
            {2, 2, 2, 2},
            {25, 25, 97, 25},
            [](CostWorld& w) {
              append_with_producer(w.log(), 1);
              append_with_producer(w.log(), 2);
              ASSERT_OK(w.log().set_high_watermark(w.end()));
              ASSERT_OK(w.log().delete_records(w.end() - 1));
              w.restart_count();
              ASSERT_OK(w.log().truncate(w.end() - 1));
            }},
    CostRow{"TruncateFullyForwards",
            {1, 1, 1, 1},
            {1, 1, 1, 3},
            {14, 14, 14, 14},
            [](CostWorld& w) { ASSERT_OK(w.log().truncate_fully(w.end() + 5)); }},
    CostRow{"TruncateFullyBackwards",
            {1, 1, 1, 1},
            {1, 1, 1, 3},
            {17, 17, 53, 17},
            [](CostWorld& w) { ASSERT_OK(w.log().truncate_fully(0)); }},
};

constexpr std::array kCallsOnAllLogs{
    CostRow{"AppendToAll",
            {0, 0, 0, 0},
            {2, 2, 2, 15},
            {16, 16, 16, 160},
            [](CostWorld& w) {
              w.on_all([](Log& log, const auto& done) { log.append(small_batch(), {}, done); });
            }},
    CostRow{"AssignLeaderEpochOfAll",
            {0, 0, 0, 0},
            {1, 1, 1, 3},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              w.on_all([](Log& log, const auto& done) { log.assign_leader_epoch(1, done); });
            }},
    CostRow{"TruncateAll",
            {150, 300, 150, 300},
            {10, 10, 15, 300},
            {100, 100, 100, 100},
            [](CostWorld& w) {
              w.on_all([](Log& log, const auto& done) {
                log.truncate(log.offsets().log_end - 1, done);
              });
            }},
    CostRow{"TruncateAllFully",
            {5, 5, 5, 50},
            {7, 7, 7, 300},
            {100, 100, 100, 100},
            [](CostWorld& w) {
              w.on_all([](Log& log, const auto& done) { log.truncate_fully(1000, done); });
            }},
    CostRow{"DeleteRecordsOfAll",
            {0, 0, 0, 0},
            {1, 1, 1, 3},
            {4, 4, 4, 4},
            [](CostWorld& w) {
              w.on_all([](Log& log, const auto& done) { log.delete_records(2, done); });
            }},
    CostRow{"SetOptionsOfAll",
            {20, 20, 20, 200},
            {20, 20, 20, 200},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              w.on_all(
                  [](Log& log, const auto& done) { log.set_options(other_options(log), done); });
            }},
    CostRow{"CreateLogs",
            {20, 20, 20, 200},
            {30, 30, 30, 300},
            {10, 10, 10, 10},
            [](CostWorld& w) {
              std::vector<NewLog> logs;
              for (const TopicPartition& name : w.names())
                logs.push_back({{"new", name.partition}});
              ASSERT_OK(w.store().create_logs(logs).back().log);
            }},
    CostRow{"CreateAndDeleteLogsAsync",
            {20, 20, 20, 200},
            {32, 32, 32, 310},
            {19, 19, 19, 19},
            [](CostWorld& w) {
              std::vector<NewLog> logs;
              for (const TopicPartition& name : w.names())
                logs.push_back({{"new", name.partition}});
              std::vector<Status> deleted;
              w.store().create_logs_async(logs, nullptr);
              w.store().delete_logs_async(w.names(),
                                          [&](const auto& outcomes) { deleted = outcomes; });
              while (deleted.empty())
                w.store().poll(1'000);
              ASSERT_OK(w.store().find_log(logs.back().name));
            }},
    CostRow{"DeleteLogs",
            {0, 0, 0, 0},
            {2, 2, 2, 10},
            {9, 9, 9, 9},
            [](CostWorld& w) { ASSERT_OK(w.store().delete_logs(w.names()).back()); }},
};

constexpr std::array kStoreCalls{
    CostRow{"StoreGetters",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              EXPECT_EQ(w.store().logs().size(), w.names().size());
              EXPECT_EQ(w.store().identity().directory_ids.size(), w.store().data_dirs().size());
              ASSERT_OK(w.store().find_log({"t", 0}));
              ASSERT_OK(w.store().metrics_text());
              ASSERT_OK(w.store().checkpoint());
            }},
    CostRow{"StoredOptions",
            {2, 2, 2, 2},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              ASSERT_OK(w.store().stored_options({"t", 0}));
            }},
    CostRow{"CreateLog",
            {2, 2, 2, 2},
            {4, 4, 4, 30},
            {13, 13, 13, 13},
            [](CostWorld& w) {
              ASSERT_OK(w.store().open_log({"new", 0}));
            }},
    CostRow{"OpenLog",
            {100, 100, 100, 100},
            {0, 0, 0, 0},
            {3, 3, 3, 3},
            [](CostWorld& w) {
              ASSERT_OK(w.log().close());
              w.restart_count();
              ASSERT_OK(w.store().open_log({"t", 0}));
            }},
    CostRow{"DeleteLog",
            {0, 0, 0, 0},
            {3, 3, 3, 30},
            {9, 9, 9, 9},
            [](CostWorld& w) {
              ASSERT_OK(w.store().delete_log({"t", 0}));
            }},
    CostRow{"MoveLog",
            {2500, 25000, 25000, 2500},
            {1500, 15000, 15000, 1500},
            {47, 48, 192, 47},
            [](CostWorld& w) {
              ASSERT_OK(w.store().move_log({"t", 0}, "/b"));
            }},
    CostRow{"CloseStore",
            {0, 0, 0, 0},
            {10, 10, 20, 100},
            {8, 8, 8, 8},
            [](CostWorld& w) {
              w.on_all([](Log& log, const auto& done) { log.append(small_batch(), {}, done); });
              w.restart_count();
              ASSERT_OK(w.store().close());
            }},
    CostRow{"OpenAfterClose",
            {150, 150, 150, 400},
            {0, 0, 0, 0},
            {5, 5, 5, 5},
            [](CostWorld& w) {
              ASSERT_OK(w.store().close());
              w.restart_count();
              w.start();
            }},
    CostRow{"OpenAfterKill",
            {150, 150, 150, 400},
            {0, 0, 0, 0},
            {5, 5, 5, 5},
            [](CostWorld& w) {
              w.on_all([](Log& log, const auto& done) { log.append(small_batch(), {}, done); });
              w.restart_count();
              w.start();
            }},
    CostRow{"OpenAfterTakeoverAndKill",
            {150, 150, 150, 400},
            {1, 1, 1, 2},
            {6, 6, 6, 6},
            [](CostWorld& w) {
              w.on_all([](Log& log, const auto& done) { log.assign_leader_epoch(1, done); });
              w.restart_count();
              w.start();
            }},
};

constexpr std::array kOperatorCalls{
    CostRow{"OpenLogWith",
            {100, 100, 100, 100},
            {2, 2, 2, 2},
            {5, 5, 5, 5},
            [](CostWorld& w) {
              ASSERT_OK(w.log().close());
              w.restart_count();
              ASSERT_OK(w.store().open_log_with({"t", 0}, {.visibility = Visibility::kEmbedder,
                                                           .config = {{"retention.ms", "-1"}}}));
            }},
    CostRow{"OpenLogsWith",
            {150, 150, 150, 400},
            {0, 0, 0, 0},
            {5, 5, 5, 5},
            [](CostWorld& w) {
              ASSERT_OK(w.store().close());
              w.restart_count();
              ASSERT_OK(w.machine().start({"/a", "/b"}));
              ASSERT_OK(w.store().open_logs_with({.visibility = Visibility::kEmbedder}).back().log);
            }},
    CostRow{"BackUp",
            {3000, 30000, 30000, 5000},
            {1500, 15000, 15000, 2500},
            {307, 307, 451, 2899},
            [](CostWorld& w) { ASSERT_OK(w.store().back_up("/backup")); }},
    CostRow{"RetireDataDir",
            {2, 2, 2, 15},
            {2, 2, 2, 15},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              ASSERT_OK(w.store().close());
              ASSERT_OK(w.machine().start({"/a"}));
              w.restart_count();
              ASSERT_OK(w.store().retire_data_dir("/b"));
            }},
    CostRow{"Inspect",
            {100, 100, 110, 150},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              ASSERT_OK(w.store().close());
              w.restart_count();
              ASSERT_OK(PartitionInspector::open(w.machine().io().files(), "/a/t-0"));
            }},
    CostRow{"Verify",
            {3000, 30000, 30000, 3000},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              ASSERT_OK(w.store().close());
              w.restart_count();
              ASSERT_OK(verify_partition(w.machine().io().files(), "/a/t-0"));
            }},
    CostRow{"RepairNothing",
            {3000, 30000, 30000, 3000},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              ASSERT_OK(w.store().close());
              w.restart_count();
              ASSERT_OK(repair_partitions(w.machine().io().files(), "/a/t-0"));
            }},
    CostRow{"ReplaceSegment",
            {1000, 10000, 1000, 1000},
            {300, 3000, 300, 300},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              ASSERT_OK(w.log().close());
              w.restart_count();
              const auto repair = SegmentRepair::open(w.machine().io().files(), "/a/t-0").value();
              ASSERT_OK(repair->check(1));
              ASSERT_OK(repair->begin(1));
              const std::string& path = repair->segments().at(1).path;
              ASSERT_OK(repair->append(w.machine().disk().read_file(path).value()));
              ASSERT_OK(repair->commit());
            }},
    CostRow{"CopyPartition",
            {3000, 30000, 30000, 3000},
            {1500, 15000, 15000, 1500},
            {41, 41, 185, 41},
            [](CostWorld& w) {
              ASSERT_OK(w.store().close());
              w.restart_count();
              ASSERT_OK(copy_partition_directory(w.machine().io(), "/a/t-0", "/backup"));
            }},
};

std::vector<CostRow> all_rows() {
  std::vector<CostRow> rows;
  const auto add = [&rows](const auto&... tables) {
    (rows.insert(rows.end(), tables.begin(), tables.end()), ...);
  };
  add(kLogReads, kLogChanges, kTruncations, kCallsOnAllLogs, kStoreCalls, transaction_rows(),
      kOperatorCalls, tiered_rows());
  return rows;
}

void check_limits(std::size_t column, const StoreSize& size) {
  const std::shared_ptr<SimDisk> disk = CostWorld::make_disk(size);
  for (const CostRow& row : all_rows()) {
    SCOPED_TRACE(row.name);

    const IoCost cost = CostWorld(*disk).measure(row.call);

    EXPECT_LE(cost.read_bytes, row.read_kb[column] * 1000);
    EXPECT_LE(cost.written_bytes, row.written_kb[column] * 1000);
    EXPECT_LE(cost.syncs, row.syncs[column]);
    EXPECT_LE(cost.requests, row.requests[column]);
    ::testing::Test::RecordProperty(
        row.name, std::to_string(cost.read_bytes) + " read, " + std::to_string(cost.written_bytes) +
                      " written, " + std::to_string(cost.syncs) + " syncs, " +
                      std::to_string(cost.requests) + " requests");
  }
}

TEST(Cost, IsWithinLimitsAtTheBaseSize) {
  check_limits(0, {});
}

TEST(Cost, IsWithinLimitsWithTenTimesTheBytes) {
  check_limits(1, {.batches_per_segment = 40});
}

TEST(Cost, IsWithinLimitsWithTenTimesTheSegments) {
  check_limits(2, {.segments = 40});
}

TEST(Cost, IsWithinLimitsWithTenTimesTheLogs) {
  check_limits(3, {.logs = 160});
}

}  // namespace
}  // namespace oncelog::testing
