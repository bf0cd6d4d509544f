// Takes the state of a log on its shard.
#include "txn/tiering/tier_state.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "txn/log/remote/remote_services.h"

namespace oncelog {

std::optional<std::size_t> TierState::next_upload(Offset from) const {
  const std::vector<std::shared_ptr<LogSegment>>& segments = list->segments;
  for (std::size_t i = list->floor(from); i + 1 < segments.size(); ++i) {
    if (segments[i + 1]->base_offset() > local.last_stable) break;
    if (segments[i]->size() > 0 && segments[i]->next_offset() > from) return i;
  }
  return std::nullopt;
}

/// Counts from the last upload, which survives a restart and does not depend on record timestamps.
/// While a sealed segment waits, another roll would only make small segments.
bool TierState::is_roll_due(const RemoteServices& services) const {
  const std::int64_t wait_ms = services.options().upload_wait_ms_max;
  const std::vector<std::shared_ptr<LogSegment>>& segments = list->segments;
  if (wait_ms < 0 || !may_upload() || segments.back()->size() == 0 ||
      local.last_stable <= copy->end)
    return false;
  if (segments.size() > 1 && segments[segments.size() - 2]->next_offset() > copy->end) return false;
  return copy->segments.empty() ||
         std::abs(services.io().clock().wall_ms() - copy->segments.back().upload_ms) >= wait_ms;
}

Error not_tiered_error(const LogCore& log) {
  return make_error(ErrorCode::kInvalidArgument, "the log does not set remote.storage.enable")
      .at(log.directory());
}

bool may_inherit_objects(const LogCore& log) {
  if (log.remote_services().options().store == nullptr || !log.manifest_copy().sync()->consent())
    return false;
  const LogOptions options = log.options();
  return options.remote_delete_on_disable && !log.topic_id().empty() &&
         options.effective_visibility() == Visibility::kEmbedder;
}

Result<TierState> observe_tiers(const LogCore& log) {
  ONCELOG_TRY(log.check_writable_now());
  const ManifestCopy& copy = log.manifest_copy();
  if (Status settled = copy.check_not_switching(); !settled.ok())
    return std::move(settled).error().at(log.directory());
  TierState state{copy.stored(),       copy.is_tiered(),     copy.needs_restart(),
                  log.leading_epoch(), log.view().offsets(), log.view().segments(),
                  log.options(),       log.epochs(),         copy.is_paused()};
  state.is_sole = state.leader_epoch && !log.embedder_sets_high_watermark();
  state.standing = copy.standing();
  state.limits = copy.limits();
  state.consent = copy.sync()->consent();
  if (state.is_tiered) state.expired_end = std::min(log.retention().expired_end(), state.copy->end);
  return state;
}

Status check_not_cancelled(const LogCore& log, const std::stop_token& stop) {
  ONCELOG_TRY(log.check_writable_now());
  return stop.stop_requested() ? Status(cancelled_error(log.directory())) : Status();
}

bool is_sync_due(const LogCore& log) {
  if (log.manifest_copy().stored() == nullptr) {
    return may_inherit_objects(log) && !log.manifest_copy().sync()->is_current() &&
           log.leading_epoch() && log.check_writable_now().ok();
  }
  const Result<TierState> state = observe_tiers(log);
  if (!state.ok()) return false;
  if (!state->is_tiered || !log.manifest_copy().sync()->is_current() ||
      state->copy->end < state->local.local_start.offset)
    return true;
  if (state->mode() == TierMode::kOn && log.manifest_copy().is_held()) return true;
  if (state->is_replica() && log.manifest_copy().sync()->history == BucketHistory::kUnknown)
    return true;
  const Offset audited_end = log.manifest_copy().sync()->audited_end;
  if (state->expired_end > std::max(audited_end, state->local.local_start.offset)) return true;
  if (!state->leader_epoch) return log.retention().awaits_upload();
  return (state->may_upload() && state->next_upload(state->copy->end)) ||
         state->is_roll_due(log.remote_services());
}

Result<RemoteManifest::LastBatch> read_last_batch(const LogCore& log, Offset last_offset) {
  FetchBuffer buffer;
  const FetchRequest request{
      .offset = last_offset, .bytes_max = 0, .isolation = Isolation::kLogEnd};
  const Result<FetchPage> page = log.fetch_local(request, buffer);
  if (!page.ok() && page.error().code == ErrorCode::kOffsetOutOfRange)
    return make_error(ErrorCode::kBusy, "records were deleted meanwhile; retry")
        .at(log.directory());
  ONCELOG_TRY(page.status());
  if (page->batches().empty()) return RemoteManifest::LastBatch{};
  const BatchHeader& header = page->batches().front().header();
  return RemoteManifest::LastBatch{header.last_offset(), header.leader_epoch, header.crc};
}

}  // namespace oncelog
