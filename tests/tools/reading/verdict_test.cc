// "ok" means that everything was checked and is readable, and a healthy directory gets no alarm.
#include <filesystem>
#include <string>

#include "index/producer_snapshot.h"
#include "tests/tools/reading/reading_fixture.h"

namespace oncelog::tools {
namespace {

class OkMeansReadable : public ReadingTest {
 protected:
  /// Offsets 0 to 29 in three segments that were never synced.
  void make_log(Offset high_watermark) const {
    for (const Offset base : {0, 10, 20})
      put(file_of("d/t-0", base), batches(base, base + 10));
    put("d/recovery-point-offset-checkpoint", "0\n1\nt 0 0\n");
    put("d/replication-offset-checkpoint", text("0\n1\nt 0 {}\n", high_watermark));
  }
  std::int64_t affected() const {
    return json("verify", "d", 1)["partitions"].items().at(0)["affectedRecords"].as_integer();
  }
};

TEST_F(OkMeansReadable, ABadBatchBelowTheHighWatermarkFailsEveryReader) {
  make_log(30);
  flip(file_of("d/t-0", 20), 2 * 69 + 67);

  EXPECT_EQ(affected(), 8);
  for (const char* command : {"verify", "consume", "dump", "state", "explain-lso", "scrub"}) {
    EXPECT_TRUE(has(output(command, "d/t-0", 1), "offsets 22 to 29"));
  }
  EXPECT_EQ(std::filesystem::file_size(at(file_of("d/t-0", 20))), 690U);
}

TEST_F(OkMeansReadable, ABadBatchAtTheHighWatermarkIsANote) {
  make_log(22);
  flip(file_of("d/t-0", 20), 2 * 69 + 67);

  EXPECT_TRUE(has(output("verify", "d"), "holed tail"));
  EXPECT_TRUE(has(output("consume", "d/t-0"), "was not read"));
}

TEST_F(OkMeansReadable, AMissingSegmentIsAnErrorUnlessCompactionExplainsIt) {
  make_log(30);
  std::filesystem::remove(at(file_of("d/t-0", 10)));
  EXPECT_EQ(affected(), 10);
  EXPECT_TRUE(has(output("consume", "d/t-0", 1), "offsets 10 to 19"));
  output("consume --from 20", "d/t-0");

  put("d/cleaner-offset-checkpoint", "0\n1\nt 0 20\n");
  output("verify", "d");

  for (const Offset base : {0, 20})
    std::filesystem::remove(at(file_of("d/t-0", base)));
  EXPECT_EQ(affected(), 30);
}

TEST_F(OkMeansReadable, TheMetadataLogAndItsSnapshotsAreVerified) {
  int checked = 0;
  for (const auto& file : std::filesystem::directory_iterator(at("kafka/__cluster_metadata-0"))) {
    if (file.path().extension() != ".log" && file.path().extension() != ".checkpoint") continue;
    flip(file.path(), 70);
    EXPECT_TRUE(has(output("verify", "kafka", 1), "__cluster_metadata-0: DAMAGED"));
    flip(file.path(), 70);
    ++checked;
  }
  EXPECT_GE(checked, 2);
}

TEST_F(OkMeansReadable, LinksLeadToTheCheckpoints) {
  make_log(31);
  std::filesystem::rename(at("d/t-0"), at("other-disk"));
  std::filesystem::create_symlink("../other-disk", at("d/t-0"));
  std::filesystem::create_symlink("d/t-0", at("current"));
  std::filesystem::create_symlink("current", at("alias-1"));

  for (const char* name : {"d", "d/t-0", "current", "current/", "alias-1"}) {
    EXPECT_TRUE(has(output("verify", name, 1), "1 record affected (offset 30)"));
  }
  std::filesystem::remove_all(at("other-disk"));
  EXPECT_TRUE(has(output("verify", "d", 2), "broken symbolic link"));
}

TEST_F(OkMeansReadable, SkippedAndAbsentDirectoriesAreNamed) {
  std::filesystem::rename(at("kafka/orders-0"), at("kafka/orders-0.old"));
  std::filesystem::rename(at("kafka"), at("logs-1"));  // named like a partition

  EXPECT_TRUE(has(output("verify", "logs-1"), "orders-0.old: skipped"));
  const Json report = json("verify", "logs-1");
  EXPECT_EQ(report["skipped"].items().size(), 1U);
  EXPECT_TRUE(has(to_text(report["absent"]), "orders-0"));
}

TEST_F(OkMeansReadable, ConsumeSaysWhyItStopsEarly) {
  make_log(25);

  EXPECT_TRUE(has(output("consume", "d/t-0"), "high watermark 25; not read: offsets 25 to 29"));
  EXPECT_TRUE(has(output("consume", "kafka/hanging-0"), "offset 1, because a transaction is open"));
  EXPECT_FALSE(has(output("consume --read-uncommitted", "kafka/hanging-0"), "not read"));
  EXPECT_EQ(output("consume --max 1", "d/t-0"), "v\n");
}

TEST_F(OkMeansReadable, ABatchThatIsTooLargeToDecodeIsNeitherOkNorCorrupt) {
  const std::string value(static_cast<std::size_t>(DecompressLimits().batch_bytes_max), 'x');
  put(file_of("d/t-0", 0), batch({.codec = Codec::kZstd}, value));

  EXPECT_TRUE(has(output("verify", "d"), "1 compressed batch checked by CRC only"));
  EXPECT_TRUE(has(output("verify --deep", "d", 2), "INCOMPLETE"));
}

class NoFalseAlarm : public ReadingTest {
 protected:
  /// Producer 7 had a transaction open from offset 5 when the segment at 10 began. Compaction has
  /// removed that record, and the producer has expired.
  void make_compacted_log(const std::string& middle_segment) const {
    put(file_of("d/t-0", 0), batches(9, 10));
    put(file_of("d/t-0", 10), middle_segment + batches(19, 20));
    put(file_of("d/t-0", 20), batches(20, 21));
    ProducerEntry open;
    open.epoch = 0;
    open.txn_first_offset = 5;
    ProducerState producers;
    producers.restore(7, open);
    put(file_of("d/t-0", 10, FileKind::kSnapshot), chars(encode_producer_snapshot(producers)));
    put(file_of("d/t-0", 20, FileKind::kSnapshot),
        chars(encode_producer_snapshot(ProducerState())));
  }
  void index_abort(Offset first, Offset last) const {
    put(file_of("d/t-0", 10, FileKind::kTxnIndex), std::string(2, '\0') + big_endian(7) +
                                                       big_endian(first) + big_endian(last) +
                                                       big_endian(last + 1));
  }
};

TEST_F(NoFalseAlarm, OnABrokersDirectoryWithEditedTextFiles) {
  put("kafka/meta.properties", "version=1\nnode.id=1\ncluster.id=\n");
  put("kafka/log-start-offset-checkpoint", "0\n1\norders 0 5");
  std::ofstream(at("kafka/orders-0/leader-epoch-checkpoint"), std::ios::app) << "\n\n";

  EXPECT_TRUE(has(output("verify --deep", "kafka"), " 0 errors, 0 notes"));
  EXPECT_EQ(output("consume", "kafka/orders-0"), "o5\n");
}

TEST_F(NoFalseAlarm, AnAbortMarkerNeedsAnIndexEntryOnlyWhileItHasRecords) {
  make_compacted_log(marker(7, 12, ControlType::kAbort));
  EXPECT_FALSE(has(output("verify", "d"), ".txnindex"));

  make_compacted_log(in_transaction({7, 0}, 11) + marker(7, 12, ControlType::kAbort));
  EXPECT_TRUE(has(output("verify", "d"), ".txnindex"));
}

TEST_F(NoFalseAlarm, ATransactionWhoseMarkerWasCompactedAwayHasEnded) {
  make_compacted_log("");
  EXPECT_EQ(json("state", "d/t-0")["lastStableOffset"].as_integer(), 21);

  make_compacted_log(in_transaction({7, 0}, 11));
  EXPECT_EQ(json("state", "d/t-0")["lastStableOffset"].as_integer(), 5);

  make_compacted_log(in_transaction({7, 0}, 14) + marker(7, 16, ControlType::kAbort));
  index_abort(14, 16);
  EXPECT_FALSE(has(output("verify", "d"), ".txnindex"));
  index_abort(15, 16);  // would expose the aborted record
  EXPECT_TRUE(has(output("verify", "d"), ".txnindex"));
}

TEST_F(NoFalseAlarm, OnlyTheCoordinatorsRecordMakesATransactionHanging) {
  const auto open_in = [&](const char* name) {
    return json("explain-lso", name)["openTransactions"].items().at(0);
  };
  const ProducerId producer = open_in("kafka/hanging-0")["producerId"].as_integer();
  std::filesystem::remove_all(at("kafka/hanging-0"));
  // The record is older than the marker before it. The coordinator lists only hanging-0.
  for (const char* name : {"kafka/hanging-0", "kafka/other-0", "copy/hanging-0"})
    put(file_of(name, 0), batches(0, 1) + marker(producer, 1, ControlType::kCommit) +
                              in_transaction({producer, 0}, 2));
  put(file_of("kafka/expired-0", 0), in_transaction({999, 0}, 0));
  put(file_of("kafka/newer-0", 0), in_transaction({producer, 999}, 0));

  EXPECT_TRUE(has(to_text(open_in("kafka/hanging-0")),
                  R"("lateWrite":false,"status":"running","transactionalId":"unfinished")"));
  EXPECT_TRUE(has(to_text(open_in("kafka/other-0")), R"("lateWrite":true,"status":"hanging")"));
  EXPECT_TRUE(has(to_text(open_in("copy/hanging-0")), R"("lateWrite":false,"status":"unknown")"));
  EXPECT_EQ(open_in("kafka/expired-0")["status"].as_string(), "hanging");
  EXPECT_EQ(open_in("kafka/newer-0")["status"].as_string(), "unknown");
  EXPECT_FALSE(has(output("explain-lso", "kafka/hanging-0"), "late write"));
  EXPECT_FALSE(has(output("explain-lso", "kafka/hanging-0"), "abort-txn"));
  EXPECT_TRUE(has(output("explain-lso --coordinator-dir " + at("kafka"), "copy"), "1 running"));

  std::filesystem::remove_all(at("kafka/__transaction_state-1"));
  EXPECT_EQ(open_in("kafka/expired-0")["status"].as_string(), "unknown");
  EXPECT_TRUE(has(output("explain-lso", "kafka/expired-0"), "with --commit instead"));
}

}  // namespace
}  // namespace oncelog::tools
