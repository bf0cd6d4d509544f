// Fetches at a consumer's position, and detects deleted, truncated and replaced records.
#include "txn/client/assigned_partition.h"

#include <algorithm>
#include <utility>

#include "txn/log/log_core.h"

namespace oncelog {
namespace {

std::string describe_skip(Offset position, Offset resume_at) {
  if (resume_at > position) {
    return "offsets " + std::to_string(position) + " to " + std::to_string(resume_at - 1) +
           " were deleted before the consumer read them";
  }
  return "the log was truncated to offset " + std::to_string(resume_at) +
         ", and the consumer's position is " + std::to_string(position);
}

}  // namespace

AssignedPartition::AssignedPartition(std::shared_ptr<LogCore> core,
                                     std::shared_ptr<StoreCore> store,
                                     const ConsumerOptions& options,
                                     std::function<void()> on_reload)
    : core_(std::move(core)),
      log_(core_, std::move(store)),
      options_(options),
      reloads_(core_->reload_watchers().add(std::move(on_reload))) {}

GroupOffset AssignedPartition::to_commit(const Position& position) const {
  return {.partition = name(),
          .offset = position.offset,
          .fingerprint = encode_fingerprint(position.fingerprint)};
}

bool AssignedPartition::publish() {
  if (published_ == position_) return false;
  published_ = position_;
  return true;
}

Result<GroupOffset> AssignedPartition::to_commit_at(Offset offset) const {
  if (offset < 0) {
    return make_error(ErrorCode::kInvalidArgument, "offset " + std::to_string(offset) + " of " +
                                                       to_string(name()) + " is negative");
  }
  const Fingerprint::Batch& last = position_.fingerprint.batch;
  const bool is_in_last = last.base_offset >= 0 && offset > last.base_offset;
  if (offset == position() || (is_in_last && offset < position()))
    return to_commit({offset, position_.fingerprint});
  const Position found = read_position(offset);
  // After a truncation, the batch that was found is not the one that the caller has processed.
  if (const Offset end = reloads_->lowest_end; end < offset)
    return loss_error(ErrorCode::kOffsetOutOfRange, describe_skip(offset, end), end);
  if (!loss_.ok() && loss_.error().offset < offset) return loss_.error();
  return to_commit(found);
}

Offset AssignedPartition::offset_of(OffsetReset where) const {
  const Offset start = log_.offsets().log_start;  // of both tiers
  if (where == OffsetReset::kEarliest) return start;
  return std::max(start, limit_of(options_.isolation, core_->view().offsets()));
}

void AssignedPartition::forget_losses() {
  loss_ = {};
  reloads_->lowest_end = kUnlimited;
}

void AssignedPartition::seek(Offset offset) {
  forget_losses();
  start_ = position_ = read_position(offset);
  is_verified_ = true;
}

void AssignedPartition::seek(OffsetReset where) {
  seek(offset_of(where));
}

void AssignedPartition::resume_at(const GroupOffset& committed) {
  start_ = {committed.offset, decode_fingerprint(committed.fingerprint)};
  move_back(start_);
}

void AssignedPartition::move_back(const Position& position) {
  // Only a truncation that is below both positions cannot be found again.
  if (!loss_.ok() && std::min(position.offset, position_.offset) <= loss_.error().offset)
    loss_ = {};
  position_ = position;
  is_verified_ = false;
}

void AssignedPartition::advance(Offset offset, const BatchHeader* last) {
  if (offset <= position()) return;
  position_.offset = offset;
  if (last != nullptr) position_.fingerprint.batch = Fingerprint::Batch::of(*last);
}

/// Returns none if the offset was deleted, compacted or is corrupt, or has not been written.
Result<std::optional<BatchHeader>> AssignedPartition::find_batch(Offset offset) const {
  const std::optional<BatchHeader> none;
  const LogOffsets offsets = log_.offsets();
  if (offset < offsets.log_start || offset >= offsets.log_end) return none;
  FetchBuffer buffer;
  const Result<FetchPage> page =
      log_.fetch({.offset = offset, .bytes_max = 0, .isolation = Isolation::kLogEnd}, buffer);
  if (!page.ok()) {
    const ErrorCode code = page.error().code;
    if (code == ErrorCode::kOffsetOutOfRange || code == ErrorCode::kOffsetGap ||
        code == ErrorCode::kDamaged)
      return none;
    return page.error();
  }
  if (page->batches().empty() || page->batches().front().header().base_offset > offset) return none;
  return std::optional(page->batches().front().header());
}

/// If the log cannot be read, the fingerprint has only the topic id.
AssignedPartition::Position AssignedPartition::read_position(Offset offset) const {
  Position position{offset, {.topic_id = log_.topic_id()}};
  if (offset <= 0) return position;
  const Result<std::optional<BatchHeader>> last = find_batch(offset - 1);
  if (last.ok() && last->has_value()) position.fingerprint.batch = Fingerprint::Batch::of(**last);
  return position;
}

/// Describes how the log differs from the one in which the position was taken; empty if it does
/// not.
Result<std::string> AssignedPartition::find_divergence() const {
  const auto& [topic_id, batch] = position_.fingerprint;
  const std::string current_id = log_.topic_id();
  if (!topic_id.empty() && !current_id.empty() && topic_id != current_id)
    return "the log was recreated: its topic id is " + current_id + " instead of " + topic_id;
  const Offset end = std::max(log_.offsets().log_end, offset_of(OffsetReset::kLatest));
  if (position() > end) return "the log was truncated: it ends at offset " + std::to_string(end);
  if (batch.base_offset < 0 || batch.base_offset >= position()) return std::string();
  const Offset offset = std::min(batch.last_offset, position() - 1);
  ONCELOG_TRY_ASSIGN(const std::optional<BatchHeader> found, find_batch(offset));
  if (!found || batch.matches(*found)) return std::string();
  return "the log was truncated and has grown again: offset " + std::to_string(offset) +
         " has another record";
}

/// The first replaced record is unknown, so only the log start is certain to skip none.
Status AssignedPartition::verify() {
  ONCELOG_TRY_ASSIGN(const std::string divergence, find_divergence());
  if (divergence.empty()) {
    position_.fingerprint.topic_id = log_.topic_id();
    is_verified_ = true;
    return {};
  }
  const std::string message =
      "cannot resume at offset " + std::to_string(position()) + ", because " + divergence;
  const Offset log_start = offset_of(OffsetReset::kEarliest);
  return on_loss(loss_error(ErrorCode::kOffsetOutOfRange, message, log_start),
                 offset_of(options_.reset));
}

Error AssignedPartition::loss_error(ErrorCode code, const std::string& message,
                                    Offset resume_at) const {
  return make_error(code, message).at(to_string(name())).with_offset(resume_at);
}

Status AssignedPartition::on_loss(const Error& loss, Offset reset_to) {
  if (options_.fail_on_data_loss) {
    loss_ = loss;
  } else {
    seek(reset_to);
  }
  return loss_;
}

Status AssignedPartition::on_fetch_error(const Error& error) {
  if (error.code == ErrorCode::kBusy) return {};  // being truncated; the next poll retries
  if (error.code == ErrorCode::kOffsetGap && error.offset > position()) {
    return on_loss(loss_error(error.code, describe_skip(position(), error.offset), error.offset),
                   error.offset);
  }
  if (error.code != ErrorCode::kOffsetOutOfRange) return error;
  const LogOffsets now = log_.offsets();
  const Offset nearest = std::max(now.log_start, std::min(position(), now.log_end));
  return on_loss(loss_error(error.code, describe_skip(position(), nearest), nearest),
                 offset_of(options_.reset));
}

Result<std::optional<FetchPage>> AssignedPartition::fetch(std::int64_t bytes_max,
                                                          FetchBuffer& buffer) {
  const std::optional<FetchPage> none;
  ONCELOG_TRY(loss_);
  if (const Status verified = is_verified_ ? Status() : verify(); !verified.ok()) {
    if (verified.error().code == ErrorCode::kBusy) return none;
    return verified.error();
  }
  Result<FetchPage> page = log_.fetch(
      {.offset = position(), .bytes_max = bytes_max, .isolation = options_.isolation}, buffer);
  if (const Offset end = reloads_->lowest_end.exchange(kUnlimited); end != kUnlimited) {
    if (end < position()) {
      const std::string message = describe_skip(position(), end);
      ONCELOG_TRY(on_loss(loss_error(ErrorCode::kOffsetOutOfRange, message, end), end));
    }
    return fetch(bytes_max, buffer);  // the page may have been read before the truncation
  }
  if (page.ok()) return std::optional(std::move(page).value());
  ONCELOG_TRY(on_fetch_error(page.error()));
  return none;
}

}  // namespace oncelog
