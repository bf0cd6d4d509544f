// Compares the objects of a log with its manifest.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "txn/log/remote/bucket.h"

namespace oncelog {

struct UnlistedObjects {
  std::vector<std::string> garbage;  ///< no later manifest can list them
  bool has_undecided = false;        ///< a write in flight may list others
};

class ObjectListing {
 public:
  /// Lists the objects from the segment that has `from` on, or all if there is no such segment.
  /// `manifest` must have been read from the bucket before. Blocks.
  static Result<ObjectListing> read(const Bucket& bucket, const RemoteManifest& manifest,
                                    Offset from = kNoOffset);

  UnlistedObjects unlisted_by(const RemoteManifest& manifest) const;
  /// The first segment that ends above `from`, and has a missing or truncated object; or null.
  const RemoteSegment* first_incomplete(const RemoteManifest& manifest, Offset from) const;
  /// -1 if there is no such object.
  std::int64_t size_of(const std::string& name) const;

 private:
  std::vector<ObjectEntry> objects_;
};

}  // namespace oncelog
