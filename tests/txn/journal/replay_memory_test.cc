// The resident memory of a replay on real files, against docs/internals/recovery.md#replay.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <malloc.h>

#include "index/text_files.h"
#include "recovery/journal/journal_replay.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "storage/journal/journal_frame.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/journal/journal_machine.h"
#include "txn/store/parallel_for.h"

namespace oncelog::testing {
namespace {

struct ReplayShape {
  const char* name;
  std::int32_t logs;
  std::size_t padding;  // of each record
  std::int64_t frames_mib;
  std::int64_t file_mib;

  friend std::ostream& operator<<(std::ostream& out, const ReplayShape& shape) {
    return out << shape.name;
  }
};

std::int64_t process_status_kib(const std::string& name) {
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word && word != name) {
  }
  std::int64_t kib = 0;
  status >> kib;
  return kib;
}

/// Returns false if the peak cannot be measured.
bool reset_peak_memory() {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  return false;
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
  return false;
#endif
#endif
  ::malloc_trim(0);
  return (std::ofstream("/proc/self/clear_refs") << "5" << std::flush).good();
}

/// Writes empty logs and a journal with their interleaved entries. Returns the size of the batches.
std::int64_t write_crashed_directory(FileSystem& files, const std::string& path,
                                     const ReplayShape& shape) {
  JournalEntry entry;
  entry.topic = "t";
  entry.topic_id.fill(9);
  for (std::int32_t i = 0; i < shape.logs; ++i) {
    const std::string log = path + "/t-" + std::to_string(i);
    std::filesystem::create_directory(log);
    std::ofstream(log + "/partition.metadata") << encode_partition_metadata({entry.topic_id});
    std::ofstream(log + "/00000000000000000000.log").close();
  }
  const JournalHeader header{.generation = 1, .has_no_voids = true, .sequence_end = 1};
  const auto journal = create_journal_file(files, path, header, 64 << 10).value();
  EXPECT_OK(journal->truncate(shape.file_mib << 20));
  std::vector<Buffer> batch;
  batch.push_back(record_batch(0, shape.padding));
  const std::int64_t bytes = std::ssize(batch[0]);
  entry.previous_crc = decode_header(batch[0].bytes()).value().crc;
  std::int64_t count = 0;
  std::uint64_t sequence = 1;
  for (std::int64_t at = kJournalDataBegin; at < shape.frames_mib << 20;) {
    JournalFrame frame;
    for (; frame.content_bytes() < 300'000; ++count) {
      const Offset offset = count / shape.logs;
      entry.partition = static_cast<std::int32_t>(count % shape.logs);
      entry.end_offset = offset + 1;
      entry.position = offset * bytes;
      entry.previous_position = std::max<std::int64_t>(entry.position - bytes, -1);
      store_be(batch[0].mutable_bytes(), 0, offset);
      frame.add(entry, batch);
    }
    EXPECT_OK(journal->write_at(at, frame.finish(1, sequence++).bytes()));
    at += journal_frame_bytes(frame.content_bytes());
  }
  return count * bytes;
}

/// The growth of the resident set in the replay of a new journal, or in a second one, which finds
/// the batches in their segments.
std::int64_t replay_peak_kib(const ReplayShape& shape) {
  const auto faults = std::make_shared<FaultPlan>();
  EXPECT_OK(faults->add({.on = FaultPoint::kFsync, .times = -1, .lie = true}));  // only saves time
  FaultIo io(make_system_io().value(), faults);
  const test::TempDirectory directory;
  const std::int64_t bytes = write_crashed_directory(io.files(), directory.string(), shape);
  JournalReplayOptions options;
  options.in_parallel = [&](std::size_t count, const std::function<void(std::size_t)>& task) {
    parallel_for(io, 3, count, task);
  };
  const auto no_checkpoints = [](const TopicPartition&) { return CheckpointedState(); };
  std::int64_t peak = 0;
  for (int replay = 0; replay < 2; ++replay) {
    reset_peak_memory();
    const std::int64_t before = process_status_kib("VmRSS:");
    EXPECT_EQ(replay_journal(io.files(), directory.string(), no_checkpoints, options)
                  .value()
                  .bytes_written,
              bytes);
    peak = std::max(peak, process_status_kib("VmHWM:") - before);
  }
  return peak;
}

class ReplayMemory : public ::testing::TestWithParam<ReplayShape> {};

TEST_P(ReplayMemory, IsWithinTheDocumentedLimit) {
  if (!reset_peak_memory()) GTEST_SKIP() << "needs /proc/self/clear_refs, and no sanitizer";
  const ReplayShape& shape = GetParam();
  const std::int64_t logs = shape.logs;
  const std::int64_t window_kib = std::min(logs * 64, shape.file_mib * 1024 / 8);
  replay_peak_kib({"loads the code", 2, 1000, 1, 2});

  const std::int64_t peak_kib = replay_peak_kib(shape);

  RecordProperty("peak_kib", std::to_string(peak_kib));
  EXPECT_GT(peak_kib, window_kib);
  EXPECT_LE(peak_kib, window_kib * 3 / 2 + (12 << 10) + logs * 2);
}

INSTANTIATE_TEST_SUITE_P(
    Shapes, ReplayMemory,
    ::testing::Values(ReplayShape{"FewLogsWithLargeEntries", 3, 200'000, 16, 32},
                      ReplayShape{"FewLogsWithSmallEntries", 3, 0, 12, 32},
                      ReplayShape{"SmallestWindowWithLargeChunks", 52, 0, 16, 32},
                      ReplayShape{"ManyLogsWithSmallEntries", 500, 0, 32, 128},
                      ReplayShape{"ManyLogsInASmallJournal", 1500, 1000, 16, 26}),
    ::testing::PrintToStringParamName());

}  // namespace
}  // namespace oncelog::testing
