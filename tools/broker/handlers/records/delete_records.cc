// DeleteRecords: advances log start offsets. In a cluster it then waits until every live replica
// has done the same, so that an election cannot bring the records back.
#include <memory>
#include <utility>
#include <vector>

#include "tools/broker/handlers/records/handlers.h"
#include "tools/broker/handlers/records/services.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/replication/leader_role.h"
#include "tools/broker/replication/leadership.h"
#include "tools/broker/replication/replica.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

class DeleteRecordsCall : public std::enable_shared_from_this<DeleteRecordsCall> {
 public:
  DeleteRecordsCall(RecordServices& broker, std::int32_t timeout_ms,
                    Reply<DeleteRecordsResponse> reply)
      : broker_(broker), timeout_ms_(timeout_ms), reply_(std::move(reply)) {}

  void run(const DeleteRecordsRequest& request);

 private:
  struct Slot {
    std::shared_ptr<Partition> partition;
    DeleteRecordsResponse::Partition* out = nullptr;  // in `response_`
    Offset offset = kNoOffset;
    Offset previous_start = kNoOffset;
    Replica::Ticket ticket = 0;  // while it waits for the followers
  };

  void on_deleted(Slot& slot, const Result<Offset>& start);
  void on_replicated(Slot& slot, KafkaError error);
  void end_one();

  RecordServices& broker_;
  const std::int32_t timeout_ms_;
  const Reply<DeleteRecordsResponse> reply_;
  DeleteRecordsResponse response_;
  std::vector<Slot> slots_;
  std::size_t pending_ = 1;  // one more until all have been started
  std::vector<Loop::Timer> timers_;
};

void DeleteRecordsCall::run(const DeleteRecordsRequest& request) {
  response_.topics = answer_each(request.topics, [](const std::string&, const auto& asked) {
    return DeleteRecordsResponse::Partition{asked.partition};
  });
  for (std::size_t i = 0; i < request.topics.size(); ++i) {
    for (std::size_t j = 0; j < request.topics[i].partitions.size(); ++j) {
      DeleteRecordsResponse::Partition& out = response_.topics[i].partitions[j];
      auto partition = broker_.topics().find(request.topics[i].topic, out.partition);
      out.error = check_leader(partition.get());
      if (out.error != KafkaError::kNone) continue;
      // The library would do it; a broker keeps compacted logs whole.
      if (!partition->log->options().cleanup_delete) {
        out.error = KafkaError::kPolicyViolation;
        continue;
      }
      slots_.push_back({std::move(partition), &out, request.topics[i].partitions[j].offset});
    }
  }
  for (Slot& slot : slots_) {
    ++pending_;
    Log& log = *slot.partition->log;
    slot.previous_start = log.offsets().log_start;
    log.delete_records(
        slot.offset, on_loop<Result<Offset>>(broker_.loop(), [self = shared_from_this(),
                                                              &slot](const Result<Offset>& start) {
          self->on_deleted(slot, start);
        }));
  }
  end_one();
}

void DeleteRecordsCall::on_deleted(Slot& slot, const Result<Offset>& start) {
  const Partition& partition = *slot.partition;
  if (!start.ok()) return on_replicated(slot, log_error(partition, start.error()));
  if (*start > slot.previous_start) {
    log_event(Level::kInfo, "records_deleted", to_string(partition.name),
              text("DeleteRecords moved the log start offset from {} to {}", slot.previous_start,
                   *start));
  }
  partition.arrivals->notify();
  if (!partition.replica) {
    slot.out->log_start = *start;
    return end_one();
  }
  Replica& replica = *partition.replica;
  const auto lock = replica.lock();
  if (!replica.is_leader()) return on_replicated(slot, KafkaError::kNotLeaderOrFollower);

  const Offset wanted = slot.offset >= 0 ? slot.offset : *start;
  if (replica.leader()->low_watermark() >= wanted) return on_replicated(slot, KafkaError::kNone);
  const std::shared_ptr<DeleteRecordsCall> self = shared_from_this();
  slot.ticket = replica.await_low_watermark(
      wanted, broker_.loop(), guard(weak_from_this(), [this, &slot](KafkaError error) {
        if (slot.ticket != 0) on_replicated(slot, error);
      }));
  // The timers own this call while it waits.
  timers_.push_back(broker_.loop().after(timeout_ms_, [self, &slot] {
    if (slot.ticket == 0) return;
    slot.partition->replica->cancel(slot.ticket);
    self->on_replicated(slot, KafkaError::kRequestTimedOut);
  }));
}

void DeleteRecordsCall::on_replicated(Slot& slot, KafkaError error) {
  slot.ticket = 0;
  slot.out->error = error;
  const Replica* const replica = slot.partition->replica.get();
  if (error == KafkaError::kNone && replica != nullptr) {
    const auto lock = replica->lock();
    if (replica->is_leader()) slot.out->log_start = replica->leader()->low_watermark();
  }
  end_one();
}

void DeleteRecordsCall::end_one() {
  if (--pending_ > 0) return;
  const std::shared_ptr<DeleteRecordsCall> self = shared_from_this();
  for (const Loop::Timer timer : timers_)
    broker_.loop().cancel(timer);
  reply_(std::move(response_));
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void delete_records(RecordServices& broker, const RequestContext&, DeleteRecordsRequest request,
                    Reply<DeleteRecordsResponse> reply) {
  std::make_shared<DeleteRecordsCall>(broker, request.timeout_ms, std::move(reply))->run(request);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
