// One long poll over several logs: `Store::when_any` and `Store::wait_any`.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/store.h"

#include "txn/log/blocking_poll.h"
#include "txn/log/journal_order.h"
#include "txn/log/log_core.h"
#include "txn/log/log_errors.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

/// An ordinary long poll in each log. The first to end decides the outcome, and cancels the others.
///
/// The poll of the first log has the deadline, and the id that the caller cancels. The other polls
/// are added and cancelled from that log's shard, so a cancellation cannot overtake its poll.
///
/// THREADS  after construction, the driver of the first log's shard.
class FetchWait : public std::enable_shared_from_this<FetchWait> {
 public:
  FetchWait(const LogCores& logs, const std::vector<WaitPosition>& positions, Isolation isolation,
            std::int64_t timeout_ms) {
    parts_.reserve(logs.size());
    for (std::size_t i = 0; i < logs.size(); ++i) {
      parts_.push_back({logs[i],
                        {.offset = positions[i].offset,
                         .isolation = isolation,
                         .id = logs[i]->next_wait_id(),
                         .needs_leadership = !positions[i].allows_follower,
                         .needs_offset_in_range = true}});
    }
    parts_.front().poll.deadline_ns = logs.front()->deadline_after(timeout_ms);
  }

  WaitId id() const { return parts_.front().poll.id; }

  void start(PollDone done) {
    done_ = std::move(done);
    for (std::size_t i = 0; i < parts_.size() && done_; ++i) {
      started_ = i + 1;
      const auto add = [self = shared_from_this(), i] { self->add_poll(i); };
      i == 0 ? add() : parts_[i].log->route().dispatch(add);
    }
  }

 private:
  struct Part {
    std::shared_ptr<LogCore> log;
    LongPoll poll;
  };

  /// On the shard of that part's log.
  void add_poll(std::size_t index) {
    LogCore& log = *parts_[index].log;
    LongPoll poll = parts_[index].poll;
    poll.done = [self = shared_from_this(), index](const Result<WaitOutcome>& outcome) {
      LogCore& first = *self->parts_.front().log;
      if (index > 0 && first.is_closed()) return;  // which has ended the wait
      const auto end = [self, index, outcome] { self->end(index, outcome); };
      index == 0 ? end() : first.route().dispatch(end);
    };
    poll.needs_leadership ? log.when_leading(std::move(poll)) : log.when(std::move(poll));
  }

  void end(std::size_t index, const Result<WaitOutcome>& outcome) {
    if (!done_) return;
    for (std::size_t i = 0; i < started_; ++i) {
      const Part& part = parts_[i];
      if (i == index || part.log->is_closed()) continue;
      part.log->route().post([log = part.log, id = part.poll.id] { log->cancel_waits(id, id); });
    }
    std::exchange(done_, nullptr)(with_log_name(parts_[index].log->name(), outcome));
  }

  std::vector<Part> parts_;  // constant, so other shards read it
  std::size_t started_ = 0;
  PollDone done_;  // null once the wait has ended
};

/// Checked first, so that a timeout of 0 in one log cannot hide the records of another.
bool has_readable_position(const LogCores& logs, const std::vector<WaitPosition>& positions,
                           Isolation isolation) {
  for (std::size_t i = 0; i < logs.size(); ++i) {
    if (logs[i]->is_readable(positions[i].offset, isolation)) return true;
  }
  return false;
}

}  // namespace

Result<LogCores> Store::cores_of(const std::vector<WaitPosition>& positions) const {
  if (positions.empty())
    return make_error(ErrorCode::kInvalidArgument, "a wait needs at least one position");
  LogCores logs;
  logs.reserve(positions.size());
  for (const WaitPosition& position : positions) {
    if (position.log == nullptr || position.log->store_ != core_) {
      return make_error(ErrorCode::kInvalidArgument, "the log of position " +
                                                         std::to_string(logs.size()) +
                                                         " is null or belongs to another store");
    }
    logs.push_back(position.log->core_);
  }
  return logs;
}

WaitTicket Store::when_any(const std::vector<WaitPosition>& positions, Isolation isolation,
                           std::int64_t timeout_ms, std::function<void(Result<WaitOutcome>)> done) {
  const std::shared_ptr<StoreCore> store = core_;  // `done` may destroy this object meanwhile
  const PollDone reply = make_reply(store->shard(), std::move(done));
  const Result<LogCores> logs = cores_of(positions);
  if (!logs.ok() || has_readable_position(*logs, positions, isolation)) {
    reply(logs.ok() ? Result<WaitOutcome>(WaitOutcome::kReady) : logs.error());
    return {};
  }
  const auto wait = std::make_shared<FetchWait>(*logs, positions, isolation, timeout_ms);
  WaitTicket ticket{positions.front().log, wait->id()};
  logs->front()->route().post([wait, reply] { wait->start(reply); });
  return ticket;
}

Result<WaitOutcome> Store::wait_any(const std::vector<WaitPosition>& positions, Isolation isolation,
                                    std::int64_t timeout_ms) {
  ONCELOG_TRY(check_not_in_callback());
  ONCELOG_TRY_ASSIGN(const LogCores logs, cores_of(positions));
  if (has_readable_position(logs, positions, isolation)) return WaitOutcome::kReady;
  const auto wait = std::make_shared<FetchWait>(logs, positions, isolation, timeout_ms);
  return wait_for_poll(*logs.front(), [wait](PollDone done) { wait->start(std::move(done)); });
}

void WaitTicket::cancel() const {
  if (log != nullptr) log->cancel_wait(id);
}

}  // namespace oncelog
