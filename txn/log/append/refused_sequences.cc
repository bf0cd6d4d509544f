// Notes refused sequences, and checks the batches of unknown producers against them.
#include "txn/log/append/refused_sequences.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "storage/format/sequence.h"

namespace oncelog {
namespace {

constexpr std::int64_t kSweepIntervalNs = 1'000'000'000;

Error refusal(ErrorCode code, const BatchHeader& header, const std::string& reason) {
  return make_error(code, "producer " + std::to_string(header.producer_id) + ": sequence " +
                              std::to_string(header.base_sequence) + ' ' + reason);
}

}  // namespace

bool is_retried_by_clients(ErrorCode code) noexcept {
  using enum ErrorCode;
  // Several codes share one of these on the wire, such as kDiskFull that of kIo.
  constexpr std::array kRetried{kCorruptBatch,
                                kNotFound,
                                kNotLeader,
                                kBusy,
                                kCoordinatorLoading,
                                kCoordinatorNotAvailable,
                                kNotCoordinator,
                                kNotEnoughReplicas,
                                kConcurrentTransactions,
                                kIo,
                                kFencedLeaderEpoch,
                                kUnknownLeaderEpoch};
  return std::ranges::count(kRetried, kafka_error_of(code), kafka_error_of) > 0;
}

void RefusedSequences::add(const BatchHeader& refused) {
  if (!refused.has_producer() || refused.base_sequence < 0) return;
  const std::int64_t now_ns = clock_.monotonic_ns();
  const Note wanted{now_ns + kLifetimeNs, refused.crc, refused.base_sequence,
                    refused.producer_epoch};
  const MutexLock lock(mutex_);
  drop_expired(now_ns);
  is_used_ = true;
  if (const auto found = notes_.find(refused.producer_id); found != notes_.end()) {
    Note& note = found->second;
    const bool replaces = wanted.epoch == note.epoch
                              ? !is_later_sequence(wanted.sequence, note.sequence)
                              : wanted.epoch > note.epoch;
    if (replaces || note.end_ns <= now_ns) note = wanted;
  } else if (notes_.size() < kNotesMax) {
    notes_.emplace(refused.producer_id, wanted);
    new_.push_back(refused.producer_id);
    has_new_ = true;
  } else {
    lost_note_end_ns_ = wanted.end_ns;
  }
}

void RefusedSequences::drop_new_known(const ProducerTable& known) {
  const MutexLock lock(mutex_);
  has_new_ = false;
  for (const ProducerId id : std::exchange(new_, {})) {
    if (known.find(id) != nullptr) notes_.erase(id);
  }
}

Status RefusedSequences::check(const BatchHeader& header) {
  if (!is_used_) return {};
  const std::int64_t now_ns = clock_.monotonic_ns();
  const MutexLock lock(mutex_);
  drop_expired(now_ns);
  is_used_ = !notes_.empty() || now_ns < lost_note_end_ns_;
  const auto found = notes_.find(header.producer_id);
  if (found != notes_.end() && found->second.epoch == header.producer_epoch &&
      now_ns < found->second.end_ns) {
    const bool is_retry = header.crc == found->second.crc;
    if (is_retry || !is_later_sequence(header.base_sequence, found->second.sequence)) return {};
    return refusal(ErrorCode::kOutOfOrderSequence, header,
                   "is out of order: sequence " + std::to_string(found->second.sequence) +
                       " was refused, and must be sent again first");
  }
  if (now_ns >= lost_note_end_ns_ || header.base_sequence == 0) return {};
  return refusal(ErrorCode::kBusy, header,
                 "may follow a refused batch, because the log has refused more than " +
                     std::to_string(kNotesMax) +
                     " producers; retry from the oldest unacknowledged batch");
}

void RefusedSequences::on_stored(ProducerId producer_id) {
  if (!is_used_) return;
  const MutexLock lock(mutex_);
  notes_.erase(producer_id);
}

void RefusedSequences::drop_expired(std::int64_t now_ns) {
  if (now_ns < next_sweep_ns_) return;
  next_sweep_ns_ = now_ns + kSweepIntervalNs;
  std::erase_if(notes_, [now_ns](const auto& entry) { return entry.second.end_ns <= now_ns; });
  std::erase_if(new_,
                [this](ProducerId id) ONCELOG_REQUIRES(mutex_) { return !notes_.contains(id); });
}

}  // namespace oncelog
