// Collects a producer's records in one open batch per partition, and assigns their sequences.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/producer.h"

#include "txn/client/pending_batch.h"

namespace oncelog {

/// An upper bound on the encoded size.
std::size_t encoded_bytes_max(const RecordInput& record);

class RecordAccumulator {
 public:
  struct Partition {
    TopicPartition name;
    ProducerIdentity identity;  // id -1: needs a new producer id
    Sequence next_sequence = 0;
    std::optional<RecordBatchBuilder> open_batch;
    std::int64_t batch_started_ns = 0;
    std::vector<DeliveryCallback> callbacks;  // of the open batch; see PendingBatch
    TimestampSources timestamps;              // likewise
  };

  /// `options` must outlive the accumulator.
  explicit RecordAccumulator(const ProducerOptions& options) : options_(options) {}

  /// A partition that is not yet known starts with `identity`.
  Partition& partition_of(std::string_view topic, std::int32_t index,
                          const ProducerIdentity& identity);
  bool has_room(const Partition& partition, const RecordInput& record) const;
  bool is_full(const Partition& partition) const;
  /// False if the batch certainly has room left after `add`.
  bool may_fill(const Partition& partition, const RecordInput& record) const;
  void add(Partition& partition, const RecordInput& record, DeliveryCallback done, Clock& clock);

  /// The partitions with an open batch, oldest first.
  const std::vector<Partition*>& open() const { return open_; }
  /// Of the open batches.
  std::size_t record_count() const { return record_count_; }
  /// The size of the open batches before compression.
  std::size_t open_bytes() const;
  bool has_callbacks() const;
  /// Those whose batch is full or has lingered long enough.
  std::vector<Partition*> due(std::int64_t now_ns) const;
  /// Closes the open batches of `partitions`.
  std::vector<PendingBatch> close(const std::vector<Partition*>& partitions);

  /// The partition's next batch needs a new producer id.
  void drop_identity(const TopicPartition& name);
  /// Whether the number of partitions has doubled since `forget`, which keeps the cost of `forget`
  /// constant per partition.
  bool should_forget() const { return partitions_.size() >= forget_at_; }
  /// Forgets the sequences of deleted logs, unless they have an open batch.
  void forget(const std::function<bool(const TopicPartition&)>& is_deleted);
  /// Forgets all sequences.
  /// REQUIRES: no batch is open.
  void clear();

 private:
  /// Finds a partition without copying its topic. A key points into its Partition's name.
  struct NameView {
    std::string_view topic;
    std::int32_t partition = 0;

    bool operator==(const NameView&) const = default;
  };
  struct NameHash {
    std::size_t operator()(const NameView& name) const {
      return std::hash<std::string_view>()(name.topic) + static_cast<std::size_t>(name.partition);
    }
  };

  const RecordInput& with_timestamp(const RecordInput& record, TimestampSources& sources,
                                    Clock& clock);

  const ProducerOptions& options_;
  std::unordered_map<NameView, std::unique_ptr<Partition>, NameHash> partitions_;
  RecordInput stamped_;  // valid only during `add`; kept for the capacity of its headers
  std::size_t forget_at_ = 0;
  std::vector<Partition*> open_;
  std::size_t full_batches_ = 0;
  std::size_t record_count_ = 0;
};

}  // namespace oncelog
