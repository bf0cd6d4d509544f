// Produces records with bounded memory, and commits them together with their progress.
#include "tools/migrate/target_writer.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "tools/common/text.h"
#include "tools/migrate/source_log.h"
#include "tools/migrate/target_groups.h"

namespace oncelog::tools::migrate {
namespace {

constexpr std::int64_t kInFlightBytesMax = 16 << 20;
// The progress of one transaction must fit one batch of __consumer_offsets.
constexpr std::size_t kTransactionPartitionsMax = 500;
constexpr std::chrono::seconds kTransactionAgeMax{10};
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

}  // namespace

Result<std::unique_ptr<TargetWriter>> TargetWriter::open(const Connection& connection,
                                                         const WriterOptions& options) {
  // A stalled delivery fails, and is retried, before the coordinator would fence the producer.
  const int transaction_timeout_ms = std::clamp(3 * connection.timeout_ms, 60'000, 900'000);
  const Properties defaults{{"transactional.id", options.id},
                            {"transaction.timeout.ms", std::to_string(transaction_timeout_ms)},
                            {"message.timeout.ms", std::to_string(connection.timeout_ms)},
                            {"message.max.bytes", "1000000000"},
                            {"batch.size", std::to_string(options.batch_bytes)},
                            {"linger.ms", "20"}};
  ONCELOG_TRY_ASSIGN(Client client,
                     Client::open(RD_KAFKA_PRODUCER, connection, defaults, on_delivery));
  ONCELOG_TRY(client.layout());
  ONCELOG_TRY(client.check("initialize transactions",
                           rd().rd_kafka_init_transactions(client.get(), client.timeout_ms())));
  return std::make_unique<TargetWriter>(std::move(client), options);
}

TargetWriter::TargetWriter(Client client, WriterOptions options)
    : options_(std::move(options)), client_(std::move(client)) {}

TargetWriter::~TargetWriter() {
  if (!in_transaction_) return;
  // If this fails, the next run or the transaction timeout ends the transaction.
  static_cast<void>(
      client_.check("abort", rd().rd_kafka_abort_transaction(client_.get(), kAbortTimeoutMs)));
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
  } else {
    return;
  }
  deliveries.failed_partition = to_string(lane.name);
}

Status TargetWriter::check_deliveries() const {
  if (deliveries_.error == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  return client_.check(text("write to {}", deliveries_.failed_partition), deliveries_.error,
                       deliveries_.detail);
}

Status TargetWriter::begin() {
  if (in_transaction_) return {};
  ONCELOG_TRY(client_.check("begin a transaction", rd().rd_kafka_begin_transaction(client_.get())));
  in_transaction_ = true;
  transaction_bytes_ = 0;
  commit_due_ = std::chrono::steady_clock::now() + kTransactionAgeMax;
  return {};
}

Status TargetWriter::select(const TopicPartition& name, PartitionProgress& progress) {
  if (lanes_.size() >= kTransactionPartitionsMax || std::chrono::steady_clock::now() >= commit_due_)
    ONCELOG_TRY(commit());
  lanes_.push_back({name, &progress, nullptr, &deliveries_});
  return begin();
}

Result<rd_kafka_topic_t*> TargetWriter::topic_handle(const std::string& name,
                                                     const std::string& codec) {
  if (const auto found = topics_.find(name); found != topics_.end()) return found->second.get();
  rd_kafka_topic_conf_t* const config = rd().rd_kafka_default_topic_conf_dup(client_.get());
  // If this librdkafka lacks the codec, the records are sent uncompressed.
  rd().rd_kafka_topic_conf_set(config, "compression.codec", codec.c_str(), nullptr, 0);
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
    rd().rd_kafka_poll(client_.get(), kDeliveryPollMs);
    if (is_full) continue;
    if (fields[7].u.headers != nullptr) rd().rd_kafka_headers_destroy(fields[7].u.headers);
    ONCELOG_TRY(check_deliveries());
    return failed;
  }
  return {};
}

Status TargetWriter::send(const RecordView& record, const std::string& codec) {
  ONCELOG_TRY(begin());
  Lane& lane = lanes_.back();
  if (lane.topic == nullptr) {
    ONCELOG_TRY_ASSIGN(lane.topic, topic_handle(lane.name.topic, codec));
  }
  ONCELOG_TRY(produce(record));
  ++lane.progress->records;
  lane.progress->source_end = record.offset + 1;
  const std::int64_t bytes = record_bytes(record);
  transaction_bytes_ += bytes;
  deliveries_.memory_bytes += deliveries_.costs.emplace_back(
      bytes + kRecordOverheadBytes + kHeaderOverheadBytes * std::ssize(record.headers));
  bool is_due = transaction_bytes_ >= options_.transaction_bytes;
  while (deliveries_.memory_bytes > kInFlightBytesMax) {
    rd().rd_kafka_poll(client_.get(), kDeliveryPollMs);
    ONCELOG_TRY(check_deliveries());
    is_due = is_due || std::chrono::steady_clock::now() >= commit_due_;
  }
  return is_due ? commit() : Status{};
}

Status TargetWriter::commit() {
  if (!in_transaction_) return {};
  const rd_kafka_resp_err_t flushed = rd().rd_kafka_flush(client_.get(), client_.timeout_ms());
  ONCELOG_TRY(check_deliveries());
  ONCELOG_TRY(client_.check("deliver records", flushed));
  GroupOffsets offsets;
  for (const Lane& lane : lanes_)
    offsets[lane.name] = encode_progress(*lane.progress);
  const Owned<rd_kafka_consumer_group_metadata_t> group(
      rd().rd_kafka_consumer_group_metadata_new(options_.id.c_str()),
      rd().rd_kafka_consumer_group_metadata_destroy);
  ONCELOG_TRY(client_.check(
      "store the progress",
      rd().rd_kafka_send_offsets_to_transaction(client_.get(), partition_list_of(offsets).get(),
                                                group.get(), client_.timeout_ms())));
  ONCELOG_TRY(client_.check("commit a transaction",
                            rd().rd_kafka_commit_transaction(client_.get(), client_.timeout_ms())));
  in_transaction_ = false;
  lanes_.erase(lanes_.begin(), lanes_.end() - 1);
  return {};
}

}  // namespace oncelog::tools::migrate
