// Produces records with bounded memory, and commits them together with their progress.
#include "tools/cli/migrate/target_writer.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "tools/cli/migrate/source_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

// After either of these, a transaction ends with its current partition.
constexpr std::int64_t kTransactionBytes = 256 << 20;
constexpr std::chrono::milliseconds kTransactionAge{10'000};
// The progress of one transaction must fit one batch of __consumer_offsets.
constexpr std::int64_t kTransactionPartitionsMax = 500;
constexpr std::int64_t kStoredProgressBytesMax = 1024;  // without the group id
constexpr std::int64_t kPipelinedBytesMin = 4 << 20;
constexpr int kAbortTimeoutMs = 5000;
constexpr int kDeliveryPollMs = 100;

/// librdkafka distinguishes null from empty by the pointer.
const void* pointer_to(const OptionalBytes& bytes) {
  if (!bytes) return nullptr;
  return bytes->empty() ? "" : static_cast<const void*>(bytes->data());
}

void set_bytes(rd_kafka_vu_t& field, rd_kafka_vtype_t type, const OptionalBytes& bytes) {
  field.vtype = type;
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): librdkafka only copies the bytes.
  field.u.mem.ptr = const_cast<void*>(pointer_to(bytes));
  field.u.mem.size = bytes ? bytes->size() : 0;
}

rd_kafka_headers_t* headers_of(const RecordView& record) {
  if (record.headers.empty()) return nullptr;
  rd_kafka_headers_t* const headers = rd().rd_kafka_headers_new(record.headers.size());
  for (const RecordHeaderView& header : record.headers) {
    rd().rd_kafka_header_add(headers, header.key.empty() ? "" : header.key.data(),
                             std::ssize(header.key), pointer_to(header.value),
                             header.value ? std::ssize(*header.value) : 0);
  }
  return headers;
}

/// The time within which a record should be delivered.
std::int64_t delivery_ms(const TargetProducer& producer) {
  const std::int64_t timeout_ms = producer.client.timeout_ms();
  if (producer.transaction_timeout_ms == 0) return timeout_ms;
  return std::min(timeout_ms, producer.transaction_timeout_ms * 2 / 5);
}

}  // namespace

Result<std::unique_ptr<TargetWriter>> TargetWriter::open(const Connection& connection,
                                                         const WriterOptions& options,
                                                         TargetGroups& groups) {
  ONCELOG_TRY_ASSIGN(TargetProducer producer,
                     open_producer(connection, options.producer, on_delivery));
  return std::make_unique<TargetWriter>(std::move(producer), options, groups);
}

TargetWriter::TargetWriter(TargetProducer producer, WriterOptions options, TargetGroups& groups)
    : options_(std::move(options)),
      groups_(groups),
      transaction_timeout_(producer.transaction_timeout_ms),
      window_(delivery_ms(producer), options_.window_bytes_max),
      client_(std::move(producer.client)) {}

TargetWriter::~TargetWriter() {
  if (!in_transaction_) return;
  if (is_transactional() && !is_committing_) {
    // If this fails, the next run or the transaction timeout ends the transaction.
    static_cast<void>(
        client_.check("abort", rd().rd_kafka_abort_transaction(client_.get(), kAbortTimeoutMs)));
  }
  rd().rd_kafka_purge(client_.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  rd().rd_kafka_poll(client_.get(), 0);
}

void TargetWriter::on_delivery(rd_kafka_t* /*handle*/, const rd_kafka_message_t* message,
                               void* /*opaque*/) {
  const Lane& lane = *static_cast<const Lane*>(message->_private);
  Deliveries& deliveries = *lane.deliveries;
  // Partitions may complete out of order, which affects only the accuracy of this estimate.
  deliveries.memory_bytes -= deliveries.costs.front();
  deliveries.costs.pop_front();
  const bool follows_previous = message->offset == lane.progress->target_end;
  lane.progress->target_end = std::max(lane.progress->target_end, message->offset + 1);
  // Records are purged as a consequence of another failure, which is the one to report.
  if (deliveries.error != RD_KAFKA_RESP_ERR_NO_ERROR &&
      (deliveries.error != RD_KAFKA_RESP_ERR__PURGE_QUEUE ||
       message->err == RD_KAFKA_RESP_ERR_NO_ERROR))
    return;
  rd_kafka_timestamp_type_t type = RD_KAFKA_TIMESTAMP_NOT_AVAILABLE;
  rd().rd_kafka_message_timestamp(message, &type);
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    deliveries.error = message->err;
  } else if (message->offset < 0 || type == RD_KAFKA_TIMESTAMP_LOG_APPEND_TIME) {
    deliveries.error = RD_KAFKA_RESP_ERR__INCONSISTENT;
    deliveries.detail =
        message->offset < 0 ? "the broker returned no offset" : "the broker replaced the timestamp";
  } else if (!lane.progress->transactional && !follows_previous) {
    deliveries.error = RD_KAFKA_RESP_ERR__INCONSISTENT;
    deliveries.detail = "another producer has written to the partition";
  } else {
    return;
  }
  deliveries.failed_partition = to_string(lane.name);
}

Status TargetWriter::check_deliveries() const {
  if (deliveries_.error == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  return client_.check_abortable(text("write to {}", deliveries_.failed_partition),
                                 deliveries_.error, deliveries_.detail);
}

Status TargetWriter::await_deliveries(std::int64_t bytes) {
  using std::chrono::milliseconds;
  const milliseconds timeout(client_.timeout_ms());
  SteadyClock::time_point deadline = SteadyClock::now() + timeout;
  while (deliveries_.memory_bytes > bytes) {
    const std::int64_t before = deliveries_.memory_bytes;
    if (bytes == 0) {
      rd().rd_kafka_flush(client_.get(), kDeliveryPollMs);  // does not wait for linger.ms
    } else {
      rd().rd_kafka_poll(client_.get(), kDeliveryPollMs);
    }
    ONCELOG_TRY(check_deliveries());
    const SteadyClock::time_point now = SteadyClock::now();
    const std::int64_t delivered = before - deliveries_.memory_bytes;
    window_.add_delivered(delivered,
                          std::chrono::duration_cast<milliseconds>(now.time_since_epoch()).count());
    if (delivered > 0 || client_.throttle_ms() > 0) deadline = now + timeout;
    if (now > deadline) return client_.check("deliver records", RD_KAFKA_RESP_ERR__TIMED_OUT);
  }
  return check_deliveries();
}

Status TargetWriter::begin() {
  if (in_transaction_) return {};
  if (is_transactional()) {
    ONCELOG_TRY(
        client_.check("begin a transaction", rd().rd_kafka_begin_transaction(client_.get())));
  }
  in_transaction_ = true;
  transaction_bytes_ = 0;
  began_ = SteadyClock::now();
  return {};
}

bool TargetWriter::is_large_or_old() const {
  const auto age_max =
      is_transactional() ? std::min(kTransactionAge, transaction_timeout_ / 8) : kTransactionAge;
  return transaction_bytes_ >= options_.transaction_bytes.value_or(kTransactionBytes) ||
         SteadyClock::now() - began_ >= age_max;
}

Status TargetWriter::select(const TopicPartition& name, PartitionProgress& progress,
                            bool has_markers) {
  const std::int64_t partitions_max = std::min(
      kTransactionPartitionsMax,
      options_.offsets_batch_bytes / (kStoredProgressBytesMax + std::ssize(options_.group)));
  if (std::ssize(lanes_) >= partitions_max || is_large_or_old()) ONCELOG_TRY(commit());
  if (!in_transaction_) lanes_.clear();
  lanes_.push_back({name, &progress, nullptr, &deliveries_, has_markers || !is_transactional()});
  return begin();
}

Result<rd_kafka_topic_t*> TargetWriter::topic_handle(const std::string& name,
                                                     Compression compression) {
  if (const auto found = topics_.find(name); found != topics_.end()) return found->second.get();
  rd_kafka_topic_conf_t* const config = rd().rd_kafka_default_topic_conf_dup(client_.get());
  const std::string codec(to_string(compression.codec));
  const std::string level = std::to_string(compression.level == 0 ? -1 : compression.level);
  rd().rd_kafka_topic_conf_set(config, "compression.codec", codec.c_str(), nullptr, 0);
  rd().rd_kafka_topic_conf_set(config, "compression.level", level.c_str(), nullptr, 0);
  ONCELOG_TRY_ASSIGN(auto topic, client_.topic(name, config));
  return topics_.emplace(name, std::move(topic)).first->second.get();
}

Status TargetWriter::produce(const RecordView& record) {
  Lane& lane = lanes_.back();
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): each used member is set below.
  std::array<rd_kafka_vu_t, 8> fields;
  fields[0].vtype = RD_KAFKA_VTYPE_RKT;
  fields[0].u.rkt = lane.topic;
  fields[1].vtype = RD_KAFKA_VTYPE_PARTITION;
  fields[1].u.i32 = lane.name.partition;
  fields[2].vtype = RD_KAFKA_VTYPE_MSGFLAGS;
  fields[2].u.i = RD_KAFKA_MSG_F_COPY;
  fields[3].vtype = RD_KAFKA_VTYPE_TIMESTAMP;
  fields[3].u.i64 = sendable_timestamp(record.timestamp);
  fields[4].vtype = RD_KAFKA_VTYPE_OPAQUE;
  fields[4].u.ptr = &lane;
  set_bytes(fields[5], RD_KAFKA_VTYPE_KEY, record.key);
  set_bytes(fields[6], RD_KAFKA_VTYPE_VALUE, record.value);
  fields[7].vtype = RD_KAFKA_VTYPE_HEADERS;
  fields[7].u.headers = headers_of(record);
  while (rd_kafka_error_t* const error =
             rd().rd_kafka_produceva(client_.get(), fields.data(), fields.size())) {
    const bool is_full = rd().rd_kafka_error_code(error) == RD_KAFKA_RESP_ERR__QUEUE_FULL;
    Status failed = client_.check(text("write to {}", to_string(lane.name)), error);
    // The delivery reports free the queue, or name the cause of an aborted transaction.
    if (is_full && deliveries_.memory_bytes > 0) {
      failed = await_deliveries(0);
      if (failed.ok()) continue;
    }
    rd().rd_kafka_poll(client_.get(), kDeliveryPollMs);
    if (fields[7].u.headers != nullptr) rd().rd_kafka_headers_destroy(fields[7].u.headers);
    ONCELOG_TRY(check_deliveries());
    return failed;
  }
  return {};
}

Status TargetWriter::send(const RecordView& record, Compression compression) {
  ONCELOG_TRY(begin());
  Lane& lane = lanes_.back();
  if (lane.topic == nullptr) {
    ONCELOG_TRY_ASSIGN(lane.topic, topic_handle(lane.name.topic, compression));
  }
  ONCELOG_TRY(produce(record));
  ++lane.progress->records;
  lane.progress->source_end = record.offset + 1;
  const std::int64_t bytes = record_bytes(record);
  transaction_bytes_ += bytes;
  deliveries_.memory_bytes += deliveries_.costs.emplace_back(
      bytes + kRecordOverheadBytes + kHeaderOverheadBytes * std::ssize(record.headers));
  if (transaction_bytes_ >= options_.transaction_bytes.value_or(INT64_MAX)) return commit();
  const std::int64_t window = window_.bytes();
  if (deliveries_.memory_bytes <= window) return {};
  // A small window may not fill a batch, which would then wait for linger.ms.
  ONCELOG_TRY(await_deliveries(window < kPipelinedBytesMin ? 0 : window));
  const bool is_due = lane.commits_often ? is_large_or_old()
                                         : SteadyClock::now() - began_ >= transaction_timeout_ / 2;
  return is_due ? commit() : Status{};
}

Status TargetWriter::commit() {
  if (!in_transaction_) return {};
  ONCELOG_TRY(await_deliveries(0));
  GroupOffsets progress;
  for (const Lane& lane : lanes_)
    progress[lane.name] = encode_progress(*lane.progress);
  ONCELOG_TRY(is_transactional() ? commit_transaction(progress)
                                 : groups_.commit(options_.group, progress));
  in_transaction_ = false;
  lanes_.erase(lanes_.begin(), lanes_.end() - 1);
  return {};
}

Status TargetWriter::commit_transaction(const GroupOffsets& progress) {
  const Owned<rd_kafka_consumer_group_metadata_t> group(
      rd().rd_kafka_consumer_group_metadata_new(options_.group.c_str()),
      rd().rd_kafka_consumer_group_metadata_destroy);
  const PartitionList offsets = partition_list_of(progress);
  ONCELOG_TRY(client_.resume_until_done("store the progress", [&](rd_kafka_t* handle, int wait_ms) {
    return rd().rd_kafka_send_offsets_to_transaction(handle, offsets.get(), group.get(), wait_ms);
  }));
  return client_.resume_until_done("commit a transaction", [&](rd_kafka_t* handle, int wait_ms) {
    rd_kafka_error_t* const error = rd().rd_kafka_commit_transaction(handle, wait_ms);
    is_committing_ = error != nullptr && rd().rd_kafka_error_txn_requires_abort(error) == 0;
    return error;
  });
}

}  // namespace oncelog::tools::migrate
