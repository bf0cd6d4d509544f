// The state that a producer shares with the consumer of its input.
#include "txn/client/transaction_input.h"

#include <utility>

namespace oncelog {

TransactionInput::TransactionInput(std::shared_ptr<GroupProgress> progress, bool needs_poll,
                                   std::function<void()> wake)
    : progress_(std::move(progress)), wake_(std::move(wake)), needs_poll_(needs_poll) {}

TransactionInput::State TransactionInput::state() const {
  const MutexLock lock(mutex_);
  return state_;
}

bool TransactionInput::on_polled(const std::function<void()>& report) {
  const MutexLock lock(mutex_);
  if (state_ != State::kOpen) return false;
  needs_poll_ = false;
  report();
  return true;
}

void TransactionInput::seal() {
  const MutexLock lock(mutex_);
  state_ = State::kEnding;
}

Result<std::vector<GroupOffset>> TransactionInput::claim(CommitWatchers::Writer producer) {
  const MutexLock lock(mutex_);
  state_ = State::kEnding;
  if (needs_poll_) {
    // Output for the earlier records would be written twice, because the next poll repeats them.
    return make_error(ErrorCode::kInvalidTxnState,
                      "the consumer of group \"" + group() +
                          "\" was not polled after an abort rewound it; abort and poll again");
  }
  if (write_) return write_->offsets;
  ONCELOG_TRY_ASSIGN(GroupProgress::Write write, progress_->claim_changed(producer));
  return write_.emplace(std::move(write)).offsets;
}

void TransactionInput::release() {
  const MutexLock lock(mutex_);
  if (write_) write_->announcement.reset();
}

void TransactionInput::end(bool is_committed) {
  {
    const MutexLock lock(mutex_);
    if (write_) progress_->finish(*write_, is_committed);
    state_ = is_committed ? State::kCommitted : State::kAbandoned;
  }
  if (!is_committed) wake_();
}

}  // namespace oncelog
