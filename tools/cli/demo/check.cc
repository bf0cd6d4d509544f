// Compares acknowledgements with the records of a recovered log.
#include "tools/cli/demo/check.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>

#include "oncelog/fetch.h"

#include "tools/common/text.h"

namespace oncelog::tools::demo {
namespace {

constexpr std::size_t kViolationsMax = 20;
/// The number of a producer's last batches whose retries are detected.
constexpr std::size_t kDuplicateWindow = 5;

/// The producer of a stored record, and a hash of its value.
struct StoredRecord {
  ProducerId producer = kNoProducerId;
  Sequence sequence = kNoSequence;
  std::size_t value_hash = 0;
};
using StoredRecords = std::unordered_map<Offset, StoredRecord>;

std::size_t hash_of(const OptionalBytes& value) {
  std::string text;
  if (value) {
    for (const std::byte byte : *value)
      text += static_cast<char>(byte);
  }
  return std::hash<std::string>{}(text);
}

std::size_t planned_hash(std::int32_t partition, ProducerId producer, Sequence sequence) {
  return std::hash<std::string>{}(planned_value(partition, producer, sequence));
}

Result<StoredRecords> read_records_of_log(Log& log, Isolation isolation) {
  StoredRecords out;
  FetchRequest request;
  request.offset = log.offsets().log_start;
  request.isolation = isolation;
  FetchBuffer buffer;
  while (true) {
    ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch(request, buffer));
    std::vector<Records> storage;
    ONCELOG_TRY_ASSIGN(const auto records,
                       visible_records(page, request.offset, isolation, storage));
    for (const VisibleRecord& visible : records)
      out[visible.record.offset] =
          StoredRecord{visible.batch->header().producer_id, visible.record.sequence,
                       hash_of(visible.record.value)};
    if (page.next_offset <= request.offset) return out;
    request.offset = page.next_offset;
  }
}

/// A transaction's outcome according to the acknowledgements.
enum class TxnOutcome { kCommitted, kAborted, kUndecided };

TxnOutcome outcome_of(const AckHistory::Producer& producer, std::int64_t transaction) {
  if (transaction >= static_cast<std::int64_t>(producer.markers.size()))
    return TxnOutcome::kUndecided;
  return ends_by_abort(transaction) ? TxnOutcome::kAborted : TxnOutcome::kCommitted;
}

class PartitionCheck {
 public:
  PartitionCheck(Log& log, std::int32_t partition, const AckHistory& history, CheckResult& result)
      : log_(log), partition_(partition), history_(history), result_(result) {}

  Status run() {
    ONCELOG_TRY_ASSIGN(stored_, read_records_of_log(log_, Isolation::kReadUncommitted));
    ONCELOG_TRY_ASSIGN(visible_, read_records_of_log(log_, Isolation::kReadCommitted));
    const std::int64_t found_before = result_.records_found;
    for (const auto& [key, producer] : history_.producers()) {
      if (key.first != partition_) continue;
      for (const Acknowledgement& batch : producer.batches)
        check_batch(producer, batch);
    }
    result_.records_unacknowledged +=
        static_cast<std::int64_t>(stored_.size()) - (result_.records_found - found_before);
    result_.visible += static_cast<std::int64_t>(visible_.size());
    check_no_unexpected_records();
    return {};
  }

 private:
  void add_violation(const std::string& what) {
    if (result_.violations.size() < kViolationsMax)
      result_.violations.push_back(text("partition {}: {}", partition_, what));
  }

  void check_batch(const AckHistory::Producer& producer, const Acknowledgement& acknowledged) {
    const PlannedBatch planned = planned_batch(acknowledged.producer, acknowledged.number);
    if (acknowledged.last_offset - acknowledged.first_offset + 1 != planned.count)
      add_violation(text("batch {} of producer {} was given {} offsets for {} records",
                         planned.number, planned.producer,
                         acknowledged.last_offset - acknowledged.first_offset + 1, planned.count));
    for (std::int32_t i = 0; i < planned.count; ++i) {
      const Offset offset = acknowledged.first_offset + i;
      if (!assigned_offsets_.insert(offset).second)
        add_violation(text("offset {} was assigned twice", offset));
      check_record(offset, planned, static_cast<Sequence>(planned.first_sequence + i));
      check_visibility(producer, offset, planned);
    }
  }

  void check_record(Offset offset, const PlannedBatch& planned, Sequence sequence) {
    const auto stored = stored_.find(offset);
    if (stored == stored_.end()) {
      add_violation(text("the acknowledged record at offset {} is missing", offset));
    } else if (stored->second.producer != planned.producer ||
               stored->second.value_hash != planned_hash(partition_, planned.producer, sequence)) {
      add_violation(text("the record at offset {} is not the one that was acknowledged", offset));
    } else {
      ++result_.records_found;
    }
  }

  void check_visibility(const AckHistory::Producer& producer, Offset offset,
                        const PlannedBatch& planned) {
    const bool visible = visible_.count(offset) != 0;
    const bool below_stable = offset < log_.offsets().last_stable;
    const Role role = role_of(planned.producer);
    const std::int64_t transaction = planned.number / kBatchesPerTransaction;
    const TxnOutcome outcome = role == Role::kIdempotent      ? TxnOutcome::kCommitted
                               : role == Role::kTransactional ? outcome_of(producer, transaction)
                                                              : TxnOutcome::kUndecided;
    switch (outcome) {
      case TxnOutcome::kCommitted:
        if (below_stable && !visible)
          add_violation(text("the committed record {} is hidden", offset));
        break;
      case TxnOutcome::kAborted:
        if (visible) add_violation(text("the aborted record {} is visible", offset));
        ++result_.aborted_hidden;
        break;
      case TxnOutcome::kUndecided:
        // The marker in flight may have been stored, so a commit may already be visible.
        if (visible && (role == Role::kHanging || ends_by_abort(transaction)))
          add_violation(text("the record {} of an open transaction is visible", offset));
        if (!visible) ++result_.open_hidden;
        break;
    }
  }

  /// Every stored record was sent, and no record of the hanging transaction is visible.
  void check_no_unexpected_records() {
    for (const auto& [offset, record] : stored_) {
      if (record.value_hash != planned_hash(partition_, record.producer, record.sequence))
        add_violation(text("no producer sent the record at offset {}", offset));
    }
    for (const auto& [offset, record] : visible_) {
      if (role_of(record.producer) == Role::kHanging)
        add_violation(text("the record {} of the hanging transaction is visible", offset));
      if (stored_.count(offset) == 0)
        add_violation(text("the record {} is visible only under read_committed", offset));
    }
  }

  Log& log_;
  std::int32_t partition_;
  const AckHistory& history_;
  CheckResult& result_;
  StoredRecords stored_;
  StoredRecords visible_;
  std::set<Offset> assigned_offsets_;
};

}  // namespace

bool AckHistory::covers_workload() const {
  const auto is_abort = [](const Acknowledgement& marker) { return ends_by_abort(marker.number); };
  for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
    const Producer* const producer = find(partition, kTransactionalBase + partition);
    if (producer == nullptr || std::ranges::none_of(producer->markers, is_abort)) return false;
  }
  return find(0, kHangingProducer) != nullptr;
}

void AckHistory::add(const Acknowledgement& acknowledgement) {
  Producer& producer = producers_[{acknowledgement.partition, acknowledgement.producer}];
  if (acknowledgement.marker) {
    producer.markers.push_back(acknowledgement);
    return;
  }
  producer.batches.push_back(acknowledgement);
  records_ += planned_batch(acknowledgement.producer, acknowledgement.number).count;
  ++batches_;
}

const AckHistory::Producer* AckHistory::find(std::int32_t partition, ProducerId producer) const {
  const auto found = producers_.find({partition, producer});
  return found == producers_.end() ? nullptr : &found->second;
}

Status check_partition(Log& log, std::int32_t partition, const AckHistory& history,
                       CheckResult& result) {
  return PartitionCheck(log, partition, history, result).run();
}

Status check_retries(Log& log, std::int32_t partition, const AckHistory& history,
                     CheckResult& result) {
  const auto add_violation = [&](const std::string& what) {
    if (result.violations.size() < kViolationsMax)
      result.violations.push_back(text("partition {}: {}", partition, what));
  };
  const bool full = log.recovery_report().duplicate_window_full;
  for (const auto& [key, producer] : history.producers()) {
    if (key.first != partition || producer.batches.empty()) continue;
    const std::size_t acknowledged = producer.batches.size();
    // The batch that was in flight may be one of the five.
    const std::size_t window = std::min(full ? kDuplicateWindow - 1 : 1, acknowledged);
    for (std::size_t i = acknowledged - window; i < acknowledged; ++i) {
      const Acknowledgement& original = producer.batches[i];
      const auto again =
          log.append(build_batch(partition, planned_batch(key.second, original.number)));
      if (again.ok() && again->duplicate && again->first_offset == original.first_offset &&
          again->last_offset == original.last_offset) {
        ++result.duplicates_detected;
      } else {
        add_violation(
            text("the retry of batch {} of producer {} was not detected as a duplicate: {}",
                 original.number, key.second,
                 again.ok() ? text("offset {}", again->first_offset) : to_string(again.error())));
      }
    }
    // The unacknowledged batch must be stored once, before the kill or now.
    if (role_of(key.second) != Role::kIdempotent) continue;
    const std::int64_t next = producer.batches.back().number + 1;
    const auto retried = log.append(build_batch(partition, planned_batch(key.second, next)));
    if (!retried.ok()) {
      add_violation(text("the retry of the batch in flight of producer {} fails: {}", key.second,
                         to_string(retried.error())));
    } else {
      ++(retried->duplicate ? result.retries_in_flight_duplicates : result.retries_stored);
    }
  }
  return {};
}

}  // namespace oncelog::tools::demo
