// Checks a recovered log's batches, their order and their visibility.
#include "tools/torture/check/log_check.h"

#include <algorithm>
#include <utility>

namespace oncelog::torture {
namespace {

bool holds(const std::vector<std::uint64_t>& contents, std::uint64_t content) {
  return std::find(contents.begin(), contents.end(), content) != contents.end();
}

}  // namespace

LogCheck::LogCheck(LogNumber number, const Log& log, const History& history,
                   const CheckOptions& options, const CheckMemory& memory, CheckResult& out)
    : number_(number),
      log_(log),
      history_(history.log(number)),
      guarantee_(history.guaranteed(number, options.crash)),
      options_(options),
      buffer_(memory.buffer),
      replay_(memory.replay),
      shorter_(memory.shorter),
      out_(out) {}

void LogCheck::add_violation(Invariant invariant, std::string what) {
  out_.violations.push_back({invariant, number_, std::move(what)});
}

/// Reported corruption excuses most violations, so a corrupted log proves nothing about them.
void LogCheck::count_check(Invariant invariant) {
  if (!is_damaged()) out_.checks.count(invariant);
}

bool LogCheck::is_damage_reported() const {
  return is_damaged() && !log_.recovery_report().damage.empty();
}

void LogCheck::run() {
  offsets_ = log_.offsets();
  RecoveredLog& recovered = out_.logs[number_];
  recovered.open = true;
  recovered.log_start = offsets_.log_start;
  recovered.log_end = offsets_.log_end;
  recovered.high_watermark = offsets_.high_watermark;
  recovered.last_stable = offsets_.last_stable;
  check_offsets();
  const bool right = check_batches();
  recovered.batches = count_;
  // Reported corruption excuses missing data, but not wrong data.
  if (!right || is_damage_reported()) return;
  check_count();
  check_watermarks();
  check_state();
  check_visible();
  check_lookups();
  check_timestamps();
}

void LogCheck::check_offsets() {
  if (offsets_.log_start > offsets_.last_stable || offsets_.last_stable > offsets_.high_watermark ||
      offsets_.high_watermark > offsets_.log_end) {
    add_violation(Invariant::kLsoWrong,
                  "log start " + std::to_string(offsets_.log_start) + ", last stable offset " +
                      std::to_string(offsets_.last_stable) + ", high watermark " +
                      std::to_string(offsets_.high_watermark) + " and log end " +
                      std::to_string(offsets_.log_end) + " are not in order");
  }
}

bool LogCheck::check_batches() {
  const std::vector<SentBatch>& batches = history_.batches;
  first_ = static_cast<std::size_t>(
      std::lower_bound(batches.begin(), batches.end(), offsets_.log_start,
                       [](const SentBatch& b, Offset offset) { return b.last_offset() < offset; }) -
      batches.begin());
  count_ = first_;
  gone_ = history_.taken_by_compaction(shorter_);
  const Offset stable = std::max(offsets_.last_stable, offsets_.log_start);
  if (!read(Isolation::kReadCommitted, offsets_.log_start, stable) ||
      !read(Isolation::kLogEnd, stable, offsets_.log_end)) {
    return false;
  }
  pass_gone(offsets_.log_end);
  if (!epochs_.empty()) count_check(Invariant::kValueChanged);
  if (!history_.gone.empty() || !history_.refused.empty()) count_check(Invariant::kCameBack);
  return true;
}

void LogCheck::pass_gone(Offset offset) {
  while (count_ < history_.batches.size() && history_.batches[count_].last_offset() < offset &&
         may_be_gone(count_)) {
    ++count_;
  }
}

bool LogCheck::read(Isolation isolation, Offset from, Offset end) {
  FetchRequest request;
  request.isolation = isolation;
  request.offset = from;
  while (request.offset < end) {
    const Result<FetchPage> page = log_.fetch(request, buffer_);
    if (!page.ok()) {
      const Error& error = page.error();
      if (error.code == ErrorCode::kOffsetGap && error.offset > request.offset) {
        request.offset = error.offset;
        continue;
      }
      if (error.code == ErrorCode::kDamaged && is_damage_reported()) return true;
      add_violation(
          Invariant::kAcknowledgedLost,
          "a fetch at offset " + std::to_string(request.offset) + " fails: " + to_string(error));
      return false;
    }
    aborting_.clear();
    std::size_t aborted = 0;
    for (const RecordBatchView& batch : page->batches()) {
      if (!take(batch)) return false;
      if (isolation != Isolation::kReadCommitted) continue;
      // Applies the list of aborted transactions as a consumer does.
      const BatchHeader& header = batch.header();
      for (; aborted < page->aborted().size() &&
             page->aborted()[aborted].first_offset <= header.last_offset();
           ++aborted) {
        aborting_.push_back(page->aborted()[aborted]);
      }
      const auto aborts = std::find_if(
          aborting_.begin(), aborting_.end(),
          [&](const AbortedRange& range) { return range.producer_id == header.producer_id; });
      const BatchKind kind = history_.batches[count_ - 1].sent.batch_kind;
      if (kind == BatchKind::kAbort && aborts != aborting_.end()) aborting_.erase(aborts);
      if (kind != BatchKind::kData || header.record_count == 0) continue;
      if (header.is_transactional() && aborts != aborting_.end()) continue;
      visible_.push_back(count_ - 1);
    }
    if (page->next_offset <= request.offset) {
      // The embedder's high watermark may be inside a batch, which is then invisible.
      const bool ends_behind =
          count_ < history_.batches.size() && history_.batches[count_].last_offset() >= end;
      if (isolation == Isolation::kReadCommitted && ends_behind) return true;
      add_violation(Invariant::kAcknowledgedLost,
                    "a fetch at offset " + std::to_string(request.offset) + " makes no progress");
      return false;
    }
    request.offset = page->next_offset;
  }
  return true;
}

/// Offsets, producer and sequence never change. Compaction keeps the last record of a key and at
/// least the header of a producer's last batch, and gives a marker without data a delete horizon.
bool LogCheck::is_rewritten(const BatchHeader& header) const {
  if (count_ == history_.batches.size()) return false;
  const SentBatch& batch = history_.batches[count_];
  const Event& sent = batch.sent;
  const bool is_same =
      header.base_offset == batch.first_offset && header.last_offset() == batch.last_offset() &&
      header.producer_id == sent.producer_id && header.producer_epoch == sent.epoch &&
      header.base_sequence == sent.base_sequence;
  if (!is_same || batch.last_offset() >= history_.compacted) return false;
  if (sent.batch_kind != BatchKind::kData) return header.has_delete_horizon();
  return header.record_count == 0 ? may_be_gone(count_)
                                  : header.record_count == 1 && sent.records > 1;
}

/// Returns false if the log's next batch is not the history's next one.
bool LogCheck::take(const RecordBatchView& batch) {
  const Offset offset = batch.header().base_offset;
  const std::uint64_t content = content_of(batch.bytes());
  const std::vector<SentBatch>& batches = history_.batches;
  pass_gone(offset);
  if (is_rewritten(batch.header())) {
    ++count_;
    epochs_.push_back({batch.header().last_offset(), batch.header().leader_epoch});
    return true;
  }
  if (count_ < batches.size() && batches[count_].sent.content == content &&
      batches[count_].first_offset == offset &&
      batches[count_].sent.bytes == batch.bytes().size()) {
    ++count_;
    epochs_.push_back({batch.header().last_offset(), batch.header().leader_epoch});
    return true;
  }
  const auto same = std::find_if(batches.begin(), batches.end(), [&](const SentBatch& sent) {
    return sent.sent.content == content;
  });
  if (same != batches.end() && same->first_offset == offset) {
    add_violation(Invariant::kHole,
                  "offset " + std::to_string(offset) + " is served, but not what lies before it: " +
                      std::to_string(batches[count_].first_offset) + " is missing");
  } else if (same != batches.end()) {
    add_violation(Invariant::kHole, "what was sent as offset " +
                                        std::to_string(same->first_offset) +
                                        " is served at offset " + std::to_string(offset));
  } else {
    explain_extra(content, offset);
  }
  return false;
}

/// A batch that the history does not expect at all.
void LogCheck::explain_extra(std::uint64_t content, Offset offset) {
  const auto illegal =
      std::find_if(history_.illegal.begin(), history_.illegal.end(),
                   [&](const SentBatch& sent) { return sent.sent.content == content; });
  if (illegal != history_.illegal.end()) {
    const bool fenced = illegal->broken_rule == BrokenRule::kFenced;
    add_violation(fenced ? Invariant::kFencedWrote : Invariant::kSequenceTwice,
                  "offset " + std::to_string(offset) + " is from producer " +
                      std::to_string(illegal->sent.producer_id) + ", epoch " +
                      std::to_string(illegal->sent.epoch) + ", sequence " +
                      std::to_string(illegal->sent.base_sequence) +
                      (fenced ? ", which is fenced" : ", out of order"));
  } else if (holds(history_.gone, content)) {
    add_violation(Invariant::kCameBack,
                  "offset " + std::to_string(offset) + " holds a batch that was truncated");
  } else if (holds(history_.refused, content)) {
    add_violation(Invariant::kCameBack,
                  "offset " + std::to_string(offset) + " holds a batch that was rejected");
  } else {
    add_violation(Invariant::kValueChanged,
                  "offset " + std::to_string(offset) + " holds a batch that was not sent there");
  }
}

void LogCheck::check_count() {
  const std::vector<SentBatch>& batches = history_.batches;
  if (guarantee_.acknowledged > first_) count_check(Invariant::kAcknowledgedLost);
  if (guarantee_.shown > std::max(first_, guarantee_.acknowledged))
    count_check(Invariant::kReadLost);
  count_check(Invariant::kHole);
  if (count_ < guarantee_.acknowledged) {
    add_violation(is_damaged() ? Invariant::kDamageSilent : Invariant::kAcknowledgedLost,
                  "acknowledged offset " + std::to_string(batches[count_].first_offset) +
                      " is lost, the log ends at " + std::to_string(offsets_.log_end));
  } else if (count_ < guarantee_.shown) {
    add_violation(Invariant::kReadLost,
                  "offset " + std::to_string(batches[count_].first_offset) +
                      ", which was visible to readers, is lost, the log ends at " +
                      std::to_string(offsets_.log_end));
  }
  for (std::size_t i = first_; i < std::min(count_, guarantee_.acknowledged); ++i)
    out_.acknowledged_checked += static_cast<std::uint64_t>(batches[i].sent.records);
  const Offset end = history_.end_of(count_, offsets_.log_start);
  const Offset next = count_ < batches.size() ? batches[count_].first_offset : history_.end;
  if (offsets_.log_end != end && offsets_.log_end != std::max(end, next)) {
    add_violation(Invariant::kHole, "the log end is " + std::to_string(offsets_.log_end) +
                                        ", the last batch ends at " + std::to_string(end));
  }
}

void LogCheck::check_watermarks() {
  count_check(Invariant::kWatermarkBack);
  const Shown& shown = history_.shown;
  const auto back = [&](const char* what, Offset from, Offset to) {
    if (to >= from) return;
    add_violation(Invariant::kWatermarkBack, std::string(what) + " went back from " +
                                                 std::to_string(from) + " to " +
                                                 std::to_string(to));
  };
  // A truncate_fully may lower the log start, but deleted records must not reappear.
  const bool restarts = history_.restarting == offsets_.log_start && count_ == first_;
  if (!restarts) back("log start", history_.log_start, offsets_.log_start);
  if (offsets_.log_start > history_.log_start_requested) {
    add_violation(Invariant::kAcknowledgedLost,
                  "log start is " + std::to_string(offsets_.log_start) + ", it was moved to " +
                      std::to_string(history_.log_start_requested) + " at most");
  }
  if (history_.keeps_shown(options_.crash)) {
    back("log start", shown.log_start, offsets_.log_start);
    back("high watermark", shown.high_watermark, offsets_.high_watermark);
    back("last stable offset", shown.last_stable, offsets_.last_stable);
  }
  if (history_.visibility == Visibility::kEmbedder) {
    const Offset most = std::max(history_.raised, offsets_.log_start);
    if (offsets_.high_watermark > most) {
      add_violation(Invariant::kWatermarkBack,
                    "high watermark is " + std::to_string(offsets_.high_watermark) +
                        ", the embedder never raised it above " + std::to_string(most));
    }
    return;
  }
  // The log has become durable, and batches that readers saw earlier are still being synced.
  if (options_.running && history_.shown_unsynced) return;
  const bool only_durable = options_.running && history_.visibility == Visibility::kDurable;
  const Offset visible = only_durable ? offsets_.durable_end : offsets_.log_end;
  if (offsets_.high_watermark != visible) {
    add_violation(Invariant::kLsoWrong,
                  "high watermark is " + std::to_string(offsets_.high_watermark) +
                      (options_.running ? " with nothing in flight" : " after recovery") +
                      ", the visible end " + std::to_string(visible));
  }
}

/// REQUIRES: check_state ran, which replays.
void LogCheck::check_visible() {
  if (count_ > first_) count_check(Invariant::kAbortedVisible);
  std::size_t at = 0;
  for (std::size_t i = first_; i < count_; ++i) {
    const SentBatch& batch = history_.batches[i];
    const bool shown = at < visible_.size() && visible_[at] == i;
    if (shown) ++at;
    if (batch.last_offset() >= offsets_.last_stable) {
      if (!shown) continue;
      add_violation(Invariant::kAbortedVisible, "offset " + std::to_string(batch.first_offset) +
                                                    " is visible above the last stable offset " +
                                                    std::to_string(offsets_.last_stable));
      return;
    }
    const Fate fate = replay_.fates()[i].fate;
    if (shown == (fate == Fate::kPlain || fate == Fate::kCommitted)) continue;
    if (!shown && may_be_gone(i)) continue;
    add_violation(Invariant::kAbortedVisible,
                  "offset " + std::to_string(batch.first_offset) +
                      (shown ? " of an aborted or open transaction is visible to read_committed"
                             : " is committed and not visible to read_committed"));
    return;
  }
}

void LogCheck::check_lookups() {
  constexpr std::size_t kSamples = 4;
  const std::size_t batches = count_ - first_;
  if (batches == 0) return;
  FetchRequest request;
  request.isolation = Isolation::kLogEnd;
  request.bytes_max = 1;
  auto draw = static_cast<std::size_t>(offsets_.log_end);
  for (std::size_t i = 0; i < std::min(kSamples, batches); ++i) {
    draw = draw * 6364136223846793005U + 1442695040888963407U;
    const std::size_t place = first_ + (draw >> 33U) % batches;
    if (may_be_gone(place)) continue;
    count_check(Invariant::kIndexWrong);
    const SentBatch& wanted = history_.batches[place];
    request.offset = std::max(wanted.last_offset(), offsets_.log_start);
    const Result<FetchPage> page = log_.fetch(request, buffer_);
    if (page.ok() && page->batches().size() == 1 &&
        page->batches().front().header().base_offset == wanted.first_offset) {
      continue;
    }
    const std::string what = page.ok() ? "finds another batch" : to_string(page.error());
    add_violation(Invariant::kIndexWrong,
                  "a fetch at offset " + std::to_string(request.offset) + ": " + what);
    return;
  }
}

void LogCheck::check_timestamps() {
  constexpr std::size_t kSamples = 2;
  const std::vector<SentBatch>& batches = history_.batches;
  if (count_ <= first_ || history_.compacted > 0) return;  // the first one may be gone
  const std::size_t there = count_ - first_;
  auto draw = static_cast<std::size_t>(offsets_.log_end) + 1;
  for (std::size_t i = 0; i < kSamples; ++i) {
    draw = draw * 6364136223846793005U + 1442695040888963407U;
    const TimestampMs wanted = batches[first_ + (draw >> 33U) % there].sent.timestamp;
    if (wanted < 0) continue;
    std::size_t expected = first_;
    while (batches[expected].sent.timestamp < wanted)
      ++expected;
    // The model knows neither which record has the largest timestamp nor whether it remains.
    if (batches[expected].first_offset < offsets_.log_start) continue;
    count_check(Invariant::kIndexWrong);
    const Result<TimestampOffset> found = log_.offset_for_timestamp(wanted, Isolation::kLogEnd);
    if (found.ok() && found->offset >= batches[expected].first_offset &&
        found->offset <= batches[expected].last_offset() && found->timestamp >= wanted) {
      continue;
    }
    add_violation(Invariant::kIndexWrong,
                  "timestamp " + std::to_string(wanted) + " is at offset " +
                      std::to_string(batches[expected].first_offset) + " or just after it, found " +
                      (found.ok() ? std::to_string(found->offset) : to_string(found.error())));
    return;
  }
}

}  // namespace oncelog::torture
