// Kafka's own cleaner and ours leave the same bytes, under the same clock.
//
// The golden cases hold what was left. Where one goes on from another, that one's files are the
// input. Else the input is made again from the list of operations: batches that stayed whole and
// records that stayed are in the files; records that went get a key of a later one.
#include <map>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/support/golden.h"
#include "tests/support/kafka_loader.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

using nlohmann::json;
using test::GoldenCase;

const GoldenCase* find(const std::vector<GoldenCase>& cases, const std::string& name) {
  for (const GoldenCase& golden : cases) {
    if (golden.name == name) return &golden;
  }
  return nullptr;
}

LogOptions options_of(const GoldenCase& golden) {
  std::map<std::string, std::string> config;
  for (const auto& [name, value] : golden.expect().at("config").items())
    config[name] = value.get<std::string>();
  LogOptions options;
  const Status applied = apply_config(options, config);
  EXPECT_TRUE(applied.ok()) << to_string(applied.error());
  return options;
}

/// A batch as it stands in a case's files, with what is needed to make it again.
struct StoredBatch {
  BatchHeader header;
  std::vector<std::byte> bytes;
};

std::map<Offset, StoredBatch> batches_of(const GoldenCase& golden) {
  std::map<Offset, StoredBatch> out;
  for (const auto& [name, bytes] : golden.image().files) {
    if (!name.ends_with(".log")) continue;
    std::span<const std::byte> rest = bytes;
    while (!rest.empty()) {
      const RecordBatchView batch = RecordBatchView::parse(rest).value();
      out[batch.header().base_offset] = {batch.header(),
                                         {batch.bytes().begin(), batch.bytes().end()}};
      rest = rest.subspan(batch.bytes().size());
    }
  }
  return out;
}

/// Plays a case's operations on a simulated machine.
class Player {
 public:
  explicit Player(const GoldenCase& golden)
      : golden_(golden), options_(options_of(golden)), stored_(batches_of(golden)) {
    for (const auto& [base, batch] : stored_) {
      if (batch.header.is_control() || batch.header.record_count == 0) continue;
      Records records = read_records(RecordBatchView::parse(batch.bytes).value()).value();
      for (RecordView& record : records.records)
        records_[record.offset] = record;
      storage_.push_back(std::move(records));
    }
    for (const auto& [name, bytes] : golden.image().files) {
      if (name.ends_with(".snapshot")) bases_.insert(std::stoll(name));
    }
    for (const json& segment : golden.expect().at("segments"))
      bases_.insert(segment.at("baseOffset").get<Offset>());
    for (const json& op : golden.expect().at("ops")) {
      if (op.at("op") == "roll") rolls_.insert(op.at("baseOffset").get<Offset>());
      if (op.at("op") == "clean") cleans_.push_back(op);
    }
  }

  void run() {
    LogOptions options = options_;
    options.segment_bytes = 1 << 20;  // rolls come where Kafka's did
    log_ = store_.open_log(options);
    for (const json& op : golden_.expect().at("ops")) {
      const std::string kind = op.at("op").get<std::string>();
      if (kind == "clean") {
        clean(op);
      } else if (kind == "roll") {
        ASSERT_EQ(log_->roll().value(), op.at("baseOffset").get<Offset>());
      } else if (kind != "becomeLeader") {
        append(op, kind);
      }
    }
  }
  SimStore& store() { return store_; }
  std::shared_ptr<Log>& log() { return log_; }

 private:
  void clean(const json& op) {
    store_.io().clock().set_wall_ms(op.at("nowMs").get<TimestampMs>());
    LogOptions options = options_;
    ASSERT_TRUE(log_->set_options(options).ok());
    const CompactionResult result = must_compact(*log_);
    EXPECT_EQ(op.at("firstDirtyOffset"), result.cleaned_from);
    EXPECT_EQ(op.at("firstUncleanableOffset"), result.cleanable_to);
    EXPECT_EQ(op.at("cleanedTo"), result.cleaned_to);
    EXPECT_EQ(op.at("messagesRead"), result.records_read);
    EXPECT_EQ(op.at("messagesWritten"), result.records_written);
    options.segment_bytes = 1 << 20;
    ASSERT_TRUE(log_->set_options(options).ok());
    ++cleaned_;
  }

  void append(const json& op, const std::string& kind) {
    const Offset first = op.at("firstOffset").get<Offset>();
    if (bases_.contains(first) && !rolls_.contains(first) && first > 0) fill_and_roll(first);
    store_.io().clock().set_wall_ms(op.at("timeMs").get<TimestampMs>());
    Buffer batch;
    if (kind == "commitMarker" || kind == "abortMarker") {
      batch = make_end_txn_marker(
          {op.at("producerId").get<ProducerId>(), op.at("producerEpoch").get<ProducerEpoch>()},
          {kind == "commitMarker" ? ControlType::kCommit : ControlType::kAbort, 0},
          op.at("timeMs").get<TimestampMs>());
    } else {
      batch = data_batch(op, kind, first);
    }
    ASSERT_EQ(must_append(*log_, numbered(std::move(batch), first), as_replica()), first);
  }

  /// Kafka rolled here because the segment was full; it must not be grouped with others for that.
  void fill_and_roll(Offset first) {
    const std::int64_t size = log_->state()->segments.back().size;
    EXPECT_LE(size, options_.segment_bytes) << "before " << first;
    EXPECT_GT(size, options_.segment_bytes / 2) << "before " << first;
    ASSERT_EQ(log_->roll().value(), first);
  }

  Buffer data_batch(const json& op, const std::string& kind, Offset first) {
    const Offset last = op.at("lastOffset").get<Offset>();
    const auto found = stored_.find(first);
    if (found != stored_.end() && found->second.header.record_count == last - first + 1 &&
        !found->second.header.has_delete_horizon()) {
      return Buffer::copy_of(found->second.bytes);
    }
    RecordBatchOptions options;
    options.producer = {op.at("producerId").get<ProducerId>(),
                        op.at("producerEpoch").get<ProducerEpoch>()};
    options.base_sequence = op.at("baseSequence").get<Sequence>();
    options.transactional = kind == "appendTransactional";
    if (found != stored_.end())
      options.codec = static_cast<Codec>(found->second.header.codec_bits());
    RecordBatchBuilder batch(options);
    for (Offset offset = first; offset <= last; ++offset) {
      const auto record = records_.find(offset);
      if (record == records_.end()) {
        const std::string filler = ".";
        const std::string key = key_of_gone(offset);
        batch.add(
            {.timestamp_ms = op.at("timeMs").get<TimestampMs>(), .key = key, .value = filler});
      } else {
        batch.add({.timestamp_ms = record->second.timestamp,
                   .key = text(record->second.key),
                   .value = text(record->second.value)});
      }
    }
    return std::move(batch).finish();
  }
  static std::optional<std::string_view> text(const OptionalBytes& bytes) {
    if (!bytes) return std::nullopt;
    return std::string_view(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  }

  /// Of two passes the first kept some records that the second one removed. Which ones is not in
  /// the files; these fit the sizes. They get keys that are found again later, the others go at
  /// once.
  std::string key_of_gone(Offset offset) {
    static const std::vector<Offset> kKeptByTheFirst{5, 6, 7, 9, 10, 14};
    std::size_t clean = cleaned_;  // the pass that meets it first
    while (cleans_[clean].at("cleanedTo").get<Offset>() <= offset)
      ++clean;
    const auto above = records_.lower_bound(cleans_[clean].at("cleanedTo").get<Offset>());
    if (clean + 1 == cleans_.size()) return std::string(*text(std::prev(above)->second.key));
    const auto kept = std::lower_bound(kKeptByTheFirst.begin(), kKeptByTheFirst.end(), offset);
    const bool stays = *kept == offset;
    return std::string(
        *text(std::next(above, stays ? kept - kKeptByTheFirst.begin() : 5)->second.key));
  }

  const GoldenCase& golden_;
  const LogOptions options_;
  std::map<Offset, StoredBatch> stored_;
  std::map<Offset, RecordView> records_;
  std::vector<Records> storage_;
  std::set<Offset> bases_;  // of segments, but for those that Kafka merged again
  std::set<Offset> rolls_;
  std::vector<json> cleans_;
  std::size_t cleaned_ = 0;
  SimStore store_;
  std::shared_ptr<Log> log_;
};

/// What two encoders packed differs in bytes; then records and all header fields but size and CRC
/// are compared.
void expect_same_batches(std::span<const std::byte> ours, std::span<const std::byte> kafkas) {
  while (!ours.empty() && !kafkas.empty()) {
    const RecordBatchView our = RecordBatchView::parse(ours).value();
    const RecordBatchView kafka = RecordBatchView::parse(kafkas).value();
    SCOPED_TRACE("batch at offset " + std::to_string(kafka.header().base_offset));
    BatchHeader header = our.header();
    if (kafka.header().codec_bits() != 0) {
      header.batch_length = kafka.header().batch_length;
      header.crc = kafka.header().crc;
      const Records our_records = read_records(our).value();
      const Records kafka_records = read_records(kafka).value();
      ASSERT_EQ(our_records.records.size(), kafka_records.records.size());
      for (std::size_t i = 0; i < our_records.records.size(); ++i) {
        const RecordView& a = our_records.records[i];
        const RecordView& b = kafka_records.records[i];
        EXPECT_EQ(a.offset, b.offset);
        EXPECT_EQ(a.timestamp, b.timestamp);
        EXPECT_TRUE(std::equal(a.key->begin(), a.key->end(), b.key->begin(), b.key->end()));
        EXPECT_TRUE(std::equal(a.value->begin(), a.value->end(), b.value->begin(), b.value->end()));
      }
    }
    EXPECT_EQ(header, kafka.header());
    ours = ours.subspan(our.bytes().size());
    kafkas = kafkas.subspan(kafka.bytes().size());
  }
  EXPECT_EQ(ours.size(), kafkas.size());
}

/// Every segment file of the case is there with these bytes, and no other.
void expect_same_files(const GoldenCase& golden, SimStore& store) {
  const std::string directory = "data/t-0/";
  std::set<std::string> ours;
  for (const std::string& path : store.disk().paths()) {
    const bool is_segment = path.ends_with(".log") || path.ends_with("index");
    if (path.starts_with(directory) && is_segment) ours.insert(path.substr(directory.size()));
  }
  for (const auto& [name, bytes] : golden.image().files) {
    if (!name.ends_with(".log") && !name.ends_with("index")) continue;
    SCOPED_TRACE(name);
    EXPECT_EQ(ours.erase(name), 1U);
    const auto written = store.disk().read_file(directory + name);
    ASSERT_TRUE(written.ok());
    if (name.ends_with(".log")) {
      expect_same_batches(*written, bytes);
    } else {
      EXPECT_EQ(*written, bytes);
    }
  }
  EXPECT_TRUE(ours.empty()) << *ours.begin();
}

class CompactionGolden : public ::testing::TestWithParam<const char*> {};

TEST_P(CompactionGolden, LeavesWhatKafkasCleanerLeaves) {
  const std::vector<GoldenCase> cases = test::golden_cases();
  const GoldenCase* const golden = find(cases, GetParam());
  if (golden == nullptr) GTEST_SKIP() << test::kNoGoldenData;
  Player player(*golden);

  player.run();

  ASSERT_FALSE(HasFatalFailure());
  player.log().reset();
  ASSERT_TRUE(player.store().store().close().ok());
  expect_same_files(*golden, player.store());
}

INSTANTIATE_TEST_SUITE_P(Cases, CompactionGolden,
                         ::testing::Values("compacted", "compacted-txn", "compacted-empty-batches"),
                         [](const ::testing::TestParamInfo<const char*>& name) {
                           std::string out = name.param;
                           std::erase(out, '-');
                           return out;
                         });

// What Kafka's first pass wrote is the input of its second one, a minute later.
TEST(CompactionGolden, GoesOnFromKafkasOwnFiles) {
  const std::vector<GoldenCase> cases = test::golden_cases();
  const GoldenCase* const input = find(cases, "compacted");
  const GoldenCase* const output = find(cases, "compacted-tombstones-expired");
  if (input == nullptr || output == nullptr) GTEST_SKIP() << test::kNoGoldenData;
  const std::map<Offset, StoredBatch> later = batches_of(*output);
  SimStore store;
  ASSERT_TRUE(store.store().close().ok());
  const test::DirectoryImage image = input->image();
  for (const auto& [name, bytes] : image.files) {
    if (name.starts_with("0")) {
      ASSERT_TRUE(store.disk().write_file("data/t-0/" + name, bytes).ok());
    }
  }
  const std::string checkpoint = "0\n1\nt 0 73\n";
  ASSERT_TRUE(store.disk()
                  .write_file("data/cleaner-offset-checkpoint",
                              std::vector<std::byte>(std::as_bytes(std::span(checkpoint)).begin(),
                                                     std::as_bytes(std::span(checkpoint)).end()))
                  .ok());
  store.io().clock().set_wall_ms(1'700'000'061'300);
  store.open();
  std::shared_ptr<Log> log = store.open_log(options_of(*output));
  must_append(*log, Buffer::copy_of(later.at(74).bytes), as_replica());
  ASSERT_EQ(log->roll().value(), 75);
  must_append(*log, Buffer::copy_of(later.at(75).bytes), as_replica());

  const CompactionResult result = must_compact(*log);

  EXPECT_EQ(result.cleaned_from, 73);
  EXPECT_EQ(result.cleaned_to, 75);
  EXPECT_EQ(result.records_read, 14);
  EXPECT_EQ(result.records_written, 11);
  log.reset();
  ASSERT_TRUE(store.store().close().ok());
  expect_same_files(*output, store);
}

}  // namespace
}  // namespace oncelog::testing
