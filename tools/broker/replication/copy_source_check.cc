// A listing would not show a corrupt object, or a missing permission to read.
#include "tools/broker/replication/copy_source_check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "oncelog/remote.h"

#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/context.h"
#include "tools/broker/topics/scrubber.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kUploadedRangePool = "<uploaded range>";
// Apart from the bucket's, whose requests can hang, and from the periodic scrub, which is slow.
constexpr const char* kLeadersDiskPool = "<copy source>";
constexpr std::int64_t kSourceCheckPauseMsMax = 60'000;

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

std::shared_ptr<CopySourceCheck> CopySourceCheck::of_bucket(
    std::shared_ptr<ReplicationContext> context, const Log& log, Offset start, Offset end) {
  const auto verify = [bucket = context->options.bucket,
                       id = RemoteLogId{log.name(), log.topic_id()}, start,
                       end](const std::stop_token& stop) {
    return verify_uploaded_range(bucket.get(), id, start, end, stop);
  };
  const auto report = [name = log.name(), start, end](const Error& error) {
    log_event(
        Level::kWarn, "remote_failed", to_string(name),
        text("cannot read the uploaded offsets {} to {}: {}", start, end - 1, to_string(error)));
  };
  return std::make_shared<CopySourceCheck>(std::move(context),
                                           Source{kUploadedRangePool, verify, report})
      ->start();
}

std::shared_ptr<CopySourceCheck> CopySourceCheck::of_disk(
    std::shared_ptr<ReplicationContext> context, const std::shared_ptr<Log>& log) {
  const auto verify = [log](const std::stop_token& stop) {
    return scrub_whole_log(*log, [&stop](std::int64_t) { return !stop.stop_requested(); });
  };
  const auto report = [name = log->name()](const Error& error) {
    log_event(Level::kWarn, "tiering_paused", to_string(name),
              text("no follower is copied again until this leader's segments are verified: {}",
                   to_string(error)));
  };
  return std::make_shared<CopySourceCheck>(std::move(context),
                                           Source{kLeadersDiskPool, verify, report})
      ->start();
}

CopySourceCheck::CopySourceCheck(std::shared_ptr<ReplicationContext> context, Source source)
    : context_(std::move(context)), source_(std::move(source)) {}

std::shared_ptr<CopySourceCheck> CopySourceCheck::start() {
  const auto checked = [this](const Status& status) {
    const bool is_first = !std::exchange(result_, status).has_value();
    if (status.ok()) return;
    if (is_first) source_.report(status.error());
    pause_ms_ = std::min(2 * pause_ms_, kSourceCheckPauseMsMax);
    context_->loop.after(pause_ms_, context_->guard(weak_from_this(), [this] { start(); }));
  };
  ask_on(
      context_->loop, source_.pool,
      [verify = source_.verify, stop = stop_.get_token()] { return verify(stop); },
      context_->guard(weak_from_this(), checked));
  return shared_from_this();
}

}  // namespace oncelog::tools::broker
