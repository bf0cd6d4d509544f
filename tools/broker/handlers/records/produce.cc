// Produce: appends each batch to its log, and responds once all have the requested durability.
//
// The connection's next request starts as soon as every batch is queued, so that pipelined requests
// share a commit; see `must_run_alone` for the exception. A transactional batch is first verified
// by the coordinator.
//
// A single node leaves the verification and the appends to `TransactionCoordinator::produce_all`. A
// cluster member takes those steps itself, and checks its leadership and the ISR between them. With
// acks=all, it then waits until each high watermark has passed its batch.
//
// THREADS  the connection's loop. Codecs run on workers.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/message_set.h"
#include "oncelog/record_batch.h"
#include "oncelog/transaction_coordinator.h"

#include "tools/broker/handlers/records/batch_growth.h"
#include "tools/broker/handlers/records/handlers.h"
#include "tools/broker/handlers/records/record_errors.h"
#include "tools/broker/handlers/records/services.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/broker/replication/leadership.h"
#include "tools/broker/replication/replica.h"
#include "tools/broker/requests/refused_batches.h"
#include "tools/common/text.h"
#include "txn/internal/produce_error.h"

namespace oncelog::tools::broker {
namespace {

// The first Produce version with each feature.
constexpr std::int16_t kProduceBatchesFrom = 3;
constexpr std::int16_t kProduceZstdFrom = 7;
constexpr std::int16_t kProduceRecordErrorsFrom = 8;

/// Per response. A small compressed batch can hold millions of invalid records.
constexpr std::size_t kRecordErrorsMax = 10'000;

/// About the memory that a request, and each of its batches, takes apart from its bytes.
constexpr std::size_t kBookkeepingBytes = 1024;

KafkaError produce_error(const Partition& partition, Error error, std::int16_t version) {
  error.code = produce_error_of(error.code, version);
  return log_error(partition, error);
}

/// The message for an error that depends only on the partition's state.
const char* explain_refusal(KafkaError error) {
  if (error == KafkaError::kKafkaStorageError) return "the partition is offline";
  if (error == KafkaError::kRequestTimedOut)
    return "the batch was not replicated within the request's timeout";
  if (error == KafkaError::kNotEnoughReplicas || error == KafkaError::kNotEnoughReplicasAfterAppend)
    return "the ISR is smaller than min.insync.replicas";
  return "this broker is not the leader of the partition";
}

class ProduceCall : public std::enable_shared_from_this<ProduceCall> {
 public:
  ProduceCall(RecordServices& broker, RequestContext context, ProduceRequest request,
              Reply<std::optional<ProduceResponse>> reply)
      : broker_(broker),
        context_(std::move(context)),
        loop_(*context_.loop),
        request_(std::move(request)),
        reply_(std::move(reply)) {}

  void run();

 private:
  using Outcome = ProduceResponse::Partition;
  /// A batch that passed the checks that need no log.
  struct Slot {
    std::shared_ptr<Partition> partition;
    std::span<std::byte> bytes;
    Outcome* outcome = nullptr;  // in `response_`
    std::optional<BatchHeader> header = {};
    VerificationToken guard = 0;
    std::optional<Error> error = {};
    std::optional<LeaderEpoch> leader_epoch = {};  // when it was admitted, in a cluster
    Offset end = kNoOffset;                        // once it is appended
    Replica::Ticket ticket = 0;                    // while it waits for the followers
    std::optional<Buffer> converted = {};          // of legacy messages
    bool is_appending = false;
    DiskBacklog::Disk* disk = nullptr;  // once it counts in that backlog

    std::span<const std::byte> batch() const { return converted ? converted->bytes() : bytes; }
  };

  void admit(const std::string& topic, std::span<std::byte> bytes, Outcome& outcome);
  KafkaError check_partition(const Partition& partition) const;
  bool postpone_if_stalled(const Slot& slot);
  void verify_all();
  void convert_all();
  void charge();
  void run_codec(Loop::Task work, void (ProduceCall::*next)());
  void await_growth();
  void submit();
  bool has_transactional_batch() const {
    return std::ranges::any_of(
        slots_, [](const Slot& slot) { return slot.header && slot.header->is_transactional(); });
  }
  TransactionCoordinator* local_coordinator() const;
  void produce_all(TransactionCoordinator& coordinator);
  void append_all();
  std::optional<Durability> durability() const {
    return request_.acks == -1 ? std::optional(Durability::kDurable) : std::nullopt;
  }
  Buffer take_batch(Slot& slot) const;
  AppendCallback expect_result(Slot& slot);
  void on_queued();
  bool must_run_alone() const;

  void reject(const std::string& topic, Outcome& outcome, KafkaError error,
              const std::string& reason);
  void postpone(const std::string& topic, const Slot& slot, KafkaError error,
                const std::string& reason);
  bool report_failure(const Slot& slot, const Error& error);
  void list_record_errors(const std::vector<Slot*>& slots);
  void on_appended();
  void await_followers();
  void on_replicated(Slot& slot, KafkaError error);
  void add_leader_hints();
  void respond();

  RecordServices& broker_;
  RequestContext context_;
  Loop& loop_;
  const ProduceRequest request_;
  const Reply<std::optional<ProduceResponse>> reply_;
  ProduceResponse response_;
  std::vector<Slot> slots_;
  std::vector<std::pair<std::shared_ptr<Partition>, Outcome*>> misdirected_;
  std::size_t appending_ = 0;
  std::map<DiskBacklog::Disk*, std::size_t> appending_on_;
  std::int64_t request_bytes_ = 0;  // its memory
  std::size_t growth_bytes_ = 0;
  std::size_t unreplicated_ = 0;
  Loop::Timer deadline_ = 0;  // its task owns this while slots wait for the followers
};

void ProduceCall::run() {
  response_.topics =
      answer_each(request_.topics, [](const std::string&, const ProduceRequest::Partition& asked) {
        return Outcome{asked.partition};
      });
  for (std::size_t i = 0; i < request_.topics.size(); ++i) {
    const ByTopic<ProduceRequest::Partition>& topic = request_.topics[i];

    if (i == 0) slots_.reserve(topic.partitions.size());
    for (std::size_t j = 0; j < topic.partitions.size(); ++j)
      admit(topic.topic, topic.partitions[j].records.bytes, response_.topics[i].partitions[j]);
  }
  if (slots_.empty()) return respond();
  context_.version < kProduceBatchesFrom ? convert_all() : charge();
}

/// Charges the memory that the request takes beyond its own bytes.
void ProduceCall::charge() {
  if (context_.charge == nullptr) return submit();
  std::size_t added = kBookkeepingBytes * (slots_.size() + 1);
  std::vector<const Slot*> growing;
  for (const Slot& slot : slots_) {
    if (slot.converted) added += slot.converted->size();
    if (may_grow(slot.batch(), *slot.partition->log)) growing.push_back(&slot);
  }
  context_.charge->add(added);
  request_bytes_ += static_cast<std::int64_t>(added);
  if (growing.empty()) return submit();
  const auto measure = [this, slots = std::move(growing)] {
    for (const Slot* const slot : slots)
      growth_bytes_ += rebuilt_bytes(slot->batch(), *slot->partition->log);
  };
  run_codec(measure, &ProduceCall::await_growth);
}

/// Uses the main loop's pool. With one for each network thread, each would keep its codecs' memory.
void ProduceCall::run_codec(Loop::Task work, void (ProduceCall::*next)()) {
  auto start = [this, next, task = std::move(work), self = shared_from_this()]() mutable {
    broker_.loop().block_on(
        kCodecPool, std::move(task), [this, next, call = std::move(self)]() mutable {
          loop_.post([next, finished = std::move(call)] { std::invoke(next, finished); });
        });
  };
  run_on(broker_.loop(), loop_, std::move(start));
}

/// A log validates faster than a disk writes, and a few KiB can become a MiB.
void ProduceCall::await_growth() {
  if (growth_bytes_ == 0) return submit();
  request_bytes_ += static_cast<std::int64_t>(growth_bytes_);
  context_.charge->grow(
      growth_bytes_, request_.acks != 0, loop_, [this, self = shared_from_this()] {
        if (!context_.charge->has_grown()) {
          for (const Slot& slot : std::exchange(slots_, {}))
            postpone(slot.partition->name.topic, slot, KafkaError::kRequestTimedOut,
                     "the connection closed while the batch waited for memory");
        }
        std::erase_if(slots_, [this](const Slot& slot) { return postpone_if_stalled(slot); });
        slots_.empty() ? await_followers() : submit();
      });
}

void ProduceCall::submit() {
  if (TransactionCoordinator* const coordinator = local_coordinator())
    return produce_all(*coordinator);
  request_.transactional_id ? verify_all() : append_all();
}

/// Null in a cluster, and while the coordinator's disk is offline. Also for a transactional batch
/// without a transactional id, which the coordinator refuses, but its open transaction accepts.
TransactionCoordinator* ProduceCall::local_coordinator() const {
  const bool lacks_id = !request_.transactional_id && has_transactional_batch();
  return broker_.is_member() || lacks_id ? nullptr : broker_.coordination().transactions();
}

void ProduceCall::admit(const std::string& topic, std::span<std::byte> bytes, Outcome& outcome) {
  request_bytes_ += std::ssize(bytes);
  const auto refuse = [&](KafkaError error, const std::string& reason) {
    reject(topic, outcome, error, reason);
  };
  Slot slot{broker_.topics().find(topic, outcome.partition), bytes, &outcome};
  if (const Result<RecordBatchView> batch = RecordBatchView::parse(bytes); batch.ok())
    slot.header = batch->header();
  if (!slot.partition)
    return postpone(topic, slot, KafkaError::kUnknownTopicOrPartition,
                    "the partition does not exist");
  if (request_.acks < -1 || request_.acks > 1)
    return refuse(KafkaError::kInvalidRequiredAcks,
                  text("acks is {}, must be -1, 0 or 1", request_.acks));
  if (is_internal(topic))
    return refuse(KafkaError::kInvalidTopic, "clients cannot write to an internal topic");
  if (const KafkaError error = check_partition(*slot.partition); error != KafkaError::kNone)
    return postpone(topic, slot, error, explain_refusal(error));
  slot.leader_epoch = append_epoch(*slot.partition);
  if (postpone_if_stalled(slot)) return;
  if (slot.header && slot.header->codec_bits() == static_cast<int>(Codec::kZstd) &&
      context_.version < kProduceZstdFrom) {
    return refuse(KafkaError::kUnsupportedCompressionType,
                  text("zstd needs Produce version 7, not {}", context_.version));
  }
  if (slot.header)
    context_.refused_batches->pass_on(*slot.partition->log, *slot.header, loop_.now_ms());
  slots_.push_back(std::move(slot));
}

KafkaError ProduceCall::check_partition(const Partition& partition) const {
  const KafkaError error = check_leader(&partition);
  if (error != KafkaError::kNone || request_.acks != -1 || !partition.replica) return error;
  return partition.replica->has_min_isr() ? KafkaError::kNone : KafkaError::kNotEnoughReplicas;
}

bool ProduceCall::postpone_if_stalled(const Slot& slot) {
  if (broker_.backlog().of(slot.partition->log->directory()).stalled_bytes(loop_.now_ms()) == 0)
    return false;
  postpone(slot.partition->name.topic, slot, KafkaError::kKafkaStorageError,
           "the partition's disk completes no writes");
  return true;
}

void ProduceCall::verify_all() {
  std::vector<TransactionalWrite> writes;
  std::vector<Slot*> verified;
  for (Slot& slot : slots_) {
    if (!slot.header || !slot.header->is_transactional()) continue;
    writes.push_back({slot.partition->name,
                      slot.partition->log,
                      {slot.header->producer_id, slot.header->producer_epoch},
                      slot.header->base_sequence});
    verified.push_back(&slot);
  }
  auto done = [self = shared_from_this(),
               slots = std::move(verified)](const Coordination::Guards& guards) {
    for (std::size_t i = 0; i < slots.size(); ++i) {
      if (guards[i].ok()) {
        slots[i]->guard = *guards[i];
      } else {
        slots[i]->error = guards[i].error();
      }
    }
    self->append_all();
  };
  broker_.coordination().begin_writes(
      loop_, request_.transactional_id.value_or(""),
      transaction_version_of(TransactionRequest::kProduce, context_.version), std::move(writes),
      std::move(done));
}

/// Legacy messages are copied into a batch, and may be compressed.
void ProduceCall::convert_all() {
  const auto convert = [this] {
    constexpr std::size_t kMagicAt = 16;  // in messages and in batches
    for (Slot& slot : slots_) {
      if (slot.bytes.size() <= kMagicAt || slot.bytes[kMagicAt] >= std::byte{2}) continue;
      if (Result<Buffer> batch = convert_message_set(slot.bytes); batch.ok()) {
        slot.converted = std::move(batch).value();
      } else {
        slot.error = batch.error();
      }
    }
  };
  run_codec(convert, &ProduceCall::charge);
}

/// The log writes a batch straight from the request's memory.
Buffer ProduceCall::take_batch(Slot& slot) const {
  return slot.converted ? *std::move(slot.converted)
                        : Buffer(slot.bytes, [memory = context_.memory] {});
}

AppendCallback ProduceCall::expect_result(Slot& slot) {
  auto appended = [this, self = shared_from_this(), &slot](const Result<AppendResult>& result) {
    if (result.ok()) {
      slot.end = result->last_offset + 1;
      slot.outcome->base_offset = result->first_offset;
      slot.outcome->log_append_time = result->log_append_time;
      slot.outcome->log_start = result->log_start;
    } else {
      slot.error = result.error();
    }
    slot.is_appending = false;
    if (slot.disk != nullptr)
      slot.disk->remove(--appending_on_[slot.disk] == 0 ? request_bytes_ : 0, loop_.now_ms());
    if (--appending_ == 0) on_appended();
  };
  slot.is_appending = true;
  ++appending_;
  return on_loop<Result<AppendResult>>(loop_, std::move(appended));
}

void ProduceCall::produce_all(TransactionCoordinator& coordinator) {
  std::vector<PartitionBatch> batches;
  batches.reserve(slots_.size());
  for (Slot& slot : slots_) {
    if (!slot.error)
      batches.push_back({slot.partition->log, take_batch(slot), expect_result(slot)});
  }
  if (batches.empty()) return on_appended();
  const bool is_verified = has_transactional_batch();
  const ProduceOptions options{
      .api_version = context_.version,
      .transactional_id = is_verified ? request_.transactional_id : std::nullopt,
      .durability = durability(),
      .validate_in_background = true};
  std::function<void(Status)> queued;
  if (is_verified)
    queued =
        on_loop<Status>(loop_, [self = shared_from_this()](const Status&) { self->on_queued(); });
  coordinator.produce_all(std::move(batches), options, nullptr, std::move(queued));
  if (!is_verified) on_queued();
}

void ProduceCall::append_all() {
  for (Slot& slot : slots_) {
    if (slot.error) continue;
    // The leadership or the ISR can change while the coordinator verifies the batch.
    if (const KafkaError error = check_partition(*slot.partition); error != KafkaError::kNone) {
      postpone(slot.partition->name.topic, slot, error, explain_refusal(error));
    } else {
      const AppendOptions options{.durability = durability(),
                                  .leader_epoch = slot.leader_epoch,
                                  .guard = slot.guard,
                                  .validate_in_background = true};
      slot.partition->log->append(take_batch(slot), options, expect_result(slot));
    }
  }
  appending_ == 0 ? on_appended() : on_queued();
}

/// Until now the batches waited for the coordinator, which says nothing about their own disks.
void ProduceCall::on_queued() {
  if (appending_ == 0) return;
  for (Slot& slot : slots_) {
    if (!slot.is_appending) continue;
    slot.disk = &broker_.backlog().of(slot.partition->log->directory());
    // Each disk holds the whole request until its last batch is done.
    if (++appending_on_[slot.disk] == 1) slot.disk->add(request_bytes_, loop_.now_ms());
  }
  if (!must_run_alone()) context_.caller->allow_next_request(context_.number);
}

/// As in Kafka, unless the next leader would recognize the retries of overlapping requests.
bool ProduceCall::must_run_alone() const {
  return std::ranges::any_of(slots_, [](const Slot& slot) {
    const Replica* const replica = slot.partition->replica.get();
    return replica != nullptr && slot.header && slot.header->has_producer() &&
           !replica->may_overlap_requests();
  });
}

void ProduceCall::reject(const std::string& topic, Outcome& outcome, KafkaError error,
                         const std::string& reason) {
  outcome.error = error;
  outcome.message = reason;
  if (error == KafkaError::kNotLeaderOrFollower) {  // routine after each election
    const std::shared_ptr<Partition> partition = broker_.topics().find(topic, outcome.partition);
    if (partition) misdirected_.emplace_back(partition, &outcome);
    return;
  }
  broker_.rejections().report(broker_.loop().now_ms(), context_, {topic, outcome.partition}, error,
                              reason);
}

/// Rejects a batch that the log has not seen, with an error that the client retries.
void ProduceCall::postpone(const std::string& topic, const Slot& slot, KafkaError error,
                           const std::string& reason) {
  Log* const log = slot.partition ? slot.partition->log.get() : nullptr;
  // A single node's metadata never lists a partition too early. If it lacks one, the topic was
  // deleted, and its records would have been deleted with it.
  const bool may_get_log = slot.partition || broker_.is_member();
  if (slot.header && may_get_log &&
      !context_.refused_batches->add({topic, slot.outcome->partition}, log, *slot.header,
                                     loop_.now_ms())) {
    context_.caller->disconnect("too many batches were refused for partitions without a log");
  }
  reject(topic, *slot.outcome, error, reason);
}

/// Returns whether the response lists the invalid records.
bool ProduceCall::report_failure(const Slot& slot, const Error& error) {
  Outcome& outcome = *slot.outcome;
  const Log& log = *slot.partition->log;
  reject(slot.partition->name.topic, outcome,
         produce_error(*slot.partition, error, context_.version), error.message);
  const bool blames_records =
      error.code == ErrorCode::kInvalidRecord || error.code == ErrorCode::kInvalidTimestamp;
  if (blames_records || error.code == ErrorCode::kOutOfOrderSequence ||
      error.code == ErrorCode::kInvalidProducerEpoch) {
    outcome.log_start = log.offsets().log_start;
  }
  return blames_records && context_.version >= kProduceRecordErrorsFrom;
}

void ProduceCall::list_record_errors(const std::vector<Slot*>& slots) {
  const auto find = [slots, now_ms = loop_.now_ms()] {
    std::size_t left = kRecordErrorsMax;
    for (const Slot* const slot : slots) {
      slot->outcome->record_errors =
          find_record_errors(slot->bytes, slot->partition->log->options(), now_ms, left);
      left -= slot->outcome->record_errors.size();
    }
  };
  run_codec(find, &ProduceCall::await_followers);
}

void ProduceCall::on_appended() {
  std::vector<Slot*> invalid;
  for (Slot& slot : slots_) {
    if (slot.error && report_failure(slot, *slot.error)) invalid.push_back(&slot);
  }
  invalid.empty() ? await_followers() : list_record_errors(invalid);
}

/// A duplicate waits too: its original may not have been replicated yet.
void ProduceCall::await_followers() {
  // The fetches that this request now waits for draw on the same budget of request memory.
  context_.memory = nullptr;
  context_.charge = nullptr;
  for (Slot& slot : slots_) {
    if (request_.acks != -1 || !slot.leader_epoch || slot.end == kNoOffset) continue;
    Replica& replica = *slot.partition->replica;
    const auto lock = replica.lock();
    const std::optional<KafkaError> outcome = replica.commit_outcome(slot.end, *slot.leader_epoch);
    if (!outcome) {
      ++unreplicated_;
      slot.ticket = replica.await_committed(
          slot.end, loop_,
          guard(weak_from_this(), [this, &slot](KafkaError error) { on_replicated(slot, error); }));
    } else if (*outcome != KafkaError::kNone) {
      reject(slot.partition->name.topic, *slot.outcome, *outcome, explain_refusal(*outcome));
    }
  }
  if (unreplicated_ == 0) return respond();
  deadline_ = loop_.after(request_.timeout_ms, [self = shared_from_this()] {
    for (Slot& slot : self->slots_) {
      if (slot.ticket != 0) slot.partition->replica->cancel(slot.ticket);
      self->on_replicated(slot, KafkaError::kRequestTimedOut);
    }
  });
}

void ProduceCall::on_replicated(Slot& slot, KafkaError error) {
  if (std::exchange(slot.ticket, 0) == 0) return;
  if (error != KafkaError::kNone)
    reject(slot.partition->name.topic, *slot.outcome, error, explain_refusal(error));
  if (--unreplicated_ > 0) return;
  const std::shared_ptr<ProduceCall> self = shared_from_this();  // the timer may be the last owner
  loop_.cancel(deadline_);
  respond();
}

/// Only the main loop has the cluster's metadata.
void ProduceCall::add_leader_hints() {
  broker_.loop().post([this, self = shared_from_this()]() mutable {
    for (const auto& [partition, outcome] : std::exchange(misdirected_, {})) {
      const LeaderHint hint =
          hint_leader(broker_, context_.listener, *partition, outcome->error, response_.leaders);
      outcome->leader = hint.leader;
      outcome->leader_epoch = hint.epoch;
    }
    loop_.post([call = std::move(self)] { call->respond(); });
  });
}

void ProduceCall::respond() {
  if (!misdirected_.empty()) return add_leader_hints();
  if (request_.acks != 0) return reply_(std::move(response_));
  // Without a response, closing the connection is the only way to make the client refresh metadata.
  for (const ByTopic<Outcome>& topic : response_.topics) {
    for (const Outcome& partition : topic.partitions) {
      if (partition.error == KafkaError::kNone) continue;
      broker_.request_metrics().count_error(kProduceKey, partition.error);
      context_.caller->disconnect(text("Produce with acks=0 failed for {}-{}: {}", topic.topic,
                                       partition.partition, error_name(partition.error)));
      return;
    }
  }
  reply_(std::nullopt);
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void produce(RecordServices& broker, const RequestContext& context, ProduceRequest request,
             Reply<std::optional<ProduceResponse>> reply) {
  std::make_shared<ProduceCall>(broker, context, std::move(request), std::move(reply))->run();
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
