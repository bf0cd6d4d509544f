// Completes waiting appends and flushes as the log advances.
#include "txn/log/append/ack_queue.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

bool satisfied(const AppendOp& append, const Watermarks& watermarks) {
  if (append.durable) return append.end <= watermarks.durable_end();
  return append.end <= (append.defer_sync ? watermarks.staged_end() : watermarks.written_end());
}

/// A callback may add to the list, so each entry is removed before it is called.
void complete_up_to(Offset end, std::multimap<Offset, Done>& waiting) {
  while (!waiting.empty() && waiting.begin()->first <= end) {
    const Done done = std::move(waiting.begin()->second);
    waiting.erase(waiting.begin());
    done({});
  }
}

}  // namespace

void AckQueue::restart(Offset acked_end) {
  ONCELOG_ASSERT(flushes_.empty());
  ONCELOG_ASSERT(!retries_ || (retries_->duplicates.empty() && retries_->awaiting_write.empty() &&
                               retries_->awaiting_ack.empty()));
  acked_end_ = acked_end;
}

Offset AckQueue::log_start(LocalStart local) const {
  return std::min(local.offset, remote_start_);
}

void AckQueue::acknowledge(AppendOp& append, const Watermarks& watermarks, LocalStart start) {
  acked_end_ = std::max(acked_end_, append.end);
  append.result.durable = append.end <= watermarks.durable_end();
  append.result.log_start = log_start(start);
  append.timer.end_frame_wait();
  append.complete(append.result);
}

Offset AckQueue::due_end(const AppendList& appends, const Watermarks& watermarks) const {
  Offset end = acked_end_;
  for (QueuedWrite* next = appends.next_to_acknowledge();
       next != nullptr && satisfied(op_of(*next), watermarks);
       next = appends.next_to_acknowledge(next))
    end = std::max(end, next->end);
  return end;
}

AckQueue::Retries& AckQueue::retries() {
  if (!retries_) retries_ = std::make_unique<Retries>();
  return *retries_;
}

void AckQueue::advance_retries(const Watermarks& watermarks, LocalStart start) {
  auto& [duplicates, awaiting_write, awaiting_ack] = *retries_;
  for (auto entry = duplicates.begin();
       entry != duplicates.end() && entry->first <= watermarks.staged_end();) {
    AppendOp& duplicate = *entry->second;
    if (!satisfied(duplicate, watermarks)) {
      ++entry;
      continue;
    }
    entry = duplicates.erase(entry);
    acknowledge(duplicate, watermarks, start);
  }
  complete_up_to(watermarks.written_end(), awaiting_write);
  complete_up_to(acked_end_, awaiting_ack);
}

void AckQueue::advance(AppendList& appends, const Watermarks& watermarks,
                       const OffsetSnapshot& offsets) {
  while (appends.next_to_acknowledge() != nullptr &&
         satisfied(op_of(*appends.next_to_acknowledge()), watermarks))
    acknowledge(op_of(appends.acknowledge()), watermarks, offsets.local_start);
  if (retries_) advance_retries(watermarks, offsets.local_start);
  // A callback may add to this list, so remove each entry before calling it.
  for (std::size_t i = 0; i < flushes_.size();) {
    const bool needs_files = flushes_[i].kind == FlushKind::kSegments;
    if (flushes_[i].end > (needs_files ? watermarks.synced_end() : watermarks.durable_end())) {
      ++i;
      continue;
    }
    const Done done = std::move(flushes_[i].done);
    flushes_.erase(flushes_.begin() + static_cast<std::ptrdiff_t>(i));
    done({});
  }
}

void AckQueue::fail(AppendList& appends, const Error& error) {
  QueuedWrite* next = appends.take_all();
  const auto [duplicates, awaiting_write, awaiting_ack] =
      retries_ ? std::exchange(*retries_, {}) : Retries{};
  const std::vector<Flush> flushes = std::exchange(flushes_, {});
  while (next != nullptr)
    op_of(*std::exchange(next, next->next_write)).complete(error);
  for (const auto& [end, duplicate] : duplicates)
    duplicate->complete(error);
  for (const auto& [end, done] : awaiting_write)
    done(error);
  for (const auto& [end, done] : awaiting_ack)
    done(error);
  for (const Flush& flush : flushes)
    flush.done(error);
}

}  // namespace oncelog
