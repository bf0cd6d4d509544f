// What the coordinator does by itself: completing what was decided, time-outs, expiry.
#include <utility>

#include "txn/coordinator/coordinator_core.h"

namespace oncelog {
namespace {

constexpr std::int64_t kCheckAllNs = 10'000'000'000;   // in which every log has its turn
constexpr std::size_t kTombstoneBytesMax = 512 << 10;  // of one batch (H-027)

}  // namespace

/// Many things begun at once; the answer comes when the last one has ended.
class CoordinatorCore::Pass {
 public:
  explicit Pass(Answer<std::size_t> done) : done_(std::move(done)) {}
  void begin() { ++left_; }
  /// `count` is what it adds to the answer. An error is the answer only when nothing was done.
  void end(const Status& status, std::size_t count = 0) {
    count_ += count;
    if (!status.ok() && first_error_.ok()) first_error_ = status;
    if (--left_ > 0 || !done_) return;
    if (count_ == 0 && !first_error_.ok()) {
      done_(first_error_.error());
    } else {
      done_(count_);
    }
  }

 private:
  Answer<std::size_t> done_;  // none: nobody waits
  std::size_t left_ = 1;      // the one who begins them
  std::size_t count_ = 0;
  Status first_error_;
};

void CoordinatorCore::start(LoadedState state, const Done& done) {
  logs_ = std::move(state.logs);
  ids_.pass(state.last_producer_id);
  running_ = true;
  const auto pass = std::make_shared<Pass>([this, done](const Result<std::size_t>&) {
    // What timed out while nobody looked. What cannot be done now is tried again by the clock.
    abort_timed_out([done](const Result<std::size_t>&) { done({}); });
  });
  complete_decided(pass);
}

void CoordinatorCore::complete_decided(const std::shared_ptr<Pass>& pass) {
  for (StateLog& state : logs_) {
    for (NamedId& id : state.ids) {
      if (!is_prepared(id.second.record.state)) continue;
      begin_change(id);
      id.second.change->unmarked = partitions_of(id.second.record);
      pass->begin();
      id.second.change->waiting.emplace_back(
          [pass](const Status& completed) { pass->end(completed); });
      complete(id);
    }
  }
  pass->end({});
}

void CoordinatorCore::abort_timed_out(const Answer<std::size_t>& done) {
  if (const Status running = check_running(); !running.ok()) {
    done(running.error());
    return;
  }
  try_blocked([](const Change&) { return true; });
  const auto pass = std::make_shared<Pass>(done);
  for (StateLog& state : logs_)
    abort_timed_out(state, pass);
  pass->end({});
}

void CoordinatorCore::abort_timed_out(StateLog& state, const std::shared_ptr<Pass>& pass) {
  const TimestampMs now = now_ms();
  for (NamedId& id : state.ids) {
    if (id.second.change || !is_timed_out(id.second.record, now)) continue;
    pass->begin();
    fence_and_abort(id, [this, &id, pass](const Status& decided) {
      if (!decided.ok()) {
        pass->end(decided);
        return;
      }
      wait(id, [pass](const Status&) { pass->end({}, 1); });
    });
  }
}

void CoordinatorCore::expire_idle(const Answer<std::size_t>& done) {
  if (const Status running = check_running(); !running.ok()) {
    done(running.error());
    return;
  }
  const auto pass = std::make_shared<Pass>(done);
  for (StateLog& state : logs_)
    expire_idle(state, pass);
  pass->end({});
}

void CoordinatorCore::expire_idle(StateLog& state, const std::shared_ptr<Pass>& pass) {
  const TimestampMs now = now_ms();
  RecordBatchBuilder tombstones;
  std::vector<NamedId*> ids;
  for (NamedId& id : state.ids) {
    if (id.second.change || !is_idle(id.second.record, options_.id_expiration_ms, now)) continue;
    const std::string key = encode_txn_log_key(id.first);
    tombstones.add({.timestamp_ms = now, .key = key});
    begin_change(id);
    ids.push_back(&id);
    if (tombstones.size_bytes() < kTombstoneBytesMax) continue;
    forget(state, std::move(tombstones).finish(), std::exchange(ids, {}), pass);
    tombstones = RecordBatchBuilder();
  }
  if (!ids.empty()) forget(state, std::move(tombstones).finish(), ids, pass);
}

void CoordinatorCore::forget(StateLog& state, Buffer tombstones, const std::vector<NamedId*>& ids,
                             const std::shared_ptr<Pass>& pass) {
  pass->begin();
  append_state(state, std::move(tombstones), [this, ids, pass](const Status& stored) {
    for (NamedId* const id : ids) {
      if (stored.ok()) id->second.record = {};
      end_change(*id);
    }
    pass->end(stored, stored.ok() ? ids.size() : 0);
  });
}

/// One log at a time, so that no append waits for a walk over all ids.
void CoordinatorCore::on_tick() {
  const std::int64_t now_ns = store_.clock().monotonic_ns();
  if (!running_ || now_ns < next_check_ns_) return;
  next_check_ns_ = now_ns + kCheckAllNs / static_cast<std::int64_t>(logs_.size());
  try_blocked([](const Change&) { return true; });
  StateLog& state = logs_[next_checked_++ % logs_.size()];
  const auto pass = std::make_shared<Pass>(nullptr);
  abort_timed_out(state, pass);
  expire_idle(state, pass);
  pass->end({});
}

}  // namespace oncelog
