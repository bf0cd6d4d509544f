// Verification: golden logs have no error, any flipped bit of a log file that something on the disk
// contradicts is found, and each kind of wrong derived file is named.
#include "recovery/inspect/verify.h"

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <random>
#include <set>
#include <string>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "storage/base/endian.h"
#include "storage/segment/file_names.h"
#include "tests/recovery/log_image.h"
#include "tests/recovery/recovery_support.h"

namespace oncelog::test {
namespace {

std::string all(const VerifyReport& report) {
  std::string out;
  for (const VerifyFinding& finding : report.findings)
    out += std::string(to_string(finding.severity)) + ' ' + to_string(finding) + '\n';
  return out;
}

std::set<std::string> files_with_errors(const VerifyReport& report) {
  std::set<std::string> out;
  for (const VerifyFinding& finding : report.findings) {
    if (finding.severity == Severity::kError) out.insert(finding.file);
  }
  return out;
}

Result<VerifyReport> verify_copy(const GoldenCopy& copy, bool deep = false) {
  VerifyOptions options;
  options.deep = deep;
  return verify_partition(real_files(), copy.directory, copy.root, options);
}

TEST(Verify, FindsNothingWrongWithLogsThatKafkaClosed) {
  const auto cases = golden_cases();
  for (const GoldenCase& golden : cases) {
    for (const bool deep : {false, true}) {
      const GoldenCopy copy(golden);

      const auto report = verify_copy(copy, deep);

      ASSERT_TRUE(report.ok()) << golden.name << ": " << to_string(report.error());
      EXPECT_FALSE(report->has_errors()) << golden.name << '\n' << all(*report);
      EXPECT_EQ(report->batches, static_cast<std::int64_t>(golden.expect().at("batches").size()));
      EXPECT_EQ(report->log_end, golden.expect().at("logEndOffset")) << golden.name;
    }
  }
}

/// Golden crash cases with errors, and the files that are named; the others have none.
const std::map<std::string, std::set<std::string>>& cases_with_errors() {
  static const std::map<std::string, std::set<std::string>> table{
      {"clean-corrupt-index", {"00000000000000000014.index"}},
      {"corrupt-index-size", {"00000000000000000014.index"}},
      {"corrupt-snapshot", {"00000000000000000055.snapshot"}},
      {"corrupt-timeindex", {"00000000000000000014.timeindex"}},
      {"corrupt-txnindex", {"00000000000000000014.txnindex"}},
      {"corrupt-txnindex-size", {"00000000000000000000.txnindex"}},
      {"corrupt-txnindex-undetected", {"00000000000000000000.txnindex"}},
      {"crc-active", {"00000000000000000055.log"}},
      {"crc-old-below-recovery-point", {"00000000000000000014.log"}},
      {"empty-active", {"00000000000000000055.log"}},
      {"epoch-corrupt", {"leader-epoch-checkpoint"}},
      {"missing-index", {"00000000000000000014.index"}},
      {"missing-segment", {""}},
      {"no-files", {""}},
      {"missing-timeindex", {"00000000000000000014.timeindex"}},
      {"torn-tail", {"00000000000000000055.log"}},
  };
  return table;
}

TEST(Verify, NamesTheFileOfEachDamagedGoldenCase) {
  const auto cases = golden_recovery_cases();
  for (const GoldenCase& golden : cases) {
    const GoldenCopy copy(golden);
    const FileMap before = read_files(copy.directory);

    const auto report = verify_copy(copy);

    ASSERT_TRUE(report.ok()) << golden.name << ": " << to_string(report.error());
    const auto known = cases_with_errors().find(golden.name);
    EXPECT_EQ(files_with_errors(*report),
              known == cases_with_errors().end() ? std::set<std::string>() : known->second)
        << golden.name << '\n'
        << all(*report);
    EXPECT_EQ(read_files(copy.directory), before) << golden.name;
  }
}

/// True when a flip changed only what no other byte on the disk contradicts: a base offset that
/// moved within a gap, or a leader epoch below the history file's first entry.
bool is_uncontradicted(const GoldenCase& golden, Offset base, std::int64_t position, int bit) {
  std::vector<nlohmann::json> here;
  for (const auto& batch : golden.expect().at("batches")) {
    if (batch.at("segment") == base) here.push_back(batch);
  }
  for (std::size_t i = 0; i < here.size(); ++i) {
    const std::int64_t begin = here[i].at("position");
    if (position < begin || position >= begin + here[i].at("sizeInBytes").get<int>()) continue;
    const std::int64_t field = position - begin;
    const Offset offset = here[i].at("baseOffset");
    if (field >= 12 && field < 16) {
      const auto& epochs = golden.expect().at("leaderEpochs");
      return epochs.empty() || offset < epochs.front().at("startOffset").get<Offset>();
    }
    if (field >= 8) return false;
    const Offset moved = offset ^ static_cast<Offset>(std::uint64_t{1} << ((7 - field) * 8 + bit));
    const Offset before = i == 0 ? base - 1 : here[i - 1].at("lastOffset").get<Offset>();
    Offset later = -1;
    for (const auto& batch : golden.expect().at("batches")) {
      const Offset other = batch.at("baseOffset");
      if (other > offset && (later < 0 || other < later)) later = other;
    }
    const Offset delta = here[i].at("lastOffsetDelta").get<Offset>();
    return later >= 0 && before < moved && moved + delta < later;
  }
  return false;
}

TEST(Verify, FindsAnEpochInABatchOfALogWhoseHistoryKnowsNone) {
  LogImage image;
  image.add({.leader_epoch = kNoLeaderEpoch});
  const Placed last = image.add({.leader_epoch = kNoLeaderEpoch});
  image.write_indexes();
  for (const char c : std::string("0\n0\n"))
    image.file("leader-epoch-checkpoint").push_back(static_cast<std::byte>(c));
  // The epoch's top bit: -1 becomes the largest epoch, and no CRC covers it.
  image.log(0).at(static_cast<std::size_t>(last.position) + 12) ^= std::byte{0x80};
  CheckpointedState root;
  root.clean = true;
  root.recovery_point = image.next_offset();
  SimIo io(image.disk());

  const auto report = verify_partition(io.files(), LogImage::kDirectory, root, VerifyOptions{});

  ASSERT_TRUE(report.ok()) << to_string(report.error());
  EXPECT_TRUE(files_with_errors(*report).contains(log_name(0))) << all(*report);
}

TEST(Verify, FindsAnEpochThatBeginsInsideABatch) {
  LogImage image;
  image.add({.records = 4, .leader_epoch = 3});
  image.add({.records = 4, .leader_epoch = 5});
  image.write_indexes();
  CheckpointedState root;
  root.clean = true;
  root.recovery_point = image.next_offset();
  const auto verify_with = [&](const std::string& epochs) {
    std::vector<std::byte>& file = image.file("leader-epoch-checkpoint");
    file.clear();
    for (const char c : epochs)
      file.push_back(static_cast<std::byte>(c));
    SimIo io(image.disk());
    return verify_partition(io.files(), LogImage::kDirectory, root, VerifyOptions{});
  };

  const auto right = verify_with("0\n2\n3 0\n5 4\n");
  const auto inside = verify_with("0\n2\n3 0\n5 2\n");
  const auto above = verify_with("0\n3\n3 0\n5 4\n9 40\n");

  ASSERT_TRUE(right.ok() && inside.ok() && above.ok());
  EXPECT_FALSE(files_with_errors(*right).contains("leader-epoch-checkpoint")) << all(*right);
  EXPECT_TRUE(files_with_errors(*inside).contains("leader-epoch-checkpoint")) << all(*inside);
  EXPECT_NE(all(*above).find("epoch 9 begins above the log end 8"), std::string::npos)
      << all(*above);
}

TEST(Verify, AcceptsTheLaterTransactionThatAKafkaFollowerStoresAsLastStableOffset) {
  LogImage image;
  image.add({.producer_id = 7, .transactional = true});
  image.add_marker(7, 0, false);
  image.add();
  image.add({.producer_id = 8, .transactional = true});
  image.add();
  image.write_indexes();
  const std::string name = file_name(FileKind::kTxnIndex, 0);
  for (const Offset stable : {2, 3, 4, 5}) {
    TxnIndex index(0);
    index.append({7, 0, 1, stable});
    image.file(name) = index.encode();
    SimIo io(image.disk());

    const auto report =
        verify_partition(io.files(), LogImage::kDirectory, root_at(5, true), VerifyOptions{});

    ASSERT_TRUE(report.ok()) << to_string(report.error());
    EXPECT_EQ(files_with_errors(*report).contains(name), stable > 3) << stable << all(*report);
  }
}

TEST(Verify, FindsAnyFlippedBitInAnIndexOfALogOfOurs) {
  LogImage image;
  image.add({.records = 3, .timestamp = 1000});
  image.add({.records = 2, .producer_id = 7, .transactional = true, .timestamp = 1000});
  image.add({.records = 2, .producer_id = 7, .sequence = 2, .transactional = true});
  image.add_marker(7, 0, false);
  image.add({.records = 3, .value_bytes = 5000, .timestamp = 3000});
  image.add({.records = 2, .timestamp = 3000});
  image.add({.records = 4, .timestamp = 5000});
  image.roll();
  image.add();
  image.checkpoint(1 << 20, image.next_offset());
  CheckpointedState root;
  root.clean = true;
  root.recovery_point = image.next_offset();
  for (const FileKind kind : {FileKind::kOffsetIndex, FileKind::kTimeIndex, FileKind::kTxnIndex}) {
    const std::string name = file_name(kind, 0);
    std::vector<std::byte>& bytes = image.file(name);
    ASSERT_FALSE(bytes.empty()) << name;
    for (std::size_t bit = 0; bit < bytes.size() * 8; ++bit) {
      bytes[bit / 8] ^= static_cast<std::byte>(1U << (bit % 8));
      SimIo io(image.disk());

      const auto report = verify_partition(io.files(), LogImage::kDirectory, root, VerifyOptions{});

      ASSERT_TRUE(report.ok()) << to_string(report.error());
      EXPECT_TRUE(files_with_errors(*report).contains(name))
          << name << " byte " << bit / 8 << " bit " << bit % 8 << '\n'
          << all(*report);
      bytes[bit / 8] ^= static_cast<std::byte>(1U << (bit % 8));
    }
  }
}

TEST(Verify, FindsAnyFlippedBitThatSomethingContradicts) {
  auto cases = golden_cases();
  std::erase_if(cases, [](const GoldenCase& golden) { return golden.name == "legacy-magic"; });
  const char* const given = std::getenv("ONCELOG_SEED");
  const std::uint64_t seed =
      given != nullptr ? std::strtoull(given, nullptr, 10) : std::random_device()();
  std::cout << "ONCELOG_SEED=" << seed << '\n';
  std::mt19937_64 random(seed);
  int uncontradicted = 0;
  for (const GoldenCase& golden : cases) {
    const GoldenCopy copy(golden);
    const FileMap files = read_files(copy.directory);
    for (const auto& [name, content] : files) {
      if (!name.ends_with(".log") || content.empty()) continue;
      const std::string path = copy.directory + "/" + name;
      const auto file = *real_files().open(path, OpenMode::kReadWrite);
      for (int n = 0; n < 12; ++n) {
        // Half of the flips hit a header: there are the bytes that no CRC covers.
        std::size_t position = random() % content.size();
        if (n % 2 == 0) {
          const auto& batches = golden.expect().at("batches");
          const auto& batch = batches[random() % batches.size()];
          if (batch.at("segment") != parse_file_name(name)->base_offset) continue;
          position = batch.at("position").get<std::size_t>() + random() % 17;
        }
        const int bit = static_cast<int>(random() % 8);
        const std::byte flipped = content[position] ^ static_cast<std::byte>(1 << bit);
        ASSERT_TRUE(file->write_at(static_cast<std::int64_t>(position), {&flipped, 1}).ok());

        const auto report = verify_copy(copy);

        const std::string where = golden.name + ' ' + name + " byte " + std::to_string(position) +
                                  " bit " + std::to_string(bit);
        ASSERT_TRUE(report.ok()) << where << to_string(report.error());
        if (report->has_errors()) {
          EXPECT_NE(all(*report).find(name), std::string::npos) << where << '\n' << all(*report);
        } else {
          ++uncontradicted;
          EXPECT_TRUE(is_uncontradicted(golden, parse_file_name(name)->base_offset,
                                        static_cast<std::int64_t>(position), bit))
              << where << '\n'
              << all(*report);
        }
        ASSERT_TRUE(
            file->write_at(static_cast<std::int64_t>(position), {&content[position], 1}).ok());
      }
    }
  }
  std::cout << uncontradicted << " flips that nothing contradicts\n";
}

// A log with more notes than are listed was called damaged, and an error behind them was not named.
TEST(Verify, NotesBeyondTheLimitAreNoErrorsAndHideNone) {
  VerifyOptions options;
  options.findings_max = 2;
  const auto verify = [&](LeaderEpoch last_epoch) {
    LogImage image;  // without index files: a note for each
    for (const LeaderEpoch epoch : {1, 1, 1, last_epoch}) {
      if (image.next_offset() > 0) image.roll();
      image.add({.leader_epoch = epoch});
    }
    SimIo io(image.disk());
    return verify_partition(io.files(), LogImage::kDirectory, root_at(0), options);
  };

  const auto fine = verify(1);
  const auto damaged = verify(0);

  ASSERT_TRUE(fine.ok() && damaged.ok());
  EXPECT_FALSE(fine->has_errors()) << all(*fine);
  EXPECT_GT(fine->notes_dropped, 0U);
  EXPECT_EQ(files_with_errors(*damaged), std::set<std::string>{log_name(3)}) << all(*damaged);
}

}  // namespace
}  // namespace oncelog::test
