// The pipeline: read, count, write, in one transaction.
#include "tools/cli/demo/pipeline.h"

#include <optional>
#include <utility>

#include "index/checkpoint_text.h"
#include "tools/common/text.h"

namespace oncelog::tools::demo {
std::string record_text(const OptionalBytes& bytes) {
  if (!bytes) return {};
  return {reinterpret_cast<const char*>(bytes->data()), bytes->size()};
}

TopicPartition input_partition(std::int32_t partition) {
  return {"words", partition};
}
TopicPartition counts_partition() {
  return {"counts", 0};
}
TopicPartition results_partition() {
  return {"results", 0};
}

Result<Backend> open_backend(const std::string& directory, CommitStrategy commit) {
  Backend backend;
  StoreOptions options;
  options.data_dirs = {directory};
  options.commit = commit;
  ONCELOG_TRY_ASSIGN(backend.store, Store::open(options));
  std::vector<TopicPartition> names{counts_partition(), results_partition()};
  for (std::int32_t partition = 0; partition < kInputPartitions; ++partition)
    names.push_back(input_partition(partition));
  for (const TopicPartition& name : names) {
    LogOptions log;
    log.cleanup_compact = name == counts_partition();
    log.cleanup_delete = !log.cleanup_compact;
    log.segment_bytes = 1 << 20;
    ONCELOG_TRY(backend.store->open_log(name, log));
  }
  // One partition of each internal topic is enough for one pipeline, and opens faster.
  ONCELOG_TRY_ASSIGN(backend.offsets, OffsetStore::open(backend.store, {.partitions = 1}));
  ONCELOG_TRY_ASSIGN(
      backend.coordinator,
      TransactionCoordinator::open(backend.store, {.partitions = 1, .offsets_partitions = 1}));
  return backend;
}

Status close_backend(Backend& backend) {
  ONCELOG_TRY(backend.coordinator->close());
  return backend.store->close();
}

std::string encode(const CountedRecord& record) {
  return text("{} {} {}", record.partition, record.offset, record.count);
}

std::optional<CountedRecord> decode_counted(std::string_view text) {
  const std::size_t first = text.find(' ');
  const std::size_t second = text.find(' ', first == std::string_view::npos ? first : first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  const auto partition = parse_number<std::int32_t>(text.substr(0, first));
  const auto offset = parse_number<Offset>(text.substr(first + 1, second - first - 1));
  const auto count = parse_number<std::int64_t>(text.substr(second + 1));
  if (!partition || !offset || !count) return std::nullopt;
  return CountedRecord{*partition, *offset, *count};
}

Result<std::unique_ptr<Pipeline>> Pipeline::open(const Backend& backend, Guarantee guarantee) {
  std::unique_ptr<Pipeline> pipeline(new Pipeline(backend, guarantee));
  // Opening the producer fences other instances, so the offsets and the counts that are read next
  // are consistent.
  ProducerOptions producer;
  if (guarantee == Guarantee::kExactlyOnce) producer.transactional_id = "word-counter";
  producer.linger_ms = 60'000;  // `commit` and `flush` send
  ONCELOG_TRY_ASSIGN(pipeline->producer_, Producer::open(backend, producer));
  std::vector<TopicPartition> inputs;
  inputs.reserve(kInputPartitions);
  for (std::int32_t partition = 0; partition < kInputPartitions; ++partition)
    inputs.push_back(input_partition(partition));
  ONCELOG_TRY_ASSIGN(pipeline->consumer_,
                     Consumer::open(backend, inputs, {.group = kPipelineGroup, .bytes_max = 8192}));
  ONCELOG_TRY(pipeline->restore_counts());
  return pipeline;
}

/// The last count of each word wins.
Status Pipeline::restore_counts() {
  ONCELOG_TRY_ASSIGN(const auto changes, Consumer::open(backend_, {counts_partition()}));
  while (true) {
    ONCELOG_TRY_ASSIGN(const auto records, changes->poll());
    if (records.empty()) return {};
    for (const ConsumedRecord& one : records) {
      const auto count = parse_number<std::int64_t>(record_text(one.record.value));
      if (!count) return make_error(ErrorCode::kInvalidRecord, "a count is not a number");
      counts_[record_text(one.record.key)] = *count;
    }
  }
}

Status Pipeline::process(const ConsumedRecord& one) {
  const std::string word = record_text(one.record.value);
  const std::int64_t count = ++counts_[word];
  ONCELOG_TRY(producer_->send(counts_partition(), {.key = word, .value = std::to_string(count)}));
  const std::string result =
      encode(CountedRecord{one.partition->partition, one.record.offset, count});
  return producer_->send(results_partition(), {.key = word, .value = result});
}

Result<std::size_t> Pipeline::step(std::int64_t timeout_ms) {
  ONCELOG_TRY_ASSIGN(const auto records, consumer_->poll(timeout_ms));
  if (records.empty()) return std::size_t{0};
  const bool transactional = guarantee_ == Guarantee::kExactlyOnce;
  if (transactional) ONCELOG_TRY(producer_->begin());
  for (const ConsumedRecord& one : records)
    ONCELOG_TRY(process(one));
  if (transactional) {
    ONCELOG_TRY(producer_->send_offsets(kPipelineGroup, consumer_->positions()));
    ONCELOG_TRY(producer_->commit());
  } else {
    ONCELOG_TRY(producer_->flush());
    ONCELOG_TRY(consumer_->commit());
  }
  return records.size();
}

}  // namespace oncelog::tools::demo
