// The path of a producer's records, from `send` to their callbacks.
#include "txn/client/outgoing_records.h"

#include <algorithm>
#include <exception>
#include <iterator>
#include <string>
#include <utility>

#include "txn/records/internal_records.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {

bool OutgoingRecords::try_send(const TopicPartition& name, const RecordInput& record) {
  DeliveryCallback none;
  return add_if_ready(name.topic, name.partition, record, none);
}

bool OutgoingRecords::try_send_to(std::string_view topic, const RecordInput& record) {
  // Counting the partitions of such a topic can list the data directories.
  if (std::ranges::find(lost_logs_, topic, &TopicPartition::topic) != lost_logs_.end())
    return false;
  const Result<std::int32_t> count = store().partition_count(topic);
  if (!count.ok()) return false;
  const std::int32_t partition = partitioner_.choose(topic, *count, record, session_.identity());
  DeliveryCallback none;
  if (add_if_ready(topic, partition, record, none)) return true;
  partitioner_.take_back(topic, *count, record);
  return false;
}

/// The time to compare with linger.ms. No time exceeds an unlimited one, which is the default in
/// transactions, so that saves reading the clock for each record.
std::int64_t OutgoingRecords::linger_clock_ns() const {
  return session_.options().linger_ms == kUnlimited ? 0 : store().clock().monotonic_ns();
}

/// Returns the partition if all that `send` has to do is to add the record to its open batch: no
/// batch is then full or due, and there is no error to return. Otherwise returns null.
OutgoingRecords::Partition* OutgoingRecords::ready_partition(std::string_view topic,
                                                             std::int32_t index,
                                                             const RecordInput& record) {
  if (session_.options().linger_ms <= 0 || is_internal_topic(topic) || should_forget() ||
      !send_error_.ok() || !transaction_.check_can_send(session_).ok() ||
      writes_.retained_bytes() >= kRetainedBytesMax)
    return nullptr;
  const std::int64_t now_ns = linger_clock_ns();
  if (sender_.is_due(now_ns) || !accumulator_.due(now_ns).empty()) return nullptr;
  Partition& partition = accumulator_.partition_of(topic, index, session_.identity());
  const bool is_ready =
      partition.identity.id != kNoProducerId && !accumulator_.may_fill(partition, record);
  return is_ready ? &partition : nullptr;
}

/// Takes `done` only if it returns true.
bool OutgoingRecords::add_if_ready(std::string_view topic, std::int32_t index,
                                   const RecordInput& record, DeliveryCallback& done) {
  Partition* const partition = ready_partition(topic, index, record);
  if (partition != nullptr) add(*partition, record, std::move(done));
  return partition != nullptr;
}

void OutgoingRecords::add(Partition& partition, const RecordInput& record, DeliveryCallback done) {
  accumulator_.add(partition, record, std::move(done), store().clock());
  count_unsent();
}

Result<OutgoingRecords::Partition*> OutgoingRecords::partition_of(const TopicPartition& name) {
  ONCELOG_TRY(transaction_.check_can_send(session_));
  if (should_forget()) {
    // The sequences of a deleted log are not needed, because a new log of its name has none.
    const bool is_certain = !store().has_unavailable_directory();
    accumulator_.forget(
        [&](const TopicPartition& known) { return is_certain && !store().find(known).exists; });
  }
  Partition& partition = accumulator_.partition_of(name.topic, name.partition, session_.identity());
  if (partition.identity.id == kNoProducerId) {
    if (sender_.has_submitted()) {
      ONCELOG_TRY(check_not_in_callback());
      deliver({});
      return partition_of(name);
    }
    ONCELOG_TRY_ASSIGN(partition.identity, session_.new_identity());
  }
  return &partition;
}

/// Returns the partition, after sending its open batch if `record` does not fit into it.
Result<OutgoingRecords::Partition*> OutgoingRecords::make_room(const TopicPartition& name,
                                                               const RecordInput& record) {
  if (is_internal_topic(name.topic)) {
    const Status refused = check_not_internal(name.topic);
    if (transaction_.is_open && transaction_.check_can_send(session_).ok())
      transaction_.failure = refused;
    return refused.error();
  }
  ONCELOG_TRY_ASSIGN(Partition* const partition, partition_of(name));
  if (accumulator_.has_room(*partition, record)) return partition;
  ONCELOG_TRY(check_not_in_callback());
  send_full(*partition);
  return partition_of(name);  // a failed batch or a callback may have changed it
}

Status OutgoingRecords::send(const TopicPartition& name, const RecordInput& record,
                             DeliveryCallback done) {
  if (add_if_ready(name.topic, name.partition, record, done)) return {};
  return send_unready(name, record, std::move(done));
}

Status OutgoingRecords::send_unready(const TopicPartition& name, const RecordInput& record,
                                     DeliveryCallback done) {
  const Result<Partition*> partition = make_room(name, record);
  if (!partition.ok()) {
    if (done) done(partition.error());
    return partition.error();
  }
  add(**partition, record, std::move(done));
  Status sent = send_added(**partition);
  count_unsent();
  return sent;
}

Status OutgoingRecords::send_added(Partition& partition) {
  if (Shard::in_callback()) return {};  // the next call outside a callback sends the record
  ONCELOG_TRY(send_due(partition));
  if (writes_.retained_bytes() < kRetainedBytesMax) return transaction_.failure;
  ONCELOG_TRY(send_batches({}));
  transaction_.failure = sync();
  return transaction_.failure;
}

void OutgoingRecords::count_unsent() {
  unsent_.set_count(accumulator_.record_count(), sender_.submitted_records());
}

Status OutgoingRecords::send_to(std::string_view topic, const RecordInput& record,
                                DeliveryCallback done) {
  const Result<std::int32_t> count = store().partition_count(topic);
  if (count.ok()) {
    const std::int32_t partition = partitioner_.choose(topic, *count, record, session_.identity());
    if (add_if_ready(topic, partition, record, done)) return {};
    return send_unready({std::string(topic), partition}, record, std::move(done));
  }
  if (transaction_.is_open && transaction_.check_can_send(session_).ok())
    transaction_.failure = count.status();
  if (done) done(count.error());
  return count.status();
}

/// `last` has just got a record.
Status OutgoingRecords::send_due(Partition& last) {
  if (session_.options().linger_ms > 0 && accumulator_.is_full(last)) send_full(last);
  const std::int64_t now_ns = linger_clock_ns();
  const std::vector<Partition*> due = accumulator_.due(now_ns);
  return due.empty() && !sender_.is_due(now_ns) ? take_error() : send_batches(due);
}

/// Waits only for a partition's first batch, which shows whether its log accepts the producer.
void OutgoingRecords::send_full(Partition& partition) {
  std::vector<PendingBatch> batches = accumulator_.close({&partition});
  PendingBatch& batch = batches.at(0);
  const bool must_wait =
      session_.options().linger_ms <= 0 || is_reporting_ || batch.base_sequence == 0;
  if (must_wait || !sender_.submit(batch)) deliver(std::move(batches));
}

/// Returns the first unreported error that failed a batch.
Status OutgoingRecords::take_error() {
  return session_.is_transactional() ? transaction_.failure : std::exchange(send_error_, {});
}

/// Delivers the submitted batches, and the open ones of `partitions`.
Status OutgoingRecords::send_batches(const std::vector<Partition*>& partitions) {
  if (!partitions.empty() || sender_.has_submitted()) {
    ONCELOG_TRY(check_not_in_callback());
    deliver(accumulator_.close(partitions));
  }
  return take_error();
}

void OutgoingRecords::deliver(std::vector<PendingBatch> batches) {
  // The sequence of an open batch is valid only if the submitted ones succeed.
  if (sender_.has_submitted()) std::ranges::move(close_all(), std::back_inserter(batches));
  const std::exception_ptr interrupted = sender_.deliver(batches);
  count_unsent();
  // Hold the unreported error outside `send_error_` while the callbacks run. Otherwise a producer
  // call from a callback would return it, instead of this call.
  Status unreported = std::exchange(send_error_, {});
  for (const PendingBatch& batch : batches) {
    if (!batch.outcome || batch.outcome->ok()) continue;
    Status& first = session_.is_transactional() ? transaction_.failure : unreported;
    if (first.ok()) first = batch.outcome->status();
    if (!session_.is_transactional()) accumulator_.drop_identity(batch.partition);
  }
  const bool was_reporting = std::exchange(is_reporting_, true);
  const std::exception_ptr thrown = run_callbacks(batches);
  is_reporting_ = was_reporting;
  if (!unreported.ok()) send_error_ = std::move(unreported);
  if (interrupted || thrown) std::rethrow_exception(interrupted ? interrupted : thrown);
}

Status OutgoingRecords::sync() {
  if (writes_.is_synced()) return {};
  return session_.with_retries([this] { return writes_.sync(); });
}

std::vector<PendingBatch> OutgoingRecords::discard_batches(const Error& why) {
  std::vector<PendingBatch> batches = sender_.take_submitted();
  std::ranges::move(close_all(), std::back_inserter(batches));
  for (PendingBatch& batch : batches) {
    if (!batch.outcome) batch.outcome = Error(why).at(to_string(batch.partition));
  }
  count_unsent();
  return batches;
}

void OutgoingRecords::abandon() {
  while (!empty()) {
    // This also keeps a callback from committing the transaction without the discarded records.
    transaction_.failure =
        make_error(ErrorCode::kNotOpen, "the producer was destroyed before it sent the record");
    std::vector<PendingBatch> batches;
    // A transaction can no longer commit, so its batches need not be sent.
    if (!session_.is_transactional() && !Shard::in_callback()) {
      batches = close_all();
      static_cast<void>(sender_.deliver(batches));
    }
    std::ranges::move(discard_batches(transaction_.failure.error()), std::back_inserter(batches));
    unsent_.on_destroyed(batches);
    static_cast<void>(run_callbacks(batches));
  }
}

void OutgoingRecords::clear() {
  accumulator_.clear();
  count_unsent();
}

}  // namespace oncelog
