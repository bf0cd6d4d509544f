// Changes of a replica's health, and their events.
#include "tools/broker/replication/replica_condition.h"

#include <algorithm>
#include <cstdlib>

#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

bool has_no_records(const Log& log) {
  const LogOffsets offsets = log.offsets();
  return offsets.acknowledged_end <= offsets.local_start;
}

}  // namespace

ReplicaCondition::ReplicaCondition(std::shared_ptr<Log> log, ReplicaHealth health,
                                   std::int64_t now_ms)
    : log_(std::move(log)), health_(health), is_first_copy_(has_no_records(*log_)) {
  on_contact(now_ms);
}

void ReplicaCondition::check_log(LeaderEpoch epoch) {
  if (health_.is_damaged) return;
  if (const Status integrity = log_->integrity(); !integrity.ok())
    return set_damaged(to_string(integrity.error()));
  if (health_.completeness == Completeness::kUnconfirmed && log_->leader_epoch() > epoch)
    set_damaged(text("the log has leader epoch {}, but the partition is only at {}",
                     log_->leader_epoch(), epoch));
}

void ReplicaCondition::set_damaged(const std::string& reason) {
  if (!std::exchange(health_.is_damaged, true))
    log_event(Level::kError, "replica_damaged", to_string(log_->name()), reason);
}

void ReplicaCondition::set_complete() {
  if (health_.is_incomplete()) {
    log_event(Level::kInfo, "replica_complete", to_string(log_->name()),
              text("the replica has caught up at offset {}", log_->offsets().acknowledged_end));
  }
  health_.completeness = Completeness::kComplete;
}

void ReplicaCondition::on_in_sync(std::int64_t time_ms) {
  current_ms_ = time_ms;
  is_first_copy_ = false;
}

void ReplicaCondition::on_contact(std::int64_t now_ms) {
  if (is_first_copy_) current_ms_ = now_ms;
}

std::optional<std::int64_t> ReplicaCondition::take_unsaved_time() {
  constexpr std::int64_t kIntervalMinMs = 1'000;
  if (!current_ms_) return std::nullopt;
  // A clock that was set back must not leave a time of the future on the disk.
  const std::int64_t change_ms = std::abs(*current_ms_ - saved_ms_);
  if (saved_directory_ == log_->directory() &&
      (change_ms < kIntervalMinMs || change_ms < log_->options().delete_retention_ms / 8))
    return std::nullopt;
  saved_directory_ = log_->directory();
  saved_ms_ = *current_ms_;
  return saved_ms_;
}

bool ReplicaCondition::may_have_missed_deletions(std::int64_t now_ms, std::int64_t pause_ms_max) {
  if (has_no_records(*log_)) {
    is_first_copy_ = true;
    return false;
  }

  return now_ms - current_ms_.value_or(0) >=
         std::max(log_->options().delete_retention_ms, is_first_copy_ ? pause_ms_max : 0);
}

std::int64_t earliest_last_append_ms(const Log& log) {
  FetchBuffer buffer;
  const Result<FetchPage> page = log.fetch({.offset = log.offsets().acknowledged_end - 1,
                                            .bytes_max = 0,
                                            .isolation = Isolation::kAcknowledged},
                                           buffer);
  if (!page.ok() || page->batches().empty()) return 0;
  const std::int64_t ahead_ms = log.options().timestamp_after_max_ms;
  return std::max(page->batches().front().header().max_timestamp, ahead_ms) - ahead_ms;
}

bool ReplicaCondition::knows_age() const {
  return current_ms_ || has_no_records(*log_);
}

}  // namespace oncelog::tools::broker
