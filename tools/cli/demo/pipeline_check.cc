// Checks a pipeline's output and offsets against its input.
#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "tools/cli/demo/pipeline.h"
#include "tools/common/text.h"
#include "txn/records/offset_records.h"

namespace oncelog::tools::demo {
namespace {

constexpr std::size_t kFindingsMax = 20;

Status for_each_committed(const Backend& backend, const TopicPartition& partition,
                          const std::function<void(const RecordView&)>& visit) {
  ONCELOG_TRY_ASSIGN(const auto consumer, Consumer::open(backend, {partition}));
  while (true) {
    ONCELOG_TRY_ASSIGN(const auto records, consumer->poll());
    if (records.empty()) return {};
    for (const ConsumedRecord& one : records)
      visit(one.record);
  }
}

class Check {
 public:
  explicit Check(const Backend& backend) : backend_(backend) {}

  Result<PipelineCheck> run() {
    for (std::int32_t partition = 0; partition < kInputPartitions; ++partition) {
      ONCELOG_TRY(
          for_each_committed(backend_, input_partition(partition), [&](const RecordView& record) {
            inputs_[{partition, record.offset}] = record_text(record.value);
          }));
    }
    ONCELOG_TRY(for_each_committed(backend_, results_partition(),
                                   [&](const RecordView& record) { check_result(record); }));
    ONCELOG_TRY(for_each_committed(backend_, counts_partition(), [&](const RecordView& record) {
      counts_[record_text(record.key)] = record_text(record.value);
    }));
    check_counts();
    ONCELOG_TRY(check_offsets());
    out_.inputs = static_cast<std::int64_t>(inputs_.size());
    out_.missing = out_.inputs - static_cast<std::int64_t>(times_.size());
    out_.words = static_cast<std::int64_t>(totals_.size());
    return std::move(out_);
  }

 private:
  using Input = std::pair<std::int32_t, Offset>;

  void add_violation(std::string what) {
    if (out_.violations.size() < kFindingsMax) out_.violations.push_back(std::move(what));
  }

  /// Every result names an input, and counts its word one further than the last.
  void check_result(const RecordView& record) {
    const auto counted = decode_counted(record_text(record.value));
    const auto input =
        counted ? inputs_.find({counted->partition, counted->offset}) : inputs_.end();
    const std::string word = record_text(record.key);
    if (input == inputs_.end() || input->second != word) {
      add_violation(text("result {} matches no input record", record.offset));
      return;
    }
    if (++times_[input->first] > 1) ++out_.repeated;
    if (const std::int64_t total = ++totals_[word]; counted->count != total)
      add_violation(text("result {} counts \"{}\" as {}, and it is the {}th", record.offset, word,
                         counted->count, total));
  }

  void check_counts() {
    for (const auto& [word, total] : totals_) {
      if (counts_[word] != std::to_string(total))
        add_violation(text("the changelog has {} of \"{}\", the results have {}", counts_[word],
                           word, total));
    }
  }

  /// The committed offsets never decrease, and the last ones are the ends of the input.
  Status check_offsets() {
    std::map<TopicPartition, Offset> last;
    ONCELOG_TRY_ASSIGN(const TopicPartition log, backend_.offsets->log_of(kPipelineGroup));
    ONCELOG_TRY(for_each_committed(backend_, log, [&](const RecordView& record) {
      const auto key = decode_offset_log_key(record.key.value_or(std::span<const std::byte>()));
      const auto value =
          decode_offset_log_value(record.value.value_or(std::span<const std::byte>()));
      if (!key.ok() || !value.ok()) {
        add_violation(text("the committed offset at {} cannot be decoded", record.offset));
        return;
      }
      Offset& before = last[key->partition];
      if (value->offset < before)
        add_violation(text("the group went back in {} from {} to {}", to_string(key->partition),
                           before, value->offset));
      before = value->offset;
    }));
    for (std::int32_t partition = 0; partition < kInputPartitions; ++partition) {
      const auto next = std::count_if(inputs_.begin(), inputs_.end(), [&](const auto& input) {
        return input.first.first == partition;
      });
      if (last[input_partition(partition)] != next)
        add_violation(text("the group ends at {} of {} records of partition {}",
                           last[input_partition(partition)], next, partition));
    }
    return {};
  }

  const Backend& backend_;
  std::map<Input, std::string> inputs_;  // the word of each
  std::map<Input, int> times_;           // how often each was counted
  std::map<std::string, std::int64_t> totals_;
  std::map<std::string, std::string> counts_;  // the changelog's last value for each word
  PipelineCheck out_;
};

}  // namespace

Result<PipelineCheck> check_pipeline(const Backend& backend) {
  return Check(backend).run();
}

}  // namespace oncelog::tools::demo
