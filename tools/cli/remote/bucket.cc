// Lists a bucket's logs, and formats them as text and JSON.
#include "tools/cli/remote/bucket.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "tools/common/cli.h"
#include "tools/common/text.h"
#include "tools/common/times.h"

namespace oncelog::tools::remote {

Result<Bucket> read_bucket(const ObjectStoreSettings& settings,
                           const std::vector<std::string>& topics) {
  if (settings.url.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--url is required; give the value of remote.storage.url");
  }
  Bucket bucket;
  ONCELOG_TRY_ASSIGN(bucket.store, make_object_store(settings));
  for (const std::string& warning : object_store_warnings(settings))
    print_error(text("warning: {}", warning));
  const Progress progress(text("listing {}", bucket.store->location()));
  ONCELOG_TRY_ASSIGN(bucket.logs, list_remote_logs(*bucket.store));
  for (const std::string& topic : topics) {
    const auto has_topic = [&](const RemoteLog& log) { return log.id.name.topic == topic; };
    if (std::ranges::any_of(bucket.logs, has_topic)) continue;
    return make_error(ErrorCode::kNotFound, text("the bucket has no topic \"{}\"", topic))
        .at(bucket.store->location());
  }
  std::erase_if(bucket.logs, [&](const RemoteLog& log) {
    return !topics.empty() && std::ranges::count(topics, log.id.name.topic) == 0;
  });
  std::sort(bucket.logs.begin(), bucket.logs.end(), [](const RemoteLog& a, const RemoteLog& b) {
    return std::tie(a.id.name, a.id.topic_id) < std::tie(b.id.name, b.id.topic_id);
  });
  return bucket;
}

Status require_logs(const Bucket& bucket) {
  if (!bucket.logs.empty()) return {};
  return make_error(ErrorCode::kNotFound, "the bucket has no logs; check --url and its prefix")
      .at(bucket.store->location());
}

std::int64_t uploaded_bytes(const RemoteManifest& manifest) {
  std::int64_t bytes = 0;
  for (const RemoteSegment& segment : manifest.segments)
    bytes += segment.bytes;
  return bytes;
}

TimestampMs last_upload_ms(const RemoteManifest& manifest) {
  return manifest.segments.empty() ? kNoTimestamp : manifest.segments.back().upload_ms;
}

std::string prefix_of(const RemoteLogId& id) {
  return text("{}/{}", to_string(id.name), id.topic_id);
}

Error manifest_error(const RemoteLog& log) {
  if (log.manifest.error().code != ErrorCode::kNotFound) return log.manifest.error();
  return make_error(ErrorCode::kRemoteCorrupt,
                    "the log has objects but no manifest, which was lost or is being deleted")
      .at(prefix_of(log.id));
}

std::string describe(const RemoteLog& log) {
  if (!log.manifest.ok())
    return log.manifest.error().code == ErrorCode::kNotFound ? "no manifest" : "invalid manifest";
  const RemoteManifest& manifest = *log.manifest;
  if (manifest.segments.empty()) return text("no segments, end offset {}", manifest.end);
  return text("{}, {}, {}, last upload {}", offset_range_text(manifest.start, manifest.end - 1),
              count_text(manifest.segments.size(), "segment"),
              count_text(uploaded_bytes(manifest), "byte"), utc_text(last_upload_ms(manifest)));
}

Json describe_as_json(const RemoteLog& log) {
  Json out = Json::object({{"topic", log.id.name.topic},
                           {"partition", log.id.name.partition},
                           {"topicId", log.id.topic_id}});
  if (!log.manifest.ok()) {
    out.set("error", to_string(manifest_error(log)));
    return out;
  }
  const RemoteManifest& manifest = *log.manifest;
  out.set("logStartOffset", manifest.start);
  out.set("remoteEndOffset", manifest.end);
  out.set("segments", manifest.segments.size());
  out.set("bytes", uploaded_bytes(manifest));
  out.set("lastUploadMs", last_upload_ms(manifest));
  out.set("writerEpoch", manifest.writer_epoch);
  out.set("serial", manifest.serial);
  return out;
}

}  // namespace oncelog::tools::remote
