// Forms batches of changes, and handles the outcomes of their writes.
#include "tools/broker/groups/change_queue.h"

#include <utility>

#include "tools/broker/groups/rules/consumer_records.h"

namespace oncelog::tools::broker {

namespace {

/// Bounds the memory of a group whose disk stalls while its clients keep reconnecting.
constexpr std::size_t kWaitingStepsMax = 20'000;
/// Bounds the time for which one group occupies the loop.
constexpr std::size_t kStepsPerWriteMax = 256;

}  // namespace

void ChangeQueue::push(Step step) {
  if (waiting_.size() >= kWaitingStepsMax)
    return step.fail(
        {KafkaError::kCoordinatorNotAvailable, "too many requests wait for a write of the group"});
  waiting_.push_back(std::move(step));
  if (!is_writing_) run();
}

void ChangeQueue::fail_all(const Refusal& refusal) {
  suspects_ = 0;
  for (const Applied& applied : std::exchange(applied_, {}))
    applied.step.fail(refusal);
  for (const Step& step : std::exchange(waiting_, {}))
    step.fail(refusal);
}

void ChangeQueue::apply_waiting() {
  is_suspect_ = suspects_ > 0;
  const std::size_t limit = is_suspect_ ? 1 : kStepsPerWriteMax;
  if (is_suspect_) --suspects_;
  while (!waiting_.empty() && applied_.size() < limit &&
         !state_.replaced().reassigned.contains(waiting_.front().member)) {
    Loop::Task respond = waiting_.front().apply();
    applied_.push_back({std::move(waiting_.front()), std::move(respond)});
    waiting_.pop_front();
  }
}

void ChangeQueue::run() {
  while (!waiting_.empty()) {
    if (!must_repeat_) apply_waiting();
    std::vector<GroupRecord> records = is_stored_ ? changed_records(state_) : all_records(state_);
    if (!records.empty()) {
      is_writing_ = true;
      return hooks_.store({{}, std::move(records), !is_stored_},
                          guard(lifetime_, [this](const Status& outcome) { written(outcome); }));
    }
    complete();
  }
  hooks_.idle();
}

void ChangeQueue::written(const Status& outcome) {
  is_writing_ = false;
  if (outcome.ok()) {
    is_stored_ = true;
    complete();
    return run();
  }
  const ErrorCode code = outcome.error().code;
  const bool is_refused =
      code == ErrorCode::kMessageTooLarge || code == ErrorCode::kInvalidArgument;
  if (is_refused && (!must_repeat_ || !is_stored_)) {
    undo(outcome.error());
    return run();
  }
  must_repeat_ = true;
  fail_all({code == ErrorCode::kNotCoordinator ? KafkaError::kNotCoordinator
                                               : KafkaError::kCoordinatorNotAvailable,
            to_string(outcome.error())});
}

void ChangeQueue::settle(void (ConsumerState::*end)()) {
  const std::map<std::string, std::size_t> reassigned = state_.replaced().reassigned;
  (state_.*end)();
  must_repeat_ = false;
  for (const auto& [member, order] : reassigned)
    hooks_.settled(member);
}

void ChangeQueue::complete() {
  settle(&ConsumerState::keep_changes);
  for (const Applied& applied : std::exchange(applied_, {}))
    applied.respond();
}

void ChangeQueue::undo(const Error& error) {
  settle(&ConsumerState::undo_changes);
  std::vector<Applied> undone = std::exchange(applied_, {});
  if (is_suspect_ && !undone.empty())
    return undone.front().step.fail({KafkaError::kUnknownServerError, error.message});
  for (suspects_ = undone.size(); !undone.empty(); undone.pop_back())
    waiting_.push_front(std::move(undone.back().step));
}

}  // namespace oncelog::tools::broker
