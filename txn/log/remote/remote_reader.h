// Reads the segments that one manifest lists, through the store's cache.
//
// A download is shared by all its readers, and outlives them and the log.
// THREADS  any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "oncelog/fetch.h"
#include "oncelog/log.h"
#include "oncelog/remote.h"

#include "txn/log/read/resident_file.h"
#include "txn/log/remote/remote_services.h"
#include "txn/log/remote/sync_state.h"

namespace oncelog {

/// A value that its own downloads copy.
class RemoteReader {
 public:
  /// Offsets from `local_start` on are not read ahead.
  RemoteReader(RemoteServices& services, std::shared_ptr<const RemoteManifest> manifest,
               std::shared_ptr<SyncState> sync, Offset local_start)
      : services_(services),
        manifest_(std::move(manifest)),
        sync_(std::move(sync)),
        local_start_(local_start) {}

  /// Downloads the block that has `offset`. Does not block.
  void load(Offset offset, const std::function<void(Status)>& done) const;
  /// The blocking form.
  Status load(Offset offset) const;
  /// Returns batches of one block that end below `limit`. The caller sets the log's offsets.
  Result<FetchPage> fetch(FetchRequest request, FetchBuffer& buffer, DiskAccess& access,
                          Offset limit) const;
  /// The first record at or after `timestamp` in the segments that begin below the local start.
  Result<TimestampOffset> find(TimestampMs timestamp, const DecompressLimits& limits) const;
  /// Of those segments.
  TimestampMs largest_timestamp() const;

 private:
  using ItemPtr = RemoteCache::ItemPtr;
  using Waiter = RemoteCache::Waiter;

  Result<const RemoteSegment*> segment_of(Offset offset) const;
  void request_table(const RemoteSegment& segment, Waiter waiter) const;
  void request_block(const RemoteSegment& segment, const ItemPtr& table, std::size_t index,
                     std::size_t count_max, Waiter waiter) const;
  void download_blocks(const RemoteSegment& segment, const ItemPtr& table, std::size_t first,
                       std::size_t count_max) const;
  void download(std::function<Status(const Bucket&)> read,
                const std::function<void(const Error&)>& fail) const;
  Error explain(const Bucket& bucket, Error error) const;
  Result<ItemPtr> get(const RemoteCache::Key& key, DiskAccess& access,
                      const std::function<void(Waiter)>& request) const;
  Result<ItemPtr> get_table(const RemoteSegment& segment, DiskAccess& access) const;
  Result<ItemPtr> get_block(const RemoteSegment& segment, const ItemPtr& table, std::size_t index,
                            std::size_t count_max, DiskAccess& access) const;
  void read_ahead(const RemoteSegment& segment, const ItemPtr& table, std::size_t index) const;
  bool request_ahead(const RemoteSegment& segment, const ItemPtr& table, std::size_t first) const;

  RemoteServices& services_;
  std::shared_ptr<const RemoteManifest> manifest_;
  std::shared_ptr<SyncState> sync_;
  Offset local_start_;
};

}  // namespace oncelog
