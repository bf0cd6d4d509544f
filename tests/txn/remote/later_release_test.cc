// Files and objects with the versions of a later release are never taken for corrupt ones.
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/state_file.h"

#include "storage/journal/journal_format.h"
#include "tests/txn/remote/tiered_node.h"
#include "txn/log/remote/bucket.h"

namespace oncelog::testing::later_release {
namespace {

using Bytes = std::vector<std::byte>;

constexpr StateFile kLaterState{.version_line = "version=2"};
constexpr StateFile kLaterManifest{
    .version_line = "version=2", .checksum_label = "xxh3=", .hash = StateFile::Hash::kXxh3};
constexpr std::size_t kLastVersionByte = 11;  // of a sidecar and a journal header

Bytes file_of(const StateFile& format) {
  const std::string text = format.encode("new");
  const auto bytes = std::as_bytes(std::span(text));
  return {bytes.begin(), bytes.end()};
}

class LaterRelease : public ::testing::Test {
 protected:
  std::map<std::string, Bytes> files_in(const std::string& directory) {
    std::map<std::string, Bytes> files;
    for (const std::string& path : node_.machine.paths_with(directory)) {
      if (!path.ends_with('/')) files[path] = disk_.read_file(path).value();
    }
    return files;
  }
  void expect_refusal(const std::string& path, const std::string& unchanged_directory) {
    const auto before = files_in(unchanged_directory);
    const Status opened = node_.reopen();
    ASSERT_FALSE(opened.ok()) << path;
    EXPECT_EQ(opened.error().code, ErrorCode::kUnsupportedFormat);
    EXPECT_EQ(opened.error().cause, Error::Cause::kUnknownVersion);
    EXPECT_EQ(opened.error().path, path);
    EXPECT_TRUE(files_in(unchanged_directory) == before) << path;
    EXPECT_TRUE(disk_.read_file(path).ok());
  }
  void raise_version(const std::string& path) {
    Bytes bytes = disk_.read_file(path).value();
    bytes.at(kLastVersionByte) = std::byte{99};
    ASSERT_OK(disk_.write_file(path, bytes));
  }

  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_};
  SimDisk& disk_ = node_.machine.disk();
};

TEST_F(LaterRelease, AStateFileRefusesTheStartAndNothingChanges) {
  ASSERT_OK(node_.machine.store().close());
  for (const char* const name :
       {"log-starts", "high-watermarks", "cleaner-offsets", "bucket", "topics", "member", "repairs",
        "moves", "in-sync-times", "remote-deletion.1"}) {
    const std::string path = std::string("/data/oncelog.") + name;
    ASSERT_OK(disk_.write_file(path, file_of(kLaterState)));
    expect_refusal(path, "data/");
    ASSERT_OK(disk_.remove_file(path));
  }
}

TEST_F(LaterRelease, AVersionUnderAWrongChecksumIsStillCorruption) {
  Bytes bytes = file_of({});
  bytes.at(8) = std::byte{'2'};
  ASSERT_OK(disk_.write_file("/data/oncelog.log-starts", bytes));

  EXPECT_OK(node_.reopen());
}

TEST_F(LaterRelease, ACopyOfTheManifestIsNotReplaced) {
  ASSERT_OK(node_.machine.store().close());
  ASSERT_OK(disk_.write_file("/data/orders-0/oncelog.manifest", file_of(kLaterManifest)));

  expect_refusal("/data/orders-0/oncelog.manifest", "orders-0/");
}

TEST_F(LaterRelease, AManifestInTheBucketIsNeitherDivergedNorDeleted) {
  bucket_->write(kManifestKey, file_of(kLaterManifest));

  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->sync_remote());
  ASSERT_OK(node_.machine.store().delete_log(kTieredLog.name));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.machine.store().delete_remote(kTieredLog));
  EXPECT_EQ(bucket_->keys(), Values{kManifestKey});
}

TEST_F(LaterRelease, AFailedRequestKeepsTheCause) {
  const Error later = StateFile().decode(kLaterState.encode("new")).error();

  const Error failure = request_failure(*bucket_, "key", later, {});

  EXPECT_EQ(failure.code, ErrorCode::kRemoteUnavailable);
  EXPECT_EQ(failure.cause, Error::Cause::kUnknownVersion);
}

TEST_F(LaterRelease, AJournalIsNotSetAside) {
  ASSERT_OK(node_.machine.store().close());
  Bytes journal = encode_journal_header({.generation = 5});
  journal.at(kLastVersionByte) = std::byte{99};
  const Bytes block = journal;
  journal.insert(journal.end(), block.begin(), block.end());
  ASSERT_OK(disk_.write_file("/data/oncelog.journal", journal));
  node_.machine.options().sets_aside_corrupt_journal = true;

  expect_refusal("/data/oncelog.journal", "data/");
}

TEST_F(LaterRelease, TheSidecarOfACompactedReplicaIsRebuilt) {
  LogOptions options;
  options.cleanup_compact = options.sole_writer = true;
  auto log = node_.machine.store().open_log({"table", 0}, options).value();
  for (const char* const key : {"a", "b", "b", "c"}) {
    RecordBatchBuilder batch;
    batch.add({.timestamp_ms = SimClock::kStartMs, .key = key, .value = key});
    ASSERT_OK(log->append(std::move(batch).finish()));
  }
  ASSERT_OK(log->roll());
  ASSERT_OK(log->flush());
  node_.machine.run_until_idle();
  ASSERT_OK(log->compact());
  ASSERT_OK(node_.machine.store().close());
  raise_version("/data/table-0/oncelog.sidecar");

  for (int starts = 0; starts < 2; ++starts) {
    ASSERT_OK(node_.reopen());
    const auto opened = node_.machine.store().open_log({"table", 0}, options);
    ASSERT_OK(opened);
    EXPECT_EQ(read_values(**opened, 0), (Values{"0:a", "2:b", "3:c"}));
  }
}

}  // namespace
}  // namespace oncelog::testing::later_release
