// Finds out whether a server enforces the checksums and conditions of writes.
#pragma once

#include <stop_token>
#include <string>

#include "oncelog/result.h"

#include "storage/s3/s3_client.h"

namespace oncelog::s3 {

struct WriteSupport {
  Checksum checksum = Checksum::kCrc32c;
  /// Whether If-Match fails if there is no such object. MinIO creates the object instead.
  bool matches_existing_only = true;
  /// Whether If-Match works with the quotes of an ETag. Some versions of Ceph always refuse those.
  bool matches_quoted = true;

  /// The condition as the server wants it.
  PutCondition adapt(PutCondition condition) const;
};

/// A random key.
std::string make_probe_key();

/// Writes and removes a small object.
///
/// Errors:
/// - kRemoteUnavailable: a request failed, or the server accepted a write that it had to refuse.
Result<WriteSupport> probe_writes(S3Client& client, const std::string& key,
                                  const std::stop_token& stop);

}  // namespace oncelog::s3
