// Either copy of the identity can be lost, because the manifests restore it.
#include "txn/engine/remote/bucket_identity.h"

#include <algorithm>

#include "index/text_files.h"
#include "storage/io/entropy.h"
#include "txn/engine/datadir/data_dir.h"
#include "txn/engine/remote/root_object.h"

namespace oncelog {

std::string BucketIdentity::remembered() {
  const MutexLock lock(mutex_);
  if (!id_.empty()) return id_;
  for (const std::string& data_dir : sources_.online_data_dirs()) {
    const Result<StateText> file = kBucketIdentityFile.load(io_.files(), data_dir);
    if (file.ok()) return id_ = file->lines;
  }
  return {};
}

/// Returns whether every data directory has it.
bool BucketIdentity::remember(const std::string& id) {
  const MutexLock lock(mutex_);
  id_ = id;
  bool is_saved = true;
  for (const std::string& data_dir : sources_.online_data_dirs()) {
    const Result<StateText> file = kBucketIdentityFile.load(io_.files(), data_dir);
    if (file.ok() && file->lines == id) continue;
    is_saved = kBucketIdentityFile.save(io_.files(), data_dir, id).ok() && is_saved;
  }
  return is_saved;
}

Status BucketIdentity::check(bool was_used, const std::stop_token& stop) {
  constexpr std::size_t kProbedLogsMax = 8;
  const std::string id = remembered();
  const RootObject object{*store_, counters_, kBucketIdentityFile, stop};
  ONCELOG_TRY_ASSIGN(const RootObject::Contents found, object.read());
  if (!id.empty() && found.lines == id) return {};
  std::vector<RemoteLogId> expected = sources_.logs_with_manifests();
  if (id.empty() && expected.empty() && (found.lines || !was_used)) return {};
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
             "check remote.storage.url, and that its disk is mounted. A store without tiered "
             "logs accepts a new bucket if it starts without oncelog.bucket in its data "
             "directories")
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
