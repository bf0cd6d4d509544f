// Distinguishes a store's bucket from an empty mount point or a mistyped prefix.
//
// A manifest has its log's topic id, and so identifies the bucket by itself. The identity is needed
// only to believe that a manifest is missing.
// FORMAT  `oncelog.bucket`, in the bucket and in each data directory: a state file with a random
// id. `oncelog.bucket-url`, in each data directory: the URL at which that was last found.
// THREADS  any thread; calls block.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/state_file.h"

#include "storage/internal/own_files.h"
#include "txn/log/remote/bucket.h"

namespace oncelog {

inline constexpr StateFile kBucketIdentityFile{.name = kBucketFileName, .bytes_max = 4096};

class BucketIdentity {
 public:
  /// The store's current state.
  struct Sources {
    std::function<std::vector<std::string>()> online_data_dirs;
    std::function<std::vector<RemoteLogId>()> logs_with_manifests;
  };

  /// Borrows the first three arguments. The other calls REQUIRE that `store` is not null.
  BucketIdentity(ObjectStore* store, RemoteCounters& counters, Io& io, Sources sources)
      : store_(store), counters_(counters), io_(io), sources_(std::move(sources)) {}

  /// Succeeds if the bucket has the remembered identity or an expected manifest, or if the store
  /// expects neither, or has left an unused bucket for another URL. `was_used` says that the bucket
  /// cannot be new. Errors: kRemoteUnavailable.
  Status check(bool was_used, const std::stop_token& stop);
  /// Gives the bucket an identity if it has none, and remembers it.
  /// REQUIRES: it has passed `check`, or has the manifest of one of the store's logs.
  Status adopt(const std::stop_token& stop);

 private:
  std::string remembered() ONCELOG_EXCLUDES(mutex_);
  bool has_left_bucket() const;
  bool remember(const std::string& id) ONCELOG_EXCLUDES(mutex_);

  ObjectStore* const store_;
  RemoteCounters& counters_;
  Io& io_;
  const Sources sources_;
  std::atomic<bool> is_adopted_{false};
  Mutex mutex_;
  /// The lines of the file: none until they are read, and empty once the store has left that
  /// bucket.
  std::optional<std::string> id_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
