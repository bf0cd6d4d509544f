// The bucket cannot show whether a broker still uses a log, so deletion needs the topic's name, its
// id and a confirmation, and refuses a topic that was uploaded to recently.
#include "tools/cli/remote/deletion.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "tools/cli/remote/bucket.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/common/times.h"

namespace oncelog::tools::remote {
namespace {

constexpr std::int64_t kRecentUploadMs = 24 * std::int64_t{3'600'000};

Status require_no_recent_upload(const std::vector<RemoteLog>& logs) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  for (const RemoteLog& log : logs) {
    const TimestampMs upload_ms = log.manifest.ok() ? last_upload_ms(*log.manifest) : kNoTimestamp;
    if (upload_ms < io->clock().wall_ms() - kRecentUploadMs) continue;
    return make_error(ErrorCode::kPolicyViolation,
                      text("a segment was uploaded at {}, so the topic may still be in use; delete "
                           "it through its broker, or add --force if no broker has this topic id",
                           utc_text(upload_ms)))
        .at(prefix_of(log.id));
  }
  return {};
}

Status check_deletion(const DeletionArguments& arguments, const std::vector<RemoteLog>& logs) {
  if (!arguments.force) ONCELOG_TRY(require_no_recent_upload(logs));
  if (arguments.is_confirmed || arguments.dry_run) return {};
  return make_error(ErrorCode::kPolicyViolation,
                    "nothing was deleted; check that no broker or program has this topic id, and "
                    "add --yes to delete these logs permanently");
}

Status delete_one_log(ObjectStore& store, const RemoteLog& log) {
  const std::int64_t bytes = log.manifest.ok() ? uploaded_bytes(*log.manifest) : 0;
  Progress progress(text("deleting {}", prefix_of(log.id)), bytes);
  std::int64_t reported = 0;
  return delete_remote_log(store, log.id, [&](std::int64_t done, std::int64_t total) {
    const std::int64_t share = total > 0 ? bytes / total * done : 0;
    progress.advance(share - std::exchange(reported, share));
  });
}

}  // namespace

Result<int> delete_topic(const DeletionArguments& arguments) {
  if (arguments.topic.empty() || arguments.topic_id.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--topic and --topic-id are required; `oncelog remote list` shows them");
  }
  ONCELOG_TRY_ASSIGN(Bucket bucket, read_bucket(arguments.bucket, {arguments.topic}));
  std::erase_if(bucket.logs,
                [&](const RemoteLog& log) { return log.id.topic_id != arguments.topic_id; });
  if (bucket.logs.empty()) {
    return make_error(ErrorCode::kNotFound, text("no log of topic {} has the topic id {}",
                                                 arguments.topic, arguments.topic_id))
        .at(bucket.store->location());
  }
  arguments.announce();
  Status status = check_deletion(arguments, bucket.logs);
  Json logs = Json::array();
  for (const RemoteLog& log : bucket.logs) {
    if (status.ok() && !arguments.dry_run) status = delete_one_log(*bucket.store, log);
    Json item = describe_as_json(log);
    item.set("deleted", status.ok() && !arguments.dry_run);
    logs.push(std::move(item));
    if (arguments.json) continue;
    print_line("{}: {}: {}", prefix_of(log.id), status.ok() ? "deleted" : "not deleted",
               describe(log));
  }
  if (arguments.json) {
    arguments.print_json(Json::object(
        {{"ok", status.ok()}, {"url", bucket.store->location()}, {"logs", std::move(logs)}}));
  }
  ONCELOG_TRY(status);
  return int{kExitFine};
}

}  // namespace oncelog::tools::remote
