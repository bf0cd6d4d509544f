// What Kafka's storage code was told to do gives the same bytes when oncelog is told to do it.
#include "tests/golden/replay.h"

#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "index/producer_snapshot.h"
#include "storage/segment/file_names.h"
#include "tests/support/golden.h"
#include "tests/support/kafka_loader.h"

namespace oncelog::test {
namespace {

using nlohmann::json;

/// Files whose bytes are Kafka's format: segments, indexes, snapshots, leader epochs.
FileMap kafka_files(const FileMap& files) {
  FileMap out;
  for (const auto& [name, bytes] : files) {
    if (parse_file_name(name) || name == "leader-epoch-checkpoint") out.emplace(name, bytes);
  }
  return out;
}

/// Kafka writes the producers in the order of its hash table.
std::multiset<std::string> snapshot_entries(const std::vector<std::byte>& snapshot) {
  constexpr std::size_t kHeaderBytes = 10;
  const std::string text = text_of(snapshot);
  std::multiset<std::string> entries;
  for (std::size_t at = kHeaderBytes; at < text.size(); at += kSnapshotEntryBytes)
    entries.insert(text.substr(at, kSnapshotEntryBytes));
  return entries;
}

void expect_same_files(const FileMap& expected, const FileMap& actual) {
  for (const auto& [name, bytes] : expected) {
    const auto found = actual.find(name);
    if (found == actual.end()) {
      ADD_FAILURE() << name << " is missing";
    } else if (name.ends_with(".snapshot")) {
      EXPECT_TRUE(decode_producer_snapshot(found->second).ok()) << name;
      EXPECT_EQ(snapshot_entries(found->second), snapshot_entries(bytes)) << name;
    } else if (name == "leader-epoch-checkpoint" && bytes.empty()) {
      // Kafka's first one has no bytes, its later ones have a version and a count of entries.
      EXPECT_TRUE(found->second.empty() || text_of(found->second) == "0\n0\n");
    } else {
      EXPECT_TRUE(bytes == found->second)
          << name << ": Kafka has " << bytes.size() << " bytes, we have " << found->second.size();
    }
  }
  for (const auto& [name, bytes] : actual) {
    EXPECT_EQ(expected.count(name), 1U) << name << " is not among Kafka's files";
  }
}

TEST(GoldenReplay, GivesTheBytesThatKafkaWrote) {
  const std::vector<GoldenCase> cases = golden_cases();
  std::size_t replayed = 0;
  for (const GoldenCase& golden : cases) {
    SCOPED_TRACE(golden.name);
    // oncelog writes no legacy batches, and CompactionGolden replays the compacted logs.
    if (golden.name == "legacy-magic" || golden.config("cleanup.policy", "") == "compact") continue;
    const TempDirectory directory;

    replay(golden, directory.string());

    if (::testing::Test::HasFatalFailure()) return;
    const DirectoryImage image = read_image(directory.path(), golden.partition_directory);
    DirectoryImage expected = golden.image();
    if (golden.name == "truncated") {
      // Kafka also leaves an empty transaction index, and a snapshot that its next load deletes.
      expected.files.erase("00000000000000000010.txnindex");
      expected.files.erase("00000000000000000013.snapshot");
    }
    expect_same_files(kafka_files(expected.files), kafka_files(image.files));
    // The high watermark of a log that nobody else moves is its end: no file says so.
    for (const char* const name :
         {"recovery-point-offset-checkpoint", "log-start-offset-checkpoint"}) {
      EXPECT_EQ(kafka::checkpoint_entry(expected, name).value_or(0),
                kafka::checkpoint_entry(image, name).value_or(0))
          << name;
    }
    EXPECT_EQ(image.root_files.count(".kafka_cleanshutdown"), 1U);
    ++replayed;
  }
  EXPECT_GE(replayed, 19U);
}

}  // namespace
}  // namespace oncelog::test
