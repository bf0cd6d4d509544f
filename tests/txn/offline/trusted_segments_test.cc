// A reader that trusts Kafka's sealed segments sees the same as a full scan, and reads less.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "index/text_files.h"
#include "tests/txn/offline/reader_support.h"
#include "txn/offline/offline_load.h"

namespace oncelog::testing {
namespace {

constexpr InspectOptions kTrusting{.trusts_sealed_segments = true};

/// Writes a log, and then removes the files that Kafka would not have written.
class KafkaPartition {
 public:
  explicit KafkaPartition(const LogOptions& options = {}) : log_(sim_.open_log(options)) {}

  Log& log() { return *log_; }
  void append_segments(int segments, int batches) {
    for (int i = 0; i < segments; ++i) {
      for (int k = 0; k < batches; ++k)
        must_append(*log_, make_batch({.value = std::string(2000, 'v')}));
      ASSERT_OK(log_->roll());
    }
  }
  /// Expires the producers whose last append precedes the previous call.
  void expire_idle_producers() {
    sim_.io().clock().advance_ms(LogOptions().producer_expiration_ms * 2 / 3);
    expired_ += log_->expire_producers().value();
  }
  bool has_expired_producers() const { return expired_ > 0; }
  void stop() {
    log_.reset();
    ASSERT_OK(sim_.store().close());
    for (const std::string& path : disk_->paths()) {
      if (path.contains("oncelog.")) remove(path);
    }
  }

  std::string file(Offset base, const char* suffix) const { return sim_.file(base, suffix); }
  void remove(const std::string& path) { static_cast<void>(disk_->remove_file(path)); }
  template <class Change>
  void edit(const std::string& path, const Change& change) {
    Result<std::vector<std::byte>> bytes = disk_->read_file(path);
    if (!bytes.ok()) return;
    change(*bytes);
    ASSERT_OK(disk_->write_file(path, *bytes));
  }
  void checkpoint(std::string_view name, Offset offset) {
    const std::string text = "0\n1\nt 0 " + std::to_string(offset) + '\n';
    ASSERT_OK(disk_->write_file("data/" + std::string(name), std::as_bytes(std::span(text))));
  }
  CountingReader& reader() { return reader_; }

 private:
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimStore sim_{disk_};
  std::shared_ptr<Log> log_;
  CountingReader reader_{disk_};
  std::size_t expired_ = 0;
};

void write_random_log(KafkaPartition& partition, RandomAppends& random, bool compacts) {
  Log& log = partition.log();
  const bool expires = random.below(3) > 0;
  LeaderEpoch epoch = 0;
  for (std::int64_t segments = 3 + random.below(8); segments > 0; --segments) {
    for (std::int64_t batches = 1 + random.below(30); batches > 0; --batches) {
      random.append(log);
      if (!expires || random.below(12) > 0) continue;
      partition.expire_idle_producers();
      random.restart_expired(log);
    }
    if (random.below(3) == 0) {
      ASSERT_OK(log.assign_leader_epoch(++epoch));
      random.append(log);
    }
    if (segments > 1 || random.below(3) == 0) {
      ASSERT_OK(log.roll());
    }
    if (compacts && random.below(4) == 0) {
      ASSERT_OK(log.compact());
    }
  }
  if (random.below(3) == 0) {
    ASSERT_OK(log.delete_records(random.below(log.state()->log_end / 2 + 1)));
  }
}

/// Files above the recovery point were not synced, and Kafka's open indexes are preallocated.
void crash_kafka(KafkaPartition& partition, RandomAppends& random) {
  const LogState state = partition.reader().open().state().value();
  const std::size_t unsynced =
      std::min<std::size_t>(state.segments.size(), 1 + static_cast<std::size_t>(random.below(3)));
  const std::span<const SegmentInfo> tail = std::span(state.segments).last(unsynced);
  const auto shorten = [&](std::vector<std::byte>& bytes) {
    if (random.below(2) == 0)
      bytes.resize(static_cast<std::size_t>(random.below(std::ssize(bytes) + 1)));
  };
  const auto preallocate = [](std::vector<std::byte>& bytes) { bytes.resize(24'000); };
  partition.remove("data/" + std::string(kCleanShutdownFile));
  if (state.log_end != tail.back().base_offset)
    partition.remove(partition.file(state.log_end, ".snapshot"));
  partition.checkpoint(kRecoveryPointFile, tail.front().base_offset);
  partition.checkpoint(kHighWatermarkFile, state.log_end - random.below(state.log_end / 4 + 1));
  partition.edit(partition.file(tail.back().base_offset, ".log"), shorten);
  for (const SegmentInfo& segment : tail) {
    partition.edit(partition.file(segment.base_offset, ".index"), preallocate);
    partition.edit(partition.file(segment.base_offset, ".timeindex"), preallocate);
    partition.edit(partition.file(segment.base_offset, ".txnindex"), shorten);
    partition.edit(partition.file(segment.base_offset, ".snapshot"), shorten);
  }
}

void expect_same_times(const PartitionInspector& log, RandomAppends& random) {
  for (int i = 0; i < 4; ++i) {
    const TimestampMs wanted = kNow + random.below(1500);
    std::optional<Offset> first;
    ASSERT_OK(log.read({.isolation = Isolation::kLogEnd}, [&](const RecordView& record) {
      if (record.timestamp >= wanted) first = record.offset;
      return !first;
    }));
    EXPECT_EQ(log.offset_for_time(wanted).value(), first) << wanted;
  }
}

TEST(TrustedSegments, RandomDirectoriesLookAsAfterAFullScan) {
  int skipping = 0;
  int with_aborts = 0;
  int with_expiry = 0;
  int with_skipped_open_txn = 0;
  for (std::uint64_t seed = 1; seed <= 150 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomAppends random(seed);
    LogOptions options;
    options.index_interval_bytes = 1000;
    options.cleanup_compact = seed % 4 == 0;
    options.cleaner_memory_bytes_max = 16 << 10;
    options.delete_retention_ms = 0;
    options.retention_ms = -1;
    KafkaPartition partition(options);
    write_random_log(partition, random, options.cleanup_compact);
    partition.stop();
    if (random.below(2) == 0) crash_kafka(partition, random);

    const PartitionInspector full = partition.reader().open();
    const PartitionInspector trusting = partition.reader().open(kTrusting);
    EXPECT_EQ(view_text(trusting), view_text(full));
    const PartitionOffsets& offsets = full.offsets();
    const Offset at = offsets.log_start + random.below(offsets.log_end - offsets.log_start + 1);
    EXPECT_EQ(state_text(trusting.state_at(at).value()), state_text(full.state_at(at).value()));
    if (full.recovery_report().damage.empty()) expect_same_times(trusting, random);

    const Offset trusted_end = trusting.recovery_report().trusted_end;
    const LogState state = full.state().value();
    EXPECT_EQ(full.recovery_report().trusted_end, 0);
    skipping += static_cast<int>(trusted_end > 0);
    with_aborts += static_cast<int>(trusted_end > 0 && !state.aborted_txns.empty());
    with_expiry += static_cast<int>(trusted_end > 0 && partition.has_expired_producers());
    with_skipped_open_txn +=
        static_cast<int>(!state.open_txns.empty() && state.open_txns[0].first_offset < trusted_end);
  }
  EXPECT_GT(skipping, 90);
  EXPECT_GT(with_aborts, 50);
  EXPECT_GT(with_expiry, 50);
  EXPECT_GT(with_skipped_open_txn, 30);
}

/// Producer 7 commits a transaction and expires, and producer 8 does not expire.
void write_expired_producer(KafkaPartition& partition) {
  must_append(partition.log(), make_batch({7, 0, 0, 1, true}));
  must_append(partition.log(), make_marker(7, 0, ControlType::kCommit), as_coordinator());
  partition.append_segments(1, 1);
  partition.expire_idle_producers();
  must_append(partition.log(), make_batch({8, 0, 0}));
  partition.expire_idle_producers();
  partition.append_segments(1, 1);
  partition.stop();
}

TEST(TrustedSegments, NoReaderListsAProducerThatALaterSnapshotOmits) {
  KafkaPartition partition;
  write_expired_producer(partition);

  for (const InspectOptions& options : {InspectOptions{}, kTrusting}) {
    const LogState state = partition.reader().open(options).state().value();
    ASSERT_EQ(state.producers.size(), 1U);
    EXPECT_EQ(state.producers[0].producer_id, 8);
  }
}

TEST(TrustedSegments, TheLoadOfACopyKeepsExpiredProducers) {
  KafkaPartition partition;
  write_expired_producer(partition);

  const auto loaded =
      load_offline_log(partition.reader().files(), kReadPartition, {}, ExpiredProducers::kKept);
  EXPECT_TRUE(loaded.value()->log.producers.find(7).has_value());
}

TEST(TrustedSegments, ACachedBatchHasItsOwnTimestampAndNotItsMarkers) {
  KafkaPartition partition;
  must_append(partition.log(), make_batch({7, 0, 0, 1, true, kNow}));
  must_append(partition.log(), make_end_txn_marker({7, 0}, {ControlType::kCommit, 0}, kNow + 5),
              as_coordinator());
  partition.append_segments(2, 1);
  partition.stop();

  for (const InspectOptions& options : {InspectOptions{}, kTrusting}) {
    const ProducerInfo producer = partition.reader().open(options).state()->producers.at(0);
    EXPECT_EQ(producer.last_timestamp, kNow + 5);
    EXPECT_EQ(producer.batches.at(0).timestamp, kNow);
  }
}

TEST(TrustedSegments, BytesReadDoNotGrowWithTheSizeOfSealedSegments) {
  const auto bytes_read = [](int batches) {
    KafkaPartition partition;
    for (Sequence sequence = 0; sequence < 8; ++sequence)
      must_append(partition.log(), make_batch({7, 0, sequence}));
    partition.append_segments(4, batches);
    must_append(partition.log(), make_batch({.count = 10}));
    partition.stop();
    const PartitionInspector log = partition.reader().open(kTrusting);
    EXPECT_EQ(log.state()->producers.at(0).batches.size(), 5U);
    EXPECT_EQ(log.offset_of_last(10, Isolation::kReadCommitted).value(), 8 + 4 * batches);
    EXPECT_EQ(log.explain_lso()->held_records, 0);
    return partition.reader().take_bytes();
  };
  const std::int64_t small = bytes_read(30);
  EXPECT_LT(small, 160 << 10);
  EXPECT_LT(bytes_read(300), small + 1024);
}

TEST(TrustedSegments, OnlySegmentsWithAbortsAndThoseFromTheRecoveryPointOnAreScanned) {
  KafkaPartition partition;
  partition.append_segments(1, 10);
  must_append(partition.log(), make_batch({7, 0, 0, 1, true}));
  must_append(partition.log(), make_marker(7, 0, ControlType::kAbort), as_coordinator());
  partition.append_segments(4, 10);
  partition.stop();
  partition.remove("data/" + std::string(kCleanShutdownFile));
  partition.checkpoint(kRecoveryPointFile, 42);

  const RecoveryReport report = partition.reader().open(kTrusting).recovery_report();
  EXPECT_EQ(report.trusted_end, 42);
  EXPECT_EQ(report.batches_scanned, 12 + 10);
}

TEST(TrustedSegments, ASegmentIsScannedIfAFileThatReplacesItsScanIsMissingOrShort) {
  for (const char* suffix : {".index", ".timeindex", ".snapshot"}) {
    KafkaPartition partition;
    partition.append_segments(3, 10);
    partition.stop();
    const std::string path = partition.file(suffix == std::string(".snapshot") ? 30 : 20, suffix);
    if (suffix == std::string(".index")) partition.remove(path);
    partition.edit(path, [](std::vector<std::byte>& bytes) { bytes.clear(); });
    EXPECT_EQ(partition.reader().open(kTrusting).recovery_report().trusted_end, 20) << suffix;
  }
}

TEST(TrustedSegments, AMissingSegmentIsStillReported) {
  KafkaPartition partition;
  partition.append_segments(4, 10);
  partition.stop();
  partition.checkpoint(kHighWatermarkFile, 40);
  partition.remove(partition.file(10, ".log"));

  const RecoveryReport report = partition.reader().open(kTrusting).recovery_report();
  ASSERT_EQ(report.damage.size(), 1U);
  EXPECT_EQ(report.damage[0].first_offset, 10);
  EXPECT_EQ(report.damage[0].last_offset, 19);
}

TEST(TrustedSegments, AReadFailsAtACorruptBatchInASkippedSegment) {
  KafkaPartition partition;
  partition.append_segments(2, 10);
  partition.stop();
  partition.edit(partition.file(0, ".log"), [](auto& bytes) { bytes.at(3000) ^= std::byte{1}; });

  const PartitionInspector log = partition.reader().open(kTrusting);
  ASSERT_EQ(log.recovery_report().trusted_end, 20);
  EXPECT_ERROR(ErrorCode::kDamaged, log.read({}, [](const RecordView&) { return true; }));
}

TEST(TrustedSegments, AReadFailsBeforeTheRecordsOfAnAbortWhoseIndexIsLost) {
  KafkaPartition partition;
  must_append(partition.log(), make_batch({7, 0, 0, 1, true}));
  must_append(partition.log(), make_marker(7, 0, ControlType::kAbort), as_coordinator());
  partition.append_segments(1, 1);
  partition.stop();
  partition.remove(partition.file(0, ".txnindex"));

  const RecordReadOptions committed{.isolation = Isolation::kReadCommitted};
  EXPECT_EQ(records_text(partition.reader().open(), committed), "2 next 3\n");
  int visited = 0;
  EXPECT_ERROR(ErrorCode::kDamaged,
               partition.reader().open(kTrusting).read(
                   committed, [&](const RecordView&) { return ++visited > 0; }));
  EXPECT_EQ(visited, 0);
}

}  // namespace
}  // namespace oncelog::testing
