// Object names begin with the base offset, and the manifest sorts after them.
#include "txn/tiering/object_listing.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

#include "txn/log/remote/manifest.h"

namespace oncelog {

Result<ObjectListing> ObjectListing::read(const Bucket& bucket, const RemoteManifest& manifest,
                                          Offset from) {
  const RemoteSegment* const first = find_remote_segment(manifest, from);
  ObjectListing listing;
  ONCELOG_TRY_ASSIGN(listing.objects_, bucket.list(first != nullptr ? first->name : ""));
  if (listing.size_of(std::string(kManifestObject)) >= 0) return listing;
  return make_error(ErrorCode::kRemoteUnavailable,
                    "the bucket returned the manifest, but does not list it")
      .at(bucket.url_of(kManifestObject));
}

std::int64_t ObjectListing::size_of(const std::string& name) const {
  const auto found = std::ranges::lower_bound(objects_, name, {}, &ObjectEntry::key);
  return found != objects_.end() && found->key == name ? found->size : -1;
}

UnlistedObjects ObjectListing::unlisted_by(const RemoteManifest& manifest) const {
  std::set<std::string_view> listed;
  for (const RemoteSegment& segment : manifest.segments)
    listed.insert(segment.name);
  UnlistedObjects unlisted;
  for (const ObjectEntry& object : objects_) {
    const std::string_view name = std::string_view(object.key).substr(0, object.key.find('.'));
    const std::optional<std::int64_t> serial = serial_of_object(name);
    if (!serial || listed.contains(name)) continue;
    if (*serial <= manifest.serial) {
      unlisted.garbage.push_back(object.key);
    } else {
      unlisted.has_undecided = true;
    }
  }
  return unlisted;
}

const RemoteSegment* ObjectListing::first_incomplete(const RemoteManifest& manifest,
                                                     Offset from) const {
  for (const RemoteSegment& segment : manifest.segments) {
    if (segment.end_offset <= from) continue;
    if (size_of(segment.name + std::string(kBatchesSuffix)) < segment.bytes ||
        size_of(segment.name + std::string(kBlockTableSuffix)) <= 0 ||
        size_of(segment.name + std::string(kSnapshotSuffix)) <= 0)
      return &segment;
  }
  return nullptr;
}

}  // namespace oncelog
