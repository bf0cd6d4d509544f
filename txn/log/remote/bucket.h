// The requests for one log's objects. Everything that it returns is verified, and a wrong or
// missing object is read a second time.
//
// All errors are kRemoteUnavailable or kRemoteCorrupt, except kBusy for a stopped request and
// for `ownership_wait_error`. A missing object is kRemoteCorrupt with ENOENT. So a fault of the
// bucket never triggers a repair or an offset reset.
// THREADS  any thread; calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/metrics.h"
#include "oncelog/object_store.h"
#include "oncelog/remote.h"

#include "storage/base/thread_annotations.h"
#include "txn/log/remote/block_pool.h"
#include "txn/log/remote/block_table.h"

namespace oncelog {

/// THREADS  any thread.
class RemoteCounters {
 public:
  void add(std::uint64_t RemoteCounts::*counter, std::uint64_t amount = 1) {
    const MutexLock lock(mutex_);
    counts_.*counter += amount;
  }
  RemoteCounts get() const {
    const MutexLock lock(mutex_);
    return counts_;
  }

 private:
  mutable Mutex mutex_;
  RemoteCounts counts_ ONCELOG_GUARDED_BY(mutex_);
};

struct StoredManifest {
  RemoteManifest manifest;
  std::string version;  ///< empty if the bucket has none
};

/// kBusy, for a change that must wait for the heartbeat. It is not a failure of the bucket.
Error ownership_wait_error();
/// The error for a failed call of an ObjectStore.
Error request_failure(const ObjectStore& store, const std::string& key, const Error& cause,
                      const std::stop_token& stop);
bool is_missing_object(const Error& error);

class Bucket {
 public:
  using OnBlock = std::function<void(std::size_t index, std::vector<std::byte> bytes)>;

  /// Borrows `store` and `counters`. Object names are relative to the log's prefix.
  Bucket(ObjectStore& store, RemoteCounters& counters, RemoteLogId log, std::stop_token stop);

  std::string url_of(std::string_view name) const;
  Result<StoredManifest> read_manifest() const;
  /// Fails unless the bucket still has `version`.
  Status write_manifest(const RemoteManifest& manifest, const std::string& version) const;
  Result<BlockTable> read_table(const RemoteSegment& segment) const;
  Result<std::vector<std::byte>> read_snapshot(const RemoteSegment& segment) const;
  /// Reads the blocks from `first` up to `end` with one request, and reports each as it arrives.
  Status read_blocks(const RemoteSegment& segment, const BlockTable& table, std::size_t first,
                     std::size_t end, BlockPool& pool, const OnBlock& on_block) const;
  /// Whether `error` is that of an object that `known` lists, and that a leader has deleted since,
  /// as its retention does. For a missing object, this reads the manifest again.
  Result<bool> is_deleted_since(const RemoteManifest& known, const Error& error) const;
  /// Succeeds if `error` shows a corrupt or lost object, which a caller may work around. Returns
  /// any other error, including that of an object that `is_deleted_since`.
  Status confirm_corruption(const RemoteManifest& known, const Error& error) const;
  /// The error of a read that does not find the object.
  Error missing(std::string_view name) const;
  Status put(std::string_view name, const ObjectSource& source,
             const PutCondition& condition = {}) const;
  /// All objects whose names sort after `start_after`.
  Result<std::vector<ObjectEntry>> list(const std::string& start_after = {}) const;
  Status remove(std::string_view name) const;
  /// Deletes in batches. Progress is in objects.
  Status remove_all(std::span<const std::string> names,
                    const RemoteProgress& progress = nullptr) const;

 private:
  struct WholeObject {
    std::vector<std::byte> bytes;
    std::string version;
  };
  Result<std::string> get(std::string_view name, const ObjectRange& range,
                          const ObjectSink& sink) const;
  Result<WholeObject> get_whole(std::string_view name) const;
  Result<std::vector<std::byte>> get_hashed(const std::string& name, std::uint64_t hash) const;
  Error corrupt(std::string_view name, const std::string& what, std::int64_t position = -1) const;
  Error failure(std::string_view name, const Error& cause) const;

  ObjectStore& store_;
  RemoteCounters& counters_;
  const RemoteLogId log_;
  const std::string prefix_;
  const std::stop_token stop_;
};

}  // namespace oncelog
