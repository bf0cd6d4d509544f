// Losses below the high watermark and corruption found by reads: events, metrics and evidence.
#include "oncelog/recorded_loss.h"

#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/verify.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"
#include "txn/log/state/damage_monitor.h"

namespace oncelog::testing {
namespace {

class DamageReports : public ::testing::Test {
 protected:
  using Ranges = std::vector<std::pair<Offset, Offset>>;

  void put_text(const std::string& path, const std::string& text) const {
    ASSERT_OK(disk_->write_file(path, std::as_bytes(std::span(text))));
  }
  /// A partition of a killed Kafka broker, with one record in each segment.
  void put_kafka_log(const Offsets& offsets, Offset high_watermark) {
    for (const Offset offset : offsets) {
      const Buffer batch = numbered(make_batch({}), offset);
      ASSERT_OK(disk_->write_file(sim_.file(offset, ".log"), batch.bytes()));
    }
    put_text("data/replication-offset-checkpoint",
             "0\n1\nt 0 " + std::to_string(high_watermark) + '\n');
  }
  Ranges recorded() const {
    SimIo io(disk_);
    const Result<std::vector<RecordedLoss>> losses = list_recorded_losses(io.files(), "data/t-0");
    Ranges ranges;
    for (const RecordedLoss& loss : *losses)
      ranges.emplace_back(loss.first_offset, loss.last_offset);
    return ranges;
  }
  VerifyReport verified() const {
    SimIo io(disk_);
    return verify_partition(io.files(), "data/t-0").value();
  }
  /// The value of the first sample whose line starts with `oncelog_<prefix>`.
  std::int64_t metric(const std::string& prefix) {
    const std::string page = sim_.store().metrics_text().value();
    const std::size_t line = page.find("\noncelog_" + prefix);
    return line == std::string::npos ? -1 : std::stoll(page.substr(page.find(' ', line)));
  }
  std::int64_t damaged_events() { return metric("events_total{event=\"damaged\"}"); }

  /// A log of sealed segments, each with one batch whose last byte is corrupt.
  std::shared_ptr<Log> corrupt_log(Offset segments) {
    std::shared_ptr<Log> log = sim_.open_log();
    for (Offset offset = 0; offset < segments; ++offset) {
      must_append(*log, make_batch({}));
      EXPECT_OK(log->roll());
      std::vector<std::byte> bytes = *disk_->read_file(sim_.file(offset, ".log"));
      bytes.back() ^= std::byte{1};
      EXPECT_OK(disk_->write_file(sim_.file(offset, ".log"), bytes));
    }
    return log;
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimStore sim_{disk_};
};

/// The store has not seen the directory before the test writes it.
class KafkaLoss : public DamageReports {
 protected:
  Result<std::shared_ptr<Log>> open_kafka_log(const Offsets& offsets, Offset high_watermark,
                                              const LogOptions& options = {}) {
    sim_.kill();
    put_kafka_log(offsets, high_watermark);
    sim_.open();
    return sim_.store().open_log({"t", 0}, options);
  }
  static constexpr LogOptions kReplica{.visibility = Visibility::kEmbedder};
};

TEST_F(KafkaLoss, OfAReplicaReachesEventsAndMetrics) {
  ASSERT_OK(open_kafka_log({0, 1}, 10, kReplica));

  EXPECT_EQ(damaged_events(), 1);
  EXPECT_EQ(metric("log_lost_offsets"), 8);
  EXPECT_EQ(metric("log_damaged"), 1);
  EXPECT_EQ(metric("damaged_logs"), 1);
}

TEST_F(KafkaLoss, IsRefusedUntilItIsAccepted) {
  EXPECT_ERROR(ErrorCode::kDamaged, open_kafka_log({0, 3}, 6));
  sim_.kill();
  sim_.open();

  EXPECT_ERROR(ErrorCode::kDamaged, sim_.store().open_log({"t", 0}));
  EXPECT_EQ(damaged_events(), 1);
  EXPECT_EQ(metric("damaged_logs"), 1);
  EXPECT_EQ(verified().affected_records, 4);
  EXPECT_EQ(accept_recorded_losses(sim_.io().files(), "data/t-0").value().size(), 2U);
  std::shared_ptr<Log> log = sim_.open_log();
  restart(sim_, log, Restart::kPower);

  EXPECT_EQ(damaged_events(), 0);
  EXPECT_EQ(metric("damaged_logs"), 0);
  EXPECT_FALSE(verified().has_errors());
}

TEST_F(KafkaLoss, IsCopiedToABackup) {
  ASSERT_OK(open_kafka_log({0, 1}, 4, kReplica).value()->checkpoint_to("backup"));
  EXPECT_EQ(verify_partition(sim_.io().files(), "backup/t-0").value().affected_records, 2);
}

TEST_F(KafkaLoss, IncludesMissingSegments) {
  EXPECT_FALSE(open_kafka_log({0, 3}, 6).ok());
  EXPECT_EQ(recorded(), (Ranges{{1, 2}, {4, 5}}));
}

TEST_F(KafkaLoss, IsNotExcusedByTheDurabilityOfTheNextWriter) {
  EXPECT_FALSE(open_kafka_log({0}, 3, {.durability = Durability::kWritten}).ok());
  EXPECT_EQ(recorded(), (Ranges{{1, 2}}));
}

TEST_F(KafkaLoss, IsNotInventedForACompleteLog) {
  ASSERT_OK(open_kafka_log({0, 1}, 2));
  EXPECT_EQ(recorded(), Ranges());
  EXPECT_EQ(damaged_events(), 0);
}

TEST_F(KafkaLoss, PreventsOpeningIfItCannotBeRecorded) {
  sim_.kill();
  put_kafka_log({0}, 3);
  sim_.open();
  ASSERT_OK(sim_.faults().add({.on = FaultPoint::kCreate, .file = "oncelog-lost-*"}));

  EXPECT_FALSE(sim_.store().open_log({"t", 0}, {}).ok());
  ASSERT_OK(sim_.store().close());

  EXPECT_EQ(verified().directory.checkpoints.high_watermark, 3);
}

TEST_F(DamageReports, IncludeALogThatEndsBelowItsRecoveryPoint) {
  must_append(*sim_.open_log(), make_batch({}));
  ASSERT_OK(sim_.store().close());
  put_text(sim_.file(0, ".log"), "");
  sim_.open();

  EXPECT_FALSE(sim_.store().open_log({"t", 0}, {}).ok());

  EXPECT_EQ(damaged_events(), 1);
  EXPECT_EQ(metric("damaged_logs"), 1);
  ASSERT_OK(sim_.store().close());
  EXPECT_TRUE(verified().has_errors());
}

TEST_F(DamageReports, ExcludeTheUnsyncedTailOfAWrittenLog) {
  const LogOptions options{.durability = Durability::kWritten, .visibility = Visibility::kEmbedder};
  std::shared_ptr<Log> log = sim_.open_log(options);
  must_append(*log, make_batch({}));
  log.reset();
  sim_.kill();
  put_text("data/replication-offset-checkpoint", "0\n1\nt 0 5\n");
  sim_.open();

  sim_.open_log(options);

  EXPECT_EQ(recorded(), Ranges());
}

TEST_F(DamageReports, ExcludeATruncationInsideABatch) {
  const LogOptions options{.visibility = Visibility::kEmbedder};
  std::shared_ptr<Log> log = sim_.open_log(options);
  must_append(*log, make_batch({.count = 2}));
  must_append(*log, make_batch({.count = 5}));
  ASSERT_OK(log->set_high_watermark(7));
  restart(sim_, log, Restart::kClean, options);

  ASSERT_OK(log->truncate(4));
  restart(sim_, log, Restart::kPower, options);

  EXPECT_EQ(log->offsets().high_watermark, 2);
  EXPECT_EQ(recorded(), Ranges());
}

TEST_F(DamageReports, ExcludeACloseAfterATruncationInsideABatch) {
  const LogOptions options{.visibility = Visibility::kEmbedder};
  std::shared_ptr<Log> log = sim_.open_log(options);
  must_append(*log, make_batch({.count = 2}));
  must_append(*log, make_batch({.count = 5}));
  ASSERT_OK(log->set_high_watermark(7));
  ASSERT_OK(log->truncate(4));

  ASSERT_OK(log->close());
  restart(sim_, log, Restart::kPower, options);

  EXPECT_EQ(log->offsets().high_watermark, 2);
  EXPECT_EQ(recorded(), Ranges());
}

TEST_F(DamageReports, IgnoreFilesThatOnlyLookLikeALoss) {
  sim_.open_log();
  for (const char* const suffix : {"", "1", "2-1", "1-2.bak", "-1-2", "0-99999999999999999999"})
    put_text(std::string("data/t-0/oncelog-lost-") + suffix, "");
  EXPECT_EQ(recorded(), Ranges());
}

TEST_F(DamageReports, CountEveryCorruptReadButReportEachPlaceOnce) {
  const std::shared_ptr<Log> log = corrupt_log(1);
  FetchBuffer buffer;

  EXPECT_FALSE(log->offset_for_timestamp(kNow, Isolation::kLogEnd).ok());
  EXPECT_EQ(damaged_events(), 1);
  for (int i = 0; i < 3; ++i)
    EXPECT_FALSE(log->fetch({.offset = 0}, buffer).ok());

  EXPECT_EQ(damaged_events(), 1);
  EXPECT_EQ(metric("log_corrupt_reads_total"), 4);
  EXPECT_EQ(metric("damaged_logs"), 1);
}

TEST_F(DamageReports, AreLimitedForALogThatIsCorruptEverywhere) {
  constexpr auto kEventsMax = static_cast<Offset>(DamageMonitor::kPlacesMax);
  const std::shared_ptr<Log> log = corrupt_log(kEventsMax + 3);
  FetchBuffer buffer;

  for (Offset offset = 0; offset < kEventsMax + 3; ++offset)
    EXPECT_FALSE(log->fetch({.offset = offset}, buffer).ok());

  EXPECT_EQ(damaged_events(), kEventsMax);
}

TEST_F(DamageReports, IncludeTheFindingsOfAScrub) {
  ASSERT_OK(corrupt_log(2)->scrub({}));
  EXPECT_EQ(damaged_events(), 2);
}

TEST_F(DamageReports, ExcludeAFetchOutOfRange) {
  FetchBuffer buffer;
  EXPECT_FALSE(sim_.open_log()->fetch({.offset = 9}, buffer).ok());
  EXPECT_EQ(metric("log_corrupt_reads_total"), 0);
}

}  // namespace
}  // namespace oncelog::testing
