// The offsets that producers have sent for a consumer's input, until they are committed.
#include "txn/client/sent_input.h"

#include <algorithm>
#include <iterator>

namespace oncelog {
namespace {

Error aborted_input_error(const std::string& group, const TopicPartition& partition, Offset end) {
  return make_error(ErrorCode::kInvalidTxnState,
                    "a transaction with the input of group \"" + group + "\" below offset " +
                        std::to_string(end) +
                        " has not committed, so polling on would skip that input; rewind the "
                        "consumer, seek, or process the records again and commit their offsets")
      .at(to_string(partition));
}

}  // namespace

void SentInput::on_sent(CommitWatchers::Writer producer, const GroupOffset& offset) {
  const MutexLock lock(mutex_);
  const GroupProgress::Reading reading = progress_->reading_of(offset.partition);
  // Markers and aborted records after the last returned record are not input.
  const Offset end = std::min(offset.offset, reading.returned_end);
  if (end <= reading.start || offset.offset > reading.next) return;
  Offset& known = sent_[producer][offset.partition];
  known = std::max(known, end);
}

void SentInput::on_all_sent(CommitWatchers::Writer producer) {
  const MutexLock lock(mutex_);
  for (const TopicPartition& partition : progress_->partition_names()) {
    const GroupProgress::Reading reading = progress_->reading_of(partition);
    if (reading.returned_end > reading.start) sent_[producer][partition] = reading.returned_end;
  }
}

void SentInput::on_ended(CommitWatchers::Writer producer, bool is_committed) {
  {
    const MutexLock lock(mutex_);
    const auto ended = sent_.extract(producer);
    if (!ended || is_committed) return;
    for (const auto& [partition, end] : ended.mapped()) {
      Offset& known = sent_[kAborted][partition];
      known = std::max(known, end);
    }
  }
  wake_();
}

void SentInput::on_moved(const TopicPartition& partition) {
  const MutexLock lock(mutex_);
  for (auto one = sent_.begin(); one != sent_.end();) {
    one->second.erase(partition);
    one = one->second.empty() ? sent_.erase(one) : std::next(one);
  }
}

bool SentInput::has_aborted() const {
  const MutexLock lock(mutex_);
  return sent_.contains(kAborted);
}

/// A commit past the consumer's position is not one of this input. It can be older than a seek.
bool SentInput::is_committed(const StoredOffset& stored, Offset end) const {
  return stored.origin.kind == OffsetKind::kCommit && stored.offset >= end &&
         stored.offset <= progress_->reading_of(stored.partition).next;
}

Status SentInput::check() {
  const MutexLock lock(mutex_);
  if (sent_.empty()) return {};
  ONCELOG_TRY_ASSIGN(const GroupProgress::Offsets offsets, progress_->load());
  for (const auto& [producer, ends] : sent_) {
    for (const auto& [partition, end] : ends) {
      const auto found = offsets.find(partition);
      const bool is_safe =
          found != offsets.end() &&
          (is_committed(found->second, end) || (producer != kAborted && found->second.pending));
      if (!is_safe) return aborted_input_error(progress_->group(), partition, end);
    }
  }
  sent_.erase(kAborted);
  return {};
}

void SentInputs::add(CommitWatchers& watchers, const std::string& group,
                     const std::vector<GroupOffset>& offsets) {
  for (const GroupOffset& offset : offsets) {
    for (const std::weak_ptr<SentInput>& weak : watchers.inputs_of(group, offset.partition)) {
      const std::shared_ptr<SentInput> input = weak.lock();
      if (input == nullptr) continue;
      inputs_.insert(weak);
      input->on_sent(producer_, offset);
    }
  }
}

void SentInputs::add_earlier_consumers() {
  if (!inputs_.empty()) return;
  inputs_ = earlier_;
  for (const std::weak_ptr<SentInput>& weak : inputs_) {
    if (const std::shared_ptr<SentInput> input = weak.lock()) input->on_all_sent(producer_);
  }
}

void SentInputs::end(bool is_committed) {
  std::erase_if(earlier_, [](const std::weak_ptr<SentInput>& weak) { return weak.expired(); });
  earlier_.insert(inputs_.begin(), inputs_.end());
  for (const std::weak_ptr<SentInput>& weak : std::exchange(inputs_, {})) {
    if (const std::shared_ptr<SentInput> input = weak.lock())
      input->on_ended(producer_, is_committed);
  }
}

}  // namespace oncelog
