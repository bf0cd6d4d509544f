// Appends the batches of a small transaction, and decides it in the same message.
#include "txn/coordinator/small_transaction.h"

namespace oncelog {

void SmallTransaction::commit(PartitionCoordinator& coordinator, std::function<void()> done) {
  if (!start_verifications() ||
      !coordinator.requests().add_without_record(producer_, batches_.logs(), batches_.partitions(),
                                                 batches_.entries_bytes()))
    return done();
  done_ = std::move(done);
  steps_left_ = batches_.size() + 1;
  batches_.set_listener([this] { finish_one(); });
  outcome_ = Outcome::kUndecided;
  if (stage_batches(coordinator.writer().log())) return decide(coordinator);
  store_partitions(coordinator);
  // Other logs could otherwise take the room in the frame first.
  static_cast<void>(coordinator.writer().log().stage_appends());
}

bool SmallTransaction::start_verifications() {
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    if (!batches_.logs()[i]->route().is_here() || !batches_.start_verification(i, producer_).ok())
      return false;
  }
  return true;
}

/// Returns whether every batch is in the next frame.
bool SmallTransaction::stage_batches(LogCore& state_log) {
  bool is_accepted = true;
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    batches_.append(i);
    is_accepted = is_accepted && batches_.is_accepted(i);
  }
  return share_journal(state_log, batches_.logs()) && is_accepted;
}

void SmallTransaction::decide(PartitionCoordinator& coordinator) {
  outcome_ = Outcome::kInDoubt;
  control_.metrics().count_single_frame_commit();
  const auto on_ended = [this, &coordinator](const Result<TransactionEnd>& ended) {
    if (!ended.ok()) return store_partitions(coordinator);
    if (ended->complete) outcome_ = Outcome::kCommitted;
    next_identity_ = ended->next;
    finish_one();
  };
  coordinator.ender().end(producer_, {.commit = true, .until_complete = true}, on_ended,
                          std::make_shared<UnsyncedCommit>(), receipt_);
}

/// If this fails, the producer's next request meets the same error, and reports or retries it.
void SmallTransaction::store_partitions(PartitionCoordinator& coordinator) {
  coordinator.requests().add_partitions(
      producer_, batches_.partitions(), [this](const Status&) { finish_one(); }, AppendSync::kNow);
}

void SmallTransaction::finish_one() {
  if (--steps_left_ == 0) done_();
}

}  // namespace oncelog
