// A listing would not show a corrupt object, or a missing permission to read.
#include "tools/broker/replication/uploaded_range_check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/context.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kUploadedRangePool = "<uploaded range>";
constexpr std::int64_t kRangeCheckPauseMsMax = 60'000;

Status verify_uploaded_range(ObjectStore* bucket, const RemoteLogId& log, Offset start, Offset end,
                             const std::stop_token& stop) {
  if (bucket == nullptr)
    return make_error(ErrorCode::kRemoteUnavailable, "the broker has no bucket");
  ONCELOG_TRY_ASSIGN(RemoteManifest manifest, read_remote_manifest(*bucket, log, stop));
  if (manifest.start > start || manifest.end < end) {
    return make_error(ErrorCode::kRemoteCorrupt, text("the manifest starts at {} and ends at {}",
                                                      manifest.start, manifest.end));
  }
  std::erase_if(manifest.segments, [&](const RemoteSegment& segment) {
    return segment.end_offset <= start || segment.base_offset >= end;
  });
  ONCELOG_TRY_ASSIGN(const std::vector<Error> faults,
                     verify_remote_log(*bucket, manifest, nullptr, stop));
  for (const Error& fault : faults) {
    if (!fault.path.ends_with(".snapshot")) return fault;  // a fetch needs no snapshot
  }
  return {};
}

}  // namespace

UploadedRangeCheck::UploadedRangeCheck(std::shared_ptr<ReplicationContext> context, RemoteLogId log,
                                       Offset start, Offset end)
    : context_(std::move(context)), log_(std::move(log)), start_(start), end_(end) {}

void UploadedRangeCheck::start() {
  const auto checked = [this](const Status& status) {
    const bool is_first = !std::exchange(result_, status).has_value();
    if (status.ok()) return;
    if (is_first) {
      log_event(Level::kWarn, "remote_failed", to_string(log_.name),
                text("cannot read the uploaded offsets {} to {}: {}", start_, end_ - 1,
                     to_string(status.error())));
    }
    pause_ms_ = std::min(2 * pause_ms_, kRangeCheckPauseMsMax);
    context_->loop.after(pause_ms_, context_->guard(weak_from_this(), [this] { start(); }));
  };
  ask_on(
      context_->loop, kUploadedRangePool,
      [bucket = context_->options.bucket, log = log_, first = start_, end = end_,
       stop = stop_.get_token()] {
        return verify_uploaded_range(bucket.get(), log, first, end, stop);
      },
      context_->guard(weak_from_this(), checked));
}

}  // namespace oncelog::tools::broker
