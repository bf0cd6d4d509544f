// Applies the requests of a KIP-848 group in order, and stores their changes before it responds.
//
// INVARIANTS
//   No response reveals a state that a crash or a move of the coordinator could lose.
//   One write is pending at a time. The requests that arrive meanwhile share the next one.
//   A failed write may be in the log, so it is repeated unchanged until it succeeds. Only a batch
//   that the store refuses outright is undone.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/group_metadata.h"
#include "oncelog/result.h"

#include "tools/broker/groups/rules/consumer_state.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/requests/refusal.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's.
class ChangeQueue {
 public:
  struct Step {
    std::string member;
    /// Changes the state, and returns the task to run once that is stored. Runs again if its batch
    /// is undone.
    std::function<Loop::Task()> apply;
    /// Called in place of that task.
    std::function<void(const Refusal&)> fail;
  };
  struct Hooks {
    /// Calls `done` later, on the loop.
    std::function<void(ConsumerGroupRecords, std::function<void(Status)> done)> store;
    /// A change of this member was stored or undone.
    std::function<void(const std::string& member)> settled;
    /// Everything is stored. May destroy the queue.
    std::function<void()> idle;
  };

  /// Without `is_stored`, the first write has the whole state.
  ChangeQueue(ConsumerState& state, bool is_stored, Hooks hooks)
      : state_(state), hooks_(std::move(hooks)), is_stored_(is_stored) {}

  void push(Step step);
  void fail_all(const Refusal& refusal);

  bool is_stored() const { return is_stored_; }
  bool is_empty() const { return !is_writing_ && waiting_.empty(); }

 private:
  struct Applied {
    Step step;
    Loop::Task respond;
  };

  void run();
  void apply_waiting();
  void written(const Status& outcome);
  void settle(void (ConsumerState::*end)());
  void complete();
  void undo(const Error& error);

  ConsumerState& state_;
  const Hooks hooks_;
  std::deque<Step> waiting_;
  std::vector<Applied> applied_;
  std::size_t suspects_ =
      0;  // these first steps of `waiting_` were in a refused batch, and run again singly
  bool is_stored_;
  bool is_writing_ = false;
  bool must_repeat_ = false;
  bool is_suspect_ = false;  // the applied step was one of those
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
