// The proof is a listing, as for local retention.
#include "tools/broker/cluster/uploaded_copies.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/partition_files.h"

#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Lists the objects whose keys begin with `prefix`, after that of `first`.
Result<std::map<std::string, std::int64_t>> list_sizes(ObjectStore& bucket,
                                                       const std::string& prefix,
                                                       const std::string& first,
                                                       const std::stop_token& stop) {
  std::map<std::string, std::int64_t> sizes;
  for (std::string last = prefix + first;;) {
    const Result<ObjectList> page = bucket.list(prefix, last, stop);
    if (!page.ok()) return make_error(ErrorCode::kRemoteUnavailable, to_string(page.error()));
    for (const ObjectEntry& entry : page->entries)
      sizes[entry.key] = entry.size;
    if (!page->is_truncated || page->entries.empty() || page->entries.back().key <= last)
      return sizes;
    last = page->entries.back().key;
  }
}

/// The start of the records in the directory's segments, or kUnlimited if it has none.
Result<Offset> first_stored_offset(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const auto segments,
                     list_partition_files(files, directory, PartitionFileKind::kLog));
  const auto first =
      std::ranges::find_if(segments, [](const PartitionFile& file) { return file.size > 0; });
  return first == segments.end() ? kUnlimited : first->base_offset;
}

}  // namespace

Status check_uploaded(ObjectStore* bucket, FileSystem& files, const GivenUpDirectory& directory,
                      const std::stop_token& stop) {
  ONCELOG_TRY_ASSIGN(const Offset first, first_stored_offset(files, directory.path));
  if (first >= directory.end) return {};
  Result<RemoteManifest> manifest =
      bucket != nullptr ? read_remote_manifest(*bucket, directory.log, stop)
                        : make_error(ErrorCode::kNotFound, "the broker has no bucket");
  if (!manifest.ok() && manifest.error().code != ErrorCode::kNotFound) return manifest.error();
  // Records past the manifest's end are on the other replicas' disks, unless it once listed them.
  const Result<std::optional<RemoteManifest>> read = read_manifest_copy(files, directory.path);
  const RemoteManifest copy = read.ok() ? read->value_or(RemoteManifest()) : RemoteManifest();
  if (!copy.segments.empty() && (!manifest.ok() || manifest->end < copy.end)) {
    return make_error(ErrorCode::kRemoteCorrupt,
                      text("the bucket has no manifest that reaches offset {}", copy.end));
  }
  if (!manifest.ok()) return {};
  std::erase_if(manifest->segments, [&](const RemoteSegment& segment) {
    return segment.end_offset <= std::max(first, copy.start) ||
           segment.base_offset >= directory.end;
  });
  if (manifest->segments.empty()) return {};
  const std::string prefix = text("{}/{}/", to_string(directory.log.name), directory.log.topic_id);
  ONCELOG_TRY_ASSIGN(auto sizes, list_sizes(*bucket, prefix, manifest->segments[0].name, stop));
  for (const RemoteSegment& segment : manifest->segments) {
    const std::string key = prefix + segment.name;
    if (sizes[key + ".log"] >= segment.bytes && sizes[key + ".blocks"] > 0) continue;
    // The leader may have deleted the segment since the manifest was read.
    ONCELOG_TRY_ASSIGN(const auto now, read_remote_manifest(*bucket, directory.log, stop));
    if (now.serial > manifest->serial &&
        !std::ranges::contains(now.segments, segment.name, &RemoteSegment::name))
      return check_uploaded(bucket, files, directory, stop);
    return make_error(ErrorCode::kRemoteCorrupt, text("an object of offsets {} to {} is missing",
                                                      segment.base_offset, segment.end_offset - 1))
        .at(text("{}/{}", bucket->location(), key));
  }
  return {};
}

ReassignedReplicas::ReassignedReplicas(Loop& loop, std::shared_ptr<ObjectStore> bucket,
                                       std::shared_ptr<Io> io)
    : loop_(loop), bucket_(std::move(bucket)), io_(std::move(io)), timer_(loop) {}

void ReassignedReplicas::check(GivenUpDirectory directory, std::function<bool()> is_topic_deleted,
                               Checked done) {
  waiting_.push_back({std::move(directory), std::move(is_topic_deleted), std::move(done)});
  if (waiting_.size() == 1) check_next();
}

void ReassignedReplicas::stop() {
  stop_.request_stop();
  timer_.cancel();
}

void ReassignedReplicas::check_next() {
  if (waiting_.empty() || stop_.stop_requested()) return;
  ask_on(
      loop_, kUploadedCopiesPool,
      [bucket = bucket_, io = io_, directory = waiting_.front().directory,
       stop = stop_.get_token()] {
        return check_uploaded(bucket.get(), io->files(), directory, stop);
      },
      guard(lifetime_, [this](const Status& status) { on_checked(status); }));
}

void ReassignedReplicas::on_checked(const Status& status) {
  if (stop_.stop_requested()) return;
  const bool has_outage = !status.ok() && status.error().code == ErrorCode::kRemoteUnavailable;
  if (has_outage) return wait_for_bucket(status.error());
  const Waiting checked = std::move(waiting_.front());
  waiting_.pop_front();
  check_next();
  checked.done(checked.is_topic_deleted() ? Status() : status);
}

void ReassignedReplicas::wait_for_bucket(const Error& failure) {
  std::vector<Checked> deleted;
  for (Waiting& it : std::exchange(waiting_, {})) {
    if (it.is_topic_deleted()) {
      deleted.push_back(std::move(it.done));
      continue;
    }
    if (!std::exchange(it.is_reported, true)) {
      log_event(Level::kWarn, "remote_failed", to_string(it.directory.log.name),
                text("the replica was reassigned, but {} is kept until the bucket has listed its "
                     "uploaded records; the bucket's last failure is: {}",
                     it.directory.path, to_string(failure)));
    }
    waiting_.push_back(std::move(it));
  }
  if (!waiting_.empty()) timer_.start(kUploadedCopiesRetryMs, [this] { check_next(); });
  for (const Checked& done : deleted)
    done({});
}

}  // namespace oncelog::tools::broker
