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
#include "txn/engine/remote/remote_services.h"
#include "txn/engine/tiering/tier_state.h"

namespace oncelog {

class SegmentUploader {
 public:
  /// Borrows its arguments. REQUIRES: the log was flushed after `state` was taken, so that the
  /// markers below its last stable offset are durable.
  SegmentUploader(RemoteServices& services, LogCore& log, const TierState& state,
                  const Bucket& bucket, std::stop_token stop);

  /// Uploads the segment `index` of the state's list from the end of `next`, and adds it there.
  Status upload(std::size_t index, RemoteManifest& next);
  /// Checks that the bucket lists every object that it has acknowledged.
  Status confirm() const;

 private:
  struct Contents {
    std::int64_t begin = 0;  // the file position of the first block
    std::uint32_t crc = 0;
    Offset last_offset = kNoOffset;
    BlockTable table;
    std::vector<std::byte> snapshot;
    RemoteManifest::LastBatch last_batch;
  };

  Result<Contents> read(File& file, std::size_t index, Offset from);
  Status scan(File& file, const LogSegment& segment, Offset from, Contents& contents);
  Result<std::vector<AbortedRange>> aborted_in(std::size_t index, Offset from) const;
  Result<std::vector<std::byte>> snapshot_after(std::size_t index);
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
};

}  // namespace oncelog
