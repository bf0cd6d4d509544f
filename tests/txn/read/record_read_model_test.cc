// Every reader selects the records that a plain list of the log's records gives.
#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/sim/random.h"
#include "tests/txn/read/record_read_support.h"

namespace oncelog::testing::record_read_model_test {
namespace {

struct ModelRecord {
  std::string value;
  ProducerId open_in = kNoProducerId;
  bool is_aborted = false;
};

/// A log with transactions, gaps, several segments and deleted records.
class ModelledLog {
 public:
  explicit ModelledLog(std::uint64_t seed)
      : random_(seed),
        world_({.segment_bytes = seed % 3 == 0 ? 1 << 20 : 12'000,
                .index_interval_bytes = seed % 4 == 0 ? 4096 : 300,
                .cleanup_compact = true,
                .durability = Durability::kWritten},
               seed % 2 == 0 ? CommitStrategy::kPerLog : CommitStrategy::kSharedJournal) {}

  ReadMachine& world() { return world_; }

  void step() {
    const auto producer = static_cast<ProducerId>(draw(3));
    if (random_.percent(60)) return append(kNoProducerId);
    if (random_.percent(55)) return append(producer);
    if (random_.percent(96)) return end_transaction(producer);
    const Offset stable = end_for(Isolation::kReadCommitted);
    start_ += draw((stable - start_) / 4);
    ASSERT_OK(world_.log->delete_records(start_));
    records_.erase(records_.begin(), records_.lower_bound(start_));
  }

  RecordReadOptions draw_options() {
    const auto draw_offset = [this] {
      if (records_.empty() || random_.percent(30)) return std::max<Offset>(0, draw(end_ + 4) - 1);
      return std::next(records_.begin(), draw(std::ssize(records_)))->first + draw(2);
    };
    const auto draw_count = [this] { return draw(random_.percent(60) ? 8 : 500); };
    RecordReadOptions options;
    if (random_.percent(50)) options.from = draw_offset();
    if (random_.percent(30)) options.isolation = Isolation::kReadUncommitted;
    if (random_.percent(50)) options.end = draw_offset();
    if (random_.percent(40)) options.count = draw_count();
    if (random_.percent(60)) options.last = draw_count();
    return options;
  }

  ReadOutcome expected(const RecordReadOptions& options) const {
    const Offset from = options.from.value_or(start_);
    if (from < start_ || from > end_) return {.error = ErrorCode::kOffsetOutOfRange};
    const Offset end = std::min(options.end.value_or(end_), end_for(options.isolation));
    ReadOutcome outcome{.next = std::max(from, end)};
    Offsets& offsets = outcome.offsets;
    for (const auto& [offset, record] : records_) {
      const bool is_hidden = record.is_aborted && options.isolation == Isolation::kReadCommitted;
      if (offset >= from && offset < end && !is_hidden) offsets.push_back(offset);
    }
    if (options.last && *options.last < std::ssize(offsets))
      offsets.erase(offsets.begin(), offsets.end() - *options.last);
    if (options.count && *options.count <= std::ssize(offsets)) {
      offsets.resize(static_cast<std::size_t>(*options.count));
      if (!offsets.empty()) outcome.next = offsets.back() + 1;
    }
    return outcome;
  }

  bool has_value_of(const RecordView& record) const {
    return records_.contains(record.offset) &&
           records_.at(record.offset).value == record.value_string();
  }

 private:
  std::int64_t draw(std::int64_t end) {
    return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(end)));
  }

  Offset end_for(Isolation isolation) const {
    for (const auto& [offset, record] : records_) {
      if (isolation == Isolation::kReadCommitted && record.open_in != kNoProducerId) return offset;
    }
    return end_;
  }

  /// A replica's batches can have the gaps that compaction leaves, between and inside them.
  void append(ProducerId producer) {
    if (random_.percent(15)) end_ += draw(random_.percent(20) ? 100'000 : 20);
    RecordBatchOptions options{.codec = random_.percent(15) ? Codec::kLz4 : Codec::kNone};
    if (producer != kNoProducerId) {
      options.producer = {producer, 0};
      options.base_sequence = sequences_[producer];
      options.transactional = true;
    }
    RecordBatchBuilder builder(options);
    const Offset base = end_;
    for (std::int64_t left = 1 + draw(random_.percent(10) ? 40 : 3); left > 0; --left) {
      if (end_ > base && random_.percent(10)) end_ += draw(5);
      std::string value = std::to_string(end_);
      value.append(static_cast<std::size_t>(draw(random_.percent(2) ? 6000 : 60)), 'v');
      builder.add_at(static_cast<std::int32_t>(end_ - base),
                     {.timestamp_ms = kNow, .key = "k", .value = value});
      records_[end_++] = {value, producer};
    }
    sequences_[producer] += static_cast<Sequence>(end_ - base);
    must_append(*world_.log, numbered(std::move(builder).finish(), base), as_replica());
  }

  void end_transaction(ProducerId producer) {
    const bool aborts = random_.percent(50);
    for (auto& [offset, record] : records_) {
      if (record.open_in == producer) record = {record.value, kNoProducerId, aborts};
    }
    const ControlType type = aborts ? ControlType::kAbort : ControlType::kCommit;
    must_append(*world_.log, numbered(make_marker(producer, 0, type), end_++), as_replica());
  }

  sim::Random random_;
  ReadMachine world_;
  std::map<Offset, ModelRecord> records_;
  std::map<ProducerId, Sequence> sequences_;
  Offset start_ = 0;
  Offset end_ = 0;
};

std::string describe(const RecordReadOptions& options) {
  return ::testing::PrintToString(
             std::array{options.from, options.end, options.count, options.last}) +
         (options.isolation == Isolation::kReadCommitted ? " committed" : " uncommitted");
}

template <class Reader>
void compare_with_model(Reader& reader, const ModelledLog& model,
                        const RecordReadOptions& options) {
  ReadOutcome outcome = outcome_of_read(reader, options, [&](const RecordView& record) {
    EXPECT_TRUE(model.has_value_of(record)) << record.offset;
    return true;
  });
  const ReadOutcome expected = model.expected(options);
  if (options.count == 0 && !outcome.error) {
    // It returns an offset from which the same records follow.
    RecordReadOptions all = options;
    all.count.reset();
    EXPECT_EQ(model.expected({outcome.next, options.isolation, options.end}).offsets,
              model.expected(all).offsets);
    outcome.next = expected.next;
  }
  EXPECT_EQ(outcome, expected);
}

TEST(RecordReadModel, OpenAndReadOnlyLogsSelectTheRecordsOfTheModel) {
  for (std::uint64_t seed = 1; seed <= 12 && !HasFailure(); ++seed) {
    ModelledLog model(seed);
    for (int round = 0; round < 3; ++round) {
      for (int i = 0; i < 100; ++i)
        model.step();
      ASSERT_OK(model.world().log->flush());
      const std::unique_ptr<ReadOnlyLog> view = model.world().view();
      for (int i = 0; i < 50 && !HasFailure(); ++i) {
        const RecordReadOptions options = model.draw_options();
        SCOPED_TRACE("seed " + std::to_string(seed) + ", " + describe(options));
        compare_with_model(*model.world().log, model, options);
        compare_with_model(*view, model, options);
      }
    }
  }
}

}  // namespace
}  // namespace oncelog::testing::record_read_model_test
