// `Backend::append_atomically`: validates the call on the caller's thread, and passes it to the
// coordinator.
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "oncelog/backend.h"

#include "txn/coordinator/atomic_call.h"
#include "txn/coordinator/coordinator_core.h"
#include "txn/log/append/client_batch.h"
#include "txn/log/log_errors.h"
#include "txn/records/internal_records.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/store_core.h"

namespace oncelog {

/// Nested in the coordinator, which may look into a `Log`.
class TransactionCoordinator::AtomicInput {
 public:
  static Result<std::shared_ptr<AtomicCall>> validate(const TransactionCoordinator* coordinator,
                                                      const std::vector<AtomicAppend>& appends) {
    if (coordinator == nullptr || coordinator->core_->is_replicated())
      return invalid("an atomic append needs a Backend::coordinator without replication");
    if (appends.empty()) return invalid("an atomic append needs at least one log");
    StoreCore& store = *coordinator->store_;
    auto call = std::make_shared<AtomicCall>(store.shard(), appends.size());
    std::set<TopicPartition> names;
    for (const AtomicAppend& append : appends) {
      if (append.log == nullptr) return invalid("a log of the atomic append is null");
      const TopicPartition& name = append.log->name();
      if (!names.insert(name).second) return invalid("the log is listed twice").at(to_string(name));
      ONCELOG_TRY(with_log_name(name, add(*call, store, append)));
    }
    return call;
  }

 private:
  static Error invalid(const char* message) {
    return make_error(ErrorCode::kInvalidArgument, message);
  }

  static Status add(AtomicCall& call, StoreCore& store, const AtomicAppend& append) {
    if (append.log->store_.get() != &store) return invalid("the log belongs to another store");
    ONCELOG_TRY(check_not_internal(append.log->name().topic));
    ONCELOG_TRY_ASSIGN(
        Buffer batch,
        batch_of_records(append.records, store.clock(),
                         {.producer = {0, 0}, .base_sequence = 0, .transactional = true}));
    return call.add(append.log->core_, std::move(batch), append.expected_offset);
  }
};

AtomicAppendResults Backend::append_atomically(const std::vector<AtomicAppend>& appends) const {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<AtomicCall> call,
                     TransactionCoordinator::AtomicInput::validate(coordinator.get(), appends));
  return wait_for<std::vector<AtomicAppendResult>>(
      coordinator->store_->shard(), [&](AtomicCall::Reply done) {
        coordinator->core_->append_atomically(*call, std::move(done));
      });
}

void Backend::append_atomically(const std::vector<AtomicAppend>& appends,
                                std::function<void(AtomicAppendResults)> done) const {
  const Result<std::shared_ptr<AtomicCall>> call =
      TransactionCoordinator::AtomicInput::validate(coordinator.get(), appends);
  if (coordinator == nullptr && store == nullptr) {
    if (done) done(call.error());
    return;
  }
  // A copy, because a callback may destroy this object meanwhile.
  const std::shared_ptr<StoreCore> owner =
      coordinator ? coordinator->store_ : StoreCore::of(*store);
  const AtomicCall::Reply reply = make_reply(owner->shard(), std::move(done));
  if (const Status admitted = call.ok() ? (*call)->reserve_memory() : call.status(); !admitted.ok())
    return reply(admitted.error());
  owner->shard().post(
      [core = coordinator->core_, one = *call, reply] { core->append_atomically(*one, reply); });
}

}  // namespace oncelog
