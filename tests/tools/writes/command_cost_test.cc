// The bytes that each offline command reads and the flushes that it takes, at two sizes.
#include <unistd.h>

#include <array>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/offset_store.h"
#include "oncelog/store.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/cost/call_counter.h"
#include "tools/common/text.h"

namespace oncelog::tools::command_cost {
namespace {

namespace fs = std::filesystem;

/// The contents of the directory `data`, at the small size. The large size is four times that.
enum class Input : std::uint8_t {
  kLong,      ///< t-0 has 2 MB in 8 segments, with 1,000 keys
  kKafka,     ///< the same without oncelog's own files
  kHanging,   ///< the same as kLong, with an open transaction at offset 0
  kGroup,     ///< the same as kLong, with the offset of a consumer group
  kLostDisk,  ///< the same as kLong, and the store's directory `lost` is gone
  kWide,      ///< 64 partitions of 10 kB
  kKilled,    ///< the same after a kill, with the shared journal
  kLines,     ///< nothing; the file `lines` has 2 MB
};

constexpr std::array kScales{1, 4};
constexpr std::int64_t kFirstTimestampMs = 1'700'000'000'000;
constexpr int kRecordsPerBatch = 90;  // 10 kB

struct CommandCost {
  const char* name;
  Input input;
  const char* arguments;
  std::array<std::int64_t, 2> read_kb;  ///< for each of `kScales`
  std::array<std::size_t, 2> flushes;

  friend std::ostream& operator<<(std::ostream& out, const CommandCost& row) {
    return out << row.name;
  }
};

using enum Input;
constexpr auto kCommandCosts = std::to_array<CommandCost>({
    // A look at a few records or at the state reads the last segment at most, and a few blocks of
    // each segment that Kafka wrote.
    {"ConsumeLast", kLong, "consume data/t-0 --last 10", {160, 180}, {0, 0}},
    {"ConsumeLastOfKafka", kKafka, "consume data/t-0 --last 10", {560, 1100}, {0, 0}},
    {"ConsumeFromTime",
     kLong,
     "consume data/t-0 --from-time 1700000000110 --max 1",
     {220, 240},
     {0, 0}},
    {"ConsumeFrom", kLong, "consume data/t-0 --from 10000 --max 1", {80, 100}, {0, 0}},
    {"DumpFromTime",
     kLong,
     "dump data/t-0 --from-time 1700000000110 --to 10100",
     {180, 220},
     {0, 0}},
    {"DumpFromLateTime", kLong, "dump data/t-0 --from-time 1700000000795", {60, 190}, {0, 0}},
    {"DumpRange", kLong, "dump data/t-0 --from 10000 --to 10010", {140, 170}, {0, 0}},
    {"DumpRangeOfFile",
     kLong,
     "dump data/t-0/00000000000000000000.log --from 1000 --to 1010",
     {100, 100},
     {0, 0}},
    {"GroupsToTime",
     kGroup,
     "groups data --group g --to-datetime 1700000000110",
     {150, 170},
     {0, 0}},
    {"StateAt", kLong, "state data/t-0 --at 10000", {340, 360}, {0, 0}},
    {"State", kLong, "state data/t-0", {80, 100}, {0, 0}},
    {"StateOfKafka", kKafka, "state data/t-0", {480, 940}, {0, 0}},
    {"ExplainLso", kLong, "explain-lso data/t-0", {380, 390}, {0, 0}},
    {"ExplainLsoOfKafka", kKafka, "explain-lso data/t-0", {780, 1300}, {0, 0}},
    {"Groups", kGroup, "groups data", {80, 100}, {0, 0}},
    // Commands that need every batch, or every batch from an offset on.
    {"Consume", kLong, "consume data/t-0", {2500, 9500}, {0, 0}},
    {"Dump", kLong, "dump data/t-0", {2500, 9500}, {0, 0}},
    {"DumpRangeOfKafka", kKafka, "dump data/t-0 --from 10000 --to 10010", {2500, 9500}, {0, 0}},
    {"Verify", kLong, "verify data", {2500, 9500}, {0, 0}},
    {"View", kLong, "view data/t-0 -o page.html", {7500, 29000}, {0, 0}},
    {"Compare", kLong, "compare data/t-0 data/t-0", {4800, 19000}, {0, 0}},
    {"Repair", kLong, "repair data", {4800, 19000}, {0, 0}},
    {"Scrub", kLong, "scrub data", {2500, 9500}, {8, 8}},
    {"ScrubFrom", kLong, "scrub data/t-0 --from 17000", {370, 7200}, {8, 8}},
    {"RecoverOfKafka", kKafka, "recover data", {2400, 9500}, {17, 17}},
    {"Compact", kLong, "compact data/t-0 --force", {9500, 38000}, {115, 392}},
    {"Checkpoint", kLong, "checkpoint data/t-0 copy", {12000, 41000}, {53, 154}},
    {"Move", kLong, "move data/t-0 other", {9500, 38000}, {82, 184}},
    // Changes that need only metadata.
    {"Recover", kLong, "recover data", {70, 80}, {8, 8}},
    {"DeleteRecords", kLong, "delete-records data/t-0 10000", {100, 110}, {16, 16}},
    {"AbortTxn", kHanging, "abort-txn data/t-0 0 --force", {90, 110}, {26, 26}},
    {"GroupsReset", kGroup, "groups data --group g --to-earliest --execute", {130, 160}, {16, 16}},
    {"RetireDir", kLostDisk, "retire-dir lost data", {50, 50}, {8, 8}},
    {"ScramUser", kLong, "scram-user alice data <password", {70, 70}, {9, 9}},
    // At most two flushes per MB, besides those that create and close the log.
    {"Produce", kLines, "produce data/t-0 <lines", {2400, 9300}, {34, 46}},
    // The partitions share their flushes.
    {"RecoverMany", kKilled, "recover data", {4100, 14000}, {64, 64}},
    {"ScrubMany", kWide, "scrub data", {1300, 4600}, {64, 64}},
    {"ScrubManyAfterKill", kKilled, "scrub data", {11000, 36000}, {64, 64}},
    {"CheckpointMany", kWide, "checkpoint data copy", {9600, 38000}, {64, 64}},
    {"CheckpointManyAfterKill", kKilled, "checkpoint data copy", {17000, 62000}, {64, 64}},
    {"VerifyMany", kWide, "verify data", {1100, 3800}, {0, 0}},
    {"StateOfMany", kWide, "state data", {320, 850}, {0, 0}},
    {"ExplainLsoOfMany", kWide, "explain-lso data", {990, 3600}, {0, 0}},
    {"RepairMany", kWide, "repair data", {2000, 8400}, {0, 0}},
});

bool has_many_partitions(Input input) {
  return input == kWide || input == kKilled;
}

/// Batch `i` has the timestamp `kFirstTimestampMs + i`.
Status append_batches(Log& log, int count) {
  const std::string value(100, 'v');
  for (int i = 0; i < count; ++i) {
    RecordBatchBuilder batch;
    for (int j = 0; j < kRecordsPerBatch; ++j) {
      const std::string key = std::to_string((i * kRecordsPerBatch + j) % 1000);
      batch.add({.timestamp_ms = kFirstTimestampMs + i, .key = key, .value = value});
    }
    ONCELOG_TRY(log.append(std::move(batch).finish()).status());
  }
  return {};
}

Status fill_store(const std::shared_ptr<Store>& store, Input input, int scale) {
  const bool is_wide = has_many_partitions(input);
  std::vector<NewLog> wanted(static_cast<std::size_t>(is_wide ? 64 * scale : 1));
  for (int i = 0; NewLog & log : wanted)
    log = {.name = {"t", i++}, .options = {.segment_bytes = 256'000}, .data_dirs = {"data"}};
  for (const OpenOutcome& created : store->create_logs(wanted)) {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<Log> log, created.log);
    if (input == kHanging) {
      RecordBatchBuilder batch(
          {.producer = {.id = 7, .epoch = 0}, .base_sequence = 0, .transactional = true});
      batch.add({.timestamp_ms = kFirstTimestampMs, .value = "open"});
      ONCELOG_TRY(log->append(std::move(batch).finish()).status());
    }
    ONCELOG_TRY(append_batches(*log, is_wide ? 1 : 200 * scale));
  }
  if (input == kGroup) {
    ONCELOG_TRY_ASSIGN(const auto offsets, OffsetStore::open(store));
    ONCELOG_TRY(offsets->commit("g", {{.partition = {"t", 0}, .offset = 5}}));
  }
  return input == kKilled ? store->checkpoint() : store->close();
}

Status make_input(Input input, int scale) {
  std::ofstream("password") << "a long enough password\n";
  if (input == kLines) {
    std::ofstream lines("lines");
    for (int i = 0; i < 20'000 * scale; ++i)
      lines << std::string(99, 'v') << '\n';
    return {};
  }
  StoreOptions options{.data_dirs = {"data"}, .background = false};
  options.commit = input == kKilled ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog;
  options.journal_bytes_max = std::int64_t{scale} << 21;
  if (input == kLostDisk) options.data_dirs.emplace_back("lost");
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, Store::open(options));
  ONCELOG_TRY(fill_store(store, input, scale));
  fs::remove_all("lost");
  if (input != kKafka) return {};
  for (const char* const file : {"oncelog.format", "t-0/oncelog.sidecar", "t-0/oncelog.settings"})
    fs::remove(fs::path("data") / file);
  return {};
}

/// By this process and by the children that it has waited for. Negative if the kernel does not say.
std::int64_t bytes_read_so_far() {
  std::string name;
  std::int64_t bytes = -1;
  std::ifstream("/proc/self/io") >> name >> bytes;
  return name == "rchar:" ? bytes : -1;
}

struct Counts {
  std::int64_t read_bytes = 0;
  std::size_t flushes = 0;
};

/// Empty if the machine cannot count. Fails the test if the command does.
std::optional<Counts> count_command(const std::string& arguments) {
  // Requests to io_uring are not system calls, and the leak checker cannot run in a traced process.
  const std::string line = text("exec env ONCELOG_IO=posix LSAN_OPTIONS=detect_leaks=0 {} {} >out",
                                ONCELOG_PROGRAM, arguments);
  const std::int64_t before = bytes_read_so_far();
  const auto flushes = oncelog::testing::count_file_calls([&line] {
    oncelog::testing::begin_flush_count();
    ::execl("/bin/sh", "sh", "-c", line.c_str(), nullptr);
    return false;
  });
  if (!flushes || before < 0) return std::nullopt;
  EXPECT_EQ(flushes->size(), 1U) << "the command failed: " << arguments;
  return Counts{bytes_read_so_far() - before, flushes->empty() ? 0 : flushes->front()};
}

bool has_reliable_syncfs() {
  const auto sync = make_system_io().value()->files().prepare_file_system_sync(".");
  return sync.ok() && *sync != nullptr;
}

class CostOfCommand : public ::testing::TestWithParam<CommandCost> {
 protected:
  void TearDown() override { fs::current_path(previous_); }

  const fs::path previous_ = fs::current_path();
  const test::TempDirectory root_;
};

TEST_P(CostOfCommand, StaysWithinItsLimitsAtTwoSizes) {
  const CommandCost& row = GetParam();
  for (std::size_t size = 0; size < kScales.size(); ++size) {
    SCOPED_TRACE(text("at scale {}", kScales.at(size)));
    fs::create_directory(root_.path(std::to_string(size)));
    fs::current_path(root_.path(std::to_string(size)));
    ASSERT_OK(make_input(row.input, kScales.at(size)));

    const std::optional<Counts> idle = count_command("--version");
    const std::optional<Counts> counts = count_command(row.arguments);

    if (!idle || !counts) GTEST_SKIP() << "the machine cannot trace a program or count its reads";
    EXPECT_LE((counts->read_bytes - idle->read_bytes) / 1000, row.read_kb.at(size));
    if (!has_many_partitions(row.input) || row.flushes.at(size) == 0 || has_reliable_syncfs()) {
      EXPECT_LE(counts->flushes, row.flushes.at(size));
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Commands, CostOfCommand, ::testing::ValuesIn(kCommandCosts),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace oncelog::tools::command_cost
