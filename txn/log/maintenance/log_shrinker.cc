// When a log is rolled and compacted, and how often in a row.
#include "txn/log/maintenance/log_shrinker.h"

#include <algorithm>
#include <utility>

#include "txn/log/settings/listed_settings.h"

namespace oncelog {
namespace {

constexpr std::int64_t kShrinkBytesMin = 1 << 20;

std::int64_t overhead_per_key(std::int64_t bytes, const LiveState& state) {
  return std::clamp<std::int64_t>((bytes - state.bytes) / std::max<std::int64_t>(state.keys, 1), 0,
                                  LogShrinker::kTransactionBytes);
}

bool is_far_above(std::int64_t bytes, std::int64_t expected) {
  return bytes > expected + std::max(expected, kShrinkBytesMin) / 4;
}

}  // namespace

std::int64_t LogShrinker::bytes_below(Offset end) const {
  std::int64_t bytes = 0;
  for (const std::shared_ptr<LogSegment>& segment : log_.segments.all()) {
    if (segment->base_offset() < end) bytes += segment->size();
  }
  return bytes;
}

std::int64_t LogShrinker::compacted_bytes(const LiveState& live) const {
  return live.bytes + live.keys * overhead_per_key_;
}

std::int64_t LogShrinker::needed_bytes() const {
  return std::max({kShrinkBytesMin, compacted_bytes(hint_.value().live), stuck_bytes_});
}

/// A pass writes a copy of the state. If the writer took that space, the log could never shrink.
bool LogShrinker::is_space_short() const {
  return hint_.value().free_bytes < 3 * needed_bytes() || log_.env.data_dir->reserve().is_full();
}

bool LogShrinker::is_outgrown() const {
  constexpr std::int64_t kRewritesPerByteMax = 8;
  if (!log_.metadata.options().cleanup_compact) return false;
  if (hint_) {
    const std::int64_t needed = needed_bytes();
    return bytes_below(kUnlimited) > needed + (is_space_short() ? needed / 2 : needed);
  }
  if (!log_.lifecycle.is_open() || log_.lifecycle.read_only()) return false;
  const std::int64_t active_bytes = log_.segments.active()->size();
  if (log_.segments.all().size() == 1) return active_bytes >= kShrinkBytesMin;
  const Cleanable range = compactor_.cleanable();
  return active_bytes + range.dirty_bytes >=
         std::max(kShrinkBytesMin, range.clean_bytes / kRewritesPerByteMax);
}

Offset LogShrinker::compacted_end() const {
  if (log_.lifecycle.has_ended()) return 0;
  const Offset cleaned_to = log_.env.data_dir->cleaned_to(log_.metadata.name()).value_or(0);
  Offset end = 0;
  for (const std::shared_ptr<LogSegment>& segment : log_.segments.all()) {
    if (segment->base_offset() <= cleaned_to) end = segment->base_offset();
  }
  return end;
}

void LogShrinker::on_restored(Offset end, const LiveState& kept) {
  if (log_.lifecycle.has_ended()) return;
  if (kept.keys > 0) overhead_per_key_ = overhead_per_key(bytes_below(end), kept);
  // Otherwise each short run would roll the log for a pass that can remove nothing.
  stuck_lag_ms_ = log_.metadata.options().min_compaction_lag_ms;
  if (stuck_lag_ms_ > 0) stuck_bytes_ = bytes_below(log_.segments.active()->base_offset());
}

void LogShrinker::keep_pace(const Hint& hint, const Done& resume) {
  if (waiter_) std::exchange(waiter_, nullptr)({});  // of a writer that this one has fenced
  hint_ = hint;
  waiter_ = resume;
  start_or_resume(true);
}

void LogShrinker::on_other_pass_ended() {
  if (!waiter_) return;
  // The pass must release the log first.
  log_.env.route->post([this, self = log_.tasks.keep_alive()] {
    if (waiter_) start_or_resume(true);
  });
}

/// Whether a pass can now remove the `stuck_bytes_`.
bool LogShrinker::has_obstacle_ended() const {
  if (log_.metadata.options().min_compaction_lag_ms < stuck_lag_ms_) return true;
  // A pass includes a segment only once these files are saved.
  return is_obstacle_temporary_ && !log_.background.is_failing(BackgroundTask::kIndexes) &&
         !log_.background.is_failing(BackgroundTask::kEpochs);
}

void LogShrinker::start_or_resume(bool may_start) {
  if (log_.lifecycle.has_ended()) return std::exchange(waiter_, nullptr)({});
  const LogOptions& options = log_.metadata.options();
  const std::int64_t bytes = bytes_below(kUnlimited);
  // A topic that keeps its tombstones is meant for other readers too, and keeps its schedule.
  const bool keeps_schedule = options.delete_retention_ms != 0;
  stuck_bytes_ = keeps_schedule || has_obstacle_ended() ? 0 : std::min(stuck_bytes_, bytes);
  const bool is_at_limit = bytes > 3 * needed_bytes();
  if (keeps_schedule && is_at_limit) {
    warn_of_growth("delete.retention.ms=" + std::to_string(options.delete_retention_ms) +
                   " keeps its tombstones; if no other reader needs them, " +
                   remedy_for({"delete.retention.ms=0", "file.delete.delay.ms=0"}));
  }
  const bool must_wait = hint_.value().always_waits || is_space_short() || is_at_limit;
  // While a backup holds the segments, a pass would only roll the log.
  const bool is_wanted = may_start && !is_running_ && !keeps_schedule && is_outgrown() &&
                         !log_.gate.has_pinning_backup();
  const bool has_other_pass =
      log_.gate.blocker(LogOperation::kCompaction) == LogOperation::kCompaction;
  if (is_wanted && has_other_pass && must_wait) return;  // until `on_other_pass_ended`
  const auto run = [this](const Done& done) {
    is_running_ = true;
    log_.tasks.start(shrink(hint_.value().live), [this, done](const Status& status) {
      is_running_ = false;
      done(status);
      if (log_.lifecycle.is_open()) reaper_.begin_removal();
      if (waiter_) start_or_resume(false);
    });
  };
  if (is_wanted && !has_other_pass) log_.background.start(BackgroundTask::kCompaction, run);
  if (!waiter_ || (is_running_ && must_wait)) return;
  const Done resume = std::exchange(waiter_, nullptr);
  if (keeps_schedule || !is_space_short()) return resume({});
  reaper_.remove_now([resume](const Status&) { resume({}); });  // it reports a failure
}

Task<Status> LogShrinker::shrink(LiveState live) {
  CompactionRequest request{.rolls_first = true};
  // Each pass rewrites all that the earlier ones have kept, so a map that is too small costs
  // quadratic time. A size that someone has chosen is still a limit.
  constexpr std::int64_t kMapBytesPerKey = 34;  // 30, and an eighth more for the erased keys
  if (log_.metadata.options().cleaner_memory_bytes_max == LogOptions().cleaner_memory_bytes_max)
    request.map_bytes_min = kMapBytesPerKey * live.keys;
  if (log_.env.data_dir->reserve().is_full()) {
    ONCELOG_CO_TRY(co_await make_room(compacted_bytes(live)));
    request.has_room = true;
  }
  Offset roll = kNoOffset;
  for (int complete_passes = 0;; request.rolls_first = false) {
    const Result<CompactionResult> pass = co_await compactor_.compact(request);
    ONCELOG_CO_TRY(pass.status());
    if (request.rolls_first) roll = compactor_.last_roll();
    // The pass must release the log first.
    co_await completion<Signal>([&](const auto& then) { log_.env.route->post(then); });
    if (log_.lifecycle.has_ended()) co_return Status();
    if (request.has_room)  // the next pass needs the space of the replaced segments
      ONCELOG_CO_TRY(co_await completion([&](const Done& done) { reaper_.remove_now(done); }));
    // The map was too small.
    if (pass->cleaned_from < pass->cleaned_to && pass->cleaned_to < pass->cleanable_to) continue;
    const std::int64_t left = bytes_below(roll);
    if (pass->cleaned_to >= roll && needs_next_pass(live, ++complete_passes, left)) continue;
    stuck_bytes_ = 0;
    if (is_far_above(left, std::max(kShrinkBytesMin, compacted_bytes(live))))
      back_off(*pass, roll, left);
    co_return Status();
  }
}

/// On a full disk, takes the space for a copy of `bytes` from the reserve.
Task<Status> LogShrinker::make_room(std::int64_t bytes) {
  constexpr std::int64_t kSmallFilesBytes = 128 << 10;
  const std::int64_t room = bytes + bytes / 16 + kSmallFilesBytes;  // with the indexes
  Reserve& reserve = log_.env.data_dir->reserve();
  bool fits = false;
  const auto release = [&] {
    fits = reserve.release_spare_bytes(room);
    return Status();
  };
  ONCELOG_CO_TRY(co_await log_.tasks.on_executor(release));
  if (fits) co_return Status();
  const std::string& directory = log_.metadata.directory();
  co_return make_error(ErrorCode::kDiskFull,
                       "the disk is full, and its reserve cannot spare the " +
                           std::to_string(room) +
                           " bytes for a copy of the live records; free that much, stop the "
                           "program and run `oncelog compact " +
                           shell_word(directory) + '`')
      .at(directory);
}

/// One pass removes old values. A tombstone needs two, and the marker of removed records three.
/// After the last, the `left` bytes show the overhead.
bool LogShrinker::needs_next_pass(const LiveState& live, int number, std::int64_t left) {
  constexpr int kPassesMax = 3;
  if (number < kPassesMax && is_far_above(left, compacted_bytes(live))) return true;
  const std::int64_t overhead = overhead_per_key(left, live);
  if (number == kPassesMax || overhead < overhead_per_key_) overhead_per_key_ = overhead;
  return false;
}

/// Counts the bytes that the passes have left as state, so the next roll waits until they double or
/// the obstacle has ended.
void LogShrinker::back_off(const CompactionResult& pass, Offset roll, std::int64_t left) {
  stuck_bytes_ = left;
  stuck_lag_ms_ = log_.metadata.options().min_compaction_lag_ms;
  is_obstacle_temporary_ = false;
  const Offset last_stable = log_.segments.view().offsets().last_stable;
  if (stuck_lag_ms_ > 0) {
    warn_of_growth("min.compaction.lag.ms=" + std::to_string(stuck_lag_ms_) +
                   " keeps its recent records; if no other reader needs them, " +
                   remedy_for({"min.compaction.lag.ms=0"}));
  } else if (!pass.skipped.empty()) {
    warn_of_growth("compaction skips unreadable data: " + pass.skipped.front().what);
  } else if (pass.cleanable_to >= roll) {
    warn_of_growth("a complete compaction has left " + std::to_string(left) +
                   " bytes; look for another writer's records or record headers");
  } else if (last_stable < roll) {
    warn_of_growth("compaction cannot pass another writer's open transaction at offset " +
                   std::to_string(last_stable));
  } else {
    // A backup, a transaction that has ended since, or a failed save, which the log has reported.
    is_obstacle_temporary_ = true;
  }
}

void LogShrinker::warn_of_growth(const std::string& obstacle) {
  if (std::exchange(has_warned_, true)) return;
  log_.env.notify(StoreEvent::Kind::kWarning, log_.metadata.name(),
                  "the changelog has " + std::to_string(bytes_below(kUnlimited)) + " bytes for " +
                      std::to_string(hint_.value().live.bytes) + " bytes of state, because " +
                      obstacle);
}

std::string LogShrinker::remedy_for(const std::vector<std::string>& settings) const {
  std::string names;
  for (const std::string& setting : settings)
    names += (names.empty() ? "" : " and ") + setting;
  return "set " + names + ": " + configuration_advice(log_.metadata.directory(), settings);
}

}  // namespace oncelog
