// Places a record between two barriers of the journal.
#include "txn/log/journal_order.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/journal/journal_writer.h"

namespace oncelog {

bool share_journal(LogCore& log, const LogCores& others) {
  const auto is_here = [](const std::shared_ptr<LogCore>& other) {
    return other->route().is_here();
  };
  const auto is_staged = [](const std::shared_ptr<LogCore>& other) {
    return other->stage_appends() != nullptr;
  };
  // A shard has one journal.
  return std::ranges::all_of(others, is_here) && log.stage_appends() != nullptr &&
         std::ranges::all_of(others, is_staged);
}

bool append_in_order(LogCore& log, Buffer record, const LogCores& others, AppendSync sync,
                     ShardAppend::Then done) {
  SegmentWriter& writer = *log.stage_appends();
  FrameQueue& journal = writer.journal()->frames();
  journal.add_fence(nullptr);
  log.follow_journal();  // in case the record is written directly
  const Offset end = writer.watermarks().accepted_end();
  const auto appended = std::make_shared<Status>();
  ShardAppend::start(
      log, std::move(record), [appended](const Status& status) { *appended = status; },
      AppendSync::kDeferred);
  if (writer.watermarks().accepted_end() == end) {
    ONCELOG_ASSERT(!appended->ok());  // an append to an empty queue does not wait
    done(*appended);
    return false;
  }
  if (log.stage_appends() == nullptr) {
    log.make_durable(std::move(done));
    return false;
  }
  // The frame decides the outcome, even if `log` fails meanwhile.
  journal.add_fence(std::move(done));
  if (sync == AppendSync::kNow) writer.want_frames();
  for (const std::shared_ptr<LogCore>& other : others)
    other->follow_journal();
  return true;
}

}  // namespace oncelog
