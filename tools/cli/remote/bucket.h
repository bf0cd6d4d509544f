// The bucket that the `oncelog remote` commands work on, and how they describe its logs.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/remote.h"
#include "oncelog/s3.h"

#include "tools/common/json.h"

namespace oncelog::tools::remote {

struct Bucket {
  std::shared_ptr<ObjectStore> store;
  std::vector<RemoteLog> logs;  ///< sorted by topic, partition and topic id
};

/// Reads the manifests, and keeps those of `topics` unless that is empty. Errors:
/// - kInvalidArgument: a setting is missing or malformed.
/// - kNotFound: one of `topics` is not in the bucket.
/// - kRemoteUnavailable: a request failed.
Result<Bucket> read_bucket(const ObjectStoreSettings& settings,
                           const std::vector<std::string>& topics = {});
/// Fails with kNotFound if there are no logs, as under a mistyped prefix.
Status require_logs(const Bucket& bucket);

std::int64_t uploaded_bytes(const RemoteManifest& manifest);
/// kNoTimestamp if the manifest lists no segment.
TimestampMs last_upload_ms(const RemoteManifest& manifest);

/// "orders-0/TOPIC_ID", the prefix of the log's objects.
std::string prefix_of(const RemoteLogId& id);
/// Why the manifest cannot be used, as kRemoteCorrupt. REQUIRES: `log.manifest` is an error.
Error manifest_error(const RemoteLog& log);
/// The log's offsets, size and last upload, or the fault of its manifest.
std::string describe(const RemoteLog& log);
Json describe_as_json(const RemoteLog& log);

}  // namespace oncelog::tools::remote
