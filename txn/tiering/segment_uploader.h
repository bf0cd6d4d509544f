// Uploads sealed segments. Their objects count only once a manifest lists them.
//
// A segment is read twice: through the VerifiedReader to hash its blocks, and again while it is
// sent, when each block must match its hash.
// THREADS  one at a time, outside the shards; calls block.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <vector>

#include "storage/scheduler/scheduled_files.h"
#include "txn/log/remote/remote_services.h"
#include "txn/tiering/object_listing.h"
#include "txn/tiering/tier_state.h"

namespace oncelog {

class SegmentUploader {
 public:
  /// Borrows its arguments. REQUIRES: the log was flushed after `state` was taken, so that the
  /// markers below its last stable offset are durable.
  SegmentUploader(RemoteServices& services, LogCore& log, const TierState& state,
                  const Bucket& bucket, std::stop_token stop);

  /// Looks for the objects of failed attempts, which `upload` then does not send again.
  Status find_earlier_objects(const RemoteManifest& manifest, Offset from);
  /// Uploads the segment `index` of the state's list from the end of `next` up to at most `end`,
  /// and adds it there.
  Status upload(std::size_t index, RemoteManifest& next, Offset end = kUnlimited);
  /// Uploads the local records of `lost`, a segment of `manifest`, again. Returns the manifest that
  /// lists them instead. REQUIRES: `TierState::next_upload` finds the last of them.
  Result<RemoteManifest> replace(const RemoteManifest& manifest, const RemoteSegment& lost);
  /// Checks that the bucket lists every object that it has acknowledged.
  Status confirm() const;
  /// The producer snapshot at `end`, which is in the segment `index` or at its end.
  Result<std::vector<std::byte>> snapshot_after(std::size_t index, Offset end);

 private:
  struct Contents {
    Offset end_offset = 0;
    std::int64_t begin = 0;  // the file position of the first block
    std::uint32_t crc = 0;
    Offset last_offset = kNoOffset;
    BlockTable table;
    std::vector<std::byte> snapshot;
    RemoteManifest::LastBatch last_batch;
  };

  Result<Contents> read(File& file, std::size_t index, Offset from, Offset end);
  Status scan(File& file, const LogSegment& segment, Offset from, Contents& contents);
  Result<std::vector<AbortedRange>> aborted_in(std::size_t index, Offset from, Offset end) const;
  Status put_batches(File& file, const RemoteSegment& segment, const Contents& contents);
  Status put(const std::string& name, const ObjectSource& source);
  Error local_failure(Error error) const;

  RemoteServices& services_;
  LogCore& log_;
  const TierState& state_;
  const Bucket& bucket_;
  const std::stop_token stop_;
  ScheduledFiles files_;
  Offset unconfirmed_end_ = kNoOffset;  // see SegmentFault
  std::vector<ObjectEntry> objects_;
  ObjectListing earlier_;
};

}  // namespace oncelog
