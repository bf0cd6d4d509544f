// Either copy of the identity can be lost, because the manifests restore it.
#include "txn/log/remote/bucket_identity.h"

#include <algorithm>

#include "index/text_files.h"
#include "storage/internal/own_files.h"
#include "storage/io/entropy.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/data_dir.h"
#include "txn/log/remote/root_object.h"

namespace oncelog {
namespace {

constexpr StateFile kBucketUrlFile{.name = kBucketUrlFileName, .bytes_max = 8192};

/// Whether a log, open or not, or a deletion that the broker has noted may have objects.
bool may_use_bucket(FileSystem& files, const std::string& data_dir) {
  const Result<std::vector<DirEntry>> entries = files.list(data_dir);
  return !entries.ok() || std::ranges::any_of(*entries, [&](const DirEntry& entry) {
    const std::optional<PartitionDirectoryName> name = parse_directory_name(entry.name);
    if (!name || name->state != DirectoryState::kLive)
      return entry.name.starts_with(kDeletionNotePrefix);
    const auto copy = read_manifest_copy(files, data_dir + '/' + entry.name);
    return !copy.ok() || (copy->has_value() && (*copy)->serial > 0);
  });
}

bool save_state_if_changed(const StateFile& file, FileSystem& files, const std::string& data_dir,
                           const std::string& lines) {
  const Result<StateText> stored = file.load(files, data_dir);
  return (stored.ok() && stored->lines == lines) || file.save(files, data_dir, lines).ok();
}

}  // namespace

/// At the same URL, a bucket without the identity is more likely an empty mount point.
bool BucketIdentity::has_left_bucket() const {
  return std::ranges::none_of(sources_.online_data_dirs(), [this](const std::string& data_dir) {
    const Result<StateText> url = kBucketUrlFile.load(io_.files(), data_dir);
    const bool may_be_same = url.ok() ? url->lines == store_->location() + '\n'
                                      : url.error().code != ErrorCode::kNotFound;
    return may_be_same || may_use_bucket(io_.files(), data_dir);
  });
}

std::string BucketIdentity::remembered() {
  const MutexLock lock(mutex_);
  if (id_) return *id_;
  for (const std::string& data_dir : sources_.online_data_dirs()) {
    const Result<StateText> file = kBucketIdentityFile.load(io_.files(), data_dir);
    if (file.ok()) return id_.emplace(file->lines);
  }
  return {};
}

/// Returns whether every data directory has it.
bool BucketIdentity::remember(const std::string& id) {
  const MutexLock lock(mutex_);
  id_ = id;
  bool is_saved = true;
  for (const std::string& data_dir : sources_.online_data_dirs()) {
    is_saved =
        save_state_if_changed(kBucketIdentityFile, io_.files(), data_dir, id) &&
        save_state_if_changed(kBucketUrlFile, io_.files(), data_dir, store_->location() + '\n') &&
        is_saved;
  }
  return is_saved;
}

Status BucketIdentity::check(bool was_used, const std::stop_token& stop) {
  constexpr std::size_t kProbedLogsMax = 8;
  const std::string id = remembered();
  const RootObject object{*store_, counters_, kBucketIdentityFile, stop};
  ONCELOG_TRY_ASSIGN(const RootObject::Contents found, object.read());
  if (!id.empty() && found.lines == id) {
    if (!is_adopted_) is_adopted_ = remember(id);  // the URL may be new
    return {};
  }
  std::vector<RemoteLogId> expected = sources_.logs_with_manifests();
  if (id.empty() && expected.empty() && (found.lines || !was_used)) return {};
  if (!is_adopted_ && !was_used && expected.empty() && has_left_bucket()) {
    const MutexLock lock(mutex_);
    if (id_ == id) id_.emplace();  // a new bucket must not pass for the old one
    return {};
  }
  expected.resize(std::min(expected.size(), kProbedLogsMax));
  for (const RemoteLogId& log : expected) {
    const Result<StoredManifest> stored = Bucket(*store_, counters_, log, stop).read_manifest();
    if (!stored.ok() && stored.error().code != ErrorCode::kRemoteCorrupt) return stored.error();
    if (!stored.ok() || stored->version.empty()) continue;
    is_adopted_ = found.lines && remember(*found.lines);
    return {};
  }
  return make_error(
             ErrorCode::kRemoteUnavailable,
             "the bucket has neither the identity nor the manifests that this store expects; "
             "check remote.storage.url, and that its disk is mounted. If it is lost, turn tiering "
             "off and restart without oncelog.bucket in the data directories")
      .at(object.url());
}

Status BucketIdentity::adopt(const std::stop_token& stop) {
  if (is_adopted_) return {};
  const RootObject object{*store_, counters_, kBucketIdentityFile, stop};
  ONCELOG_TRY_ASSIGN(RootObject::Contents found, object.read());
  if (found.version.empty()) {
    std::string id = remembered();  // other members of a cluster expect it too
    if (id.empty()) {
      const std::string seed = io_.has_threads() ? system_entropy() : store_->location();
      id = to_string(make_uuid(seed, io_.clock().wall_ms(), io_.clock().monotonic_ns()));
    }
    ONCELOG_TRY_ASSIGN(found, object.replace(found, id));
  }
  if (!found.lines) {
    return make_error(
               ErrorCode::kRemoteUnavailable,
               "the bucket's identity is invalid; delete this object, and it is written again")
        .at(object.url());
  }
  is_adopted_ = remember(*found.lines);  // a full disk must not stop the uploads that free it
  return {};
}

}  // namespace oncelog
