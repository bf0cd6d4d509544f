// Distinguishes a store's bucket from an empty mount point or a mistyped prefix.
//
// A manifest has its log's topic id, and so identifies the bucket by itself. The identity is needed
// only to believe that a manifest is missing.
// FORMAT  `oncelog.bucket`, in the bucket and in each data directory: a state file with a random
// id. THREADS  any thread; calls block.
#pragma once

#include <atomic>
#include <functional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/state_file.h"

#include "txn/engine/remote/bucket.h"

namespace oncelog {

inline constexpr StateFile kBucketIdentityFile{.name = "oncelog.bucket", .bytes_max = 4096};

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
  /// expects neither. `was_used` says that the bucket cannot be new. Errors: kRemoteUnavailable.
  Status check(bool was_used, const std::stop_token& stop);
  /// Gives the bucket an identity if it has none, and remembers it.
  /// REQUIRES: it has passed `check`, or has the manifest of one of the store's logs.
  Status adopt(const std::stop_token& stop);

 private:
  std::string remembered() ONCELOG_EXCLUDES(mutex_);
  bool remember(const std::string& id) ONCELOG_EXCLUDES(mutex_);

  ObjectStore* const store_;
  RemoteCounters& counters_;
  Io& io_;
  const Sources sources_;
  std::atomic<bool> is_adopted_{false};
  Mutex mutex_;
  std::string id_ ONCELOG_GUARDED_BY(mutex_);  // the lines of the file; empty if unknown
};

}  // namespace oncelog
