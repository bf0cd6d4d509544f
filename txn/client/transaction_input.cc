// The state that a producer shares with the consumer of its input.
#include "txn/client/transaction_input.h"

#include <utility>

namespace oncelog {

TransactionInput::TransactionInput(std::string group, Positions positions,
                                   std::function<void()> wake)
    : group_(std::move(group)), wake_(std::move(wake)), positions_(std::move(positions)) {}

TransactionInput::State TransactionInput::state() const {
  const MutexLock lock(mutex_);
  return state_;
}

void TransactionInput::set_positions(std::vector<GroupOffset> positions) {
  const MutexLock lock(mutex_);
  if (state_ == State::kOpen) positions_ = std::move(positions);
}

TransactionInput::Positions TransactionInput::seal() {
  const MutexLock lock(mutex_);
  state_ = State::kEnding;
  return positions_;
}

void TransactionInput::end(bool is_committed) {
  {
    const MutexLock lock(mutex_);
    state_ = is_committed ? State::kCommitted : State::kAbandoned;
  }
  if (!is_committed) wake_();
}

}  // namespace oncelog
