// The read path of a log across both tiers. Without tiered storage it only calls the LogReader.
//
// If an uploaded segment turns out to be corrupt or missing on the disk, reads up to its end can
// use the bucket until the log is closed. No file changes, and neither does the local start, so a
// transient error deletes nothing. `intact_start` moves past the segment, which shows a broker the
// reads that can wait for the bucket. Below it, a fetch tries the disk and then the bucket.
//
// THREADS  any thread.
#pragma once

#include <atomic>
#include <functional>

#include "oncelog/fetch.h"
#include "oncelog/log.h"

#include "txn/log/read/log_reader.h"
#include "txn/log/remote/manifest_copy.h"
#include "txn/log/remote/remote_reader.h"

namespace oncelog {

class TieredReader {
 public:
  TieredReader(const LogContext& log, const LogReader& local, const ManifestCopy& copy)
      : env_(log.env),
        metadata_(log.metadata),
        view_(log.segments.view()),
        damage_(log.damage),
        local_(local),
        copy_(copy) {}

  LogOffsets offsets() const { return current().offsets; }
  Offset intact_start() const { return current().intact_start; }
  /// Includes those of the records that are only in the bucket.
  LeaderEpochCache epochs() const;
  Result<FetchPage> fetch(const FetchRequest& request, FetchBuffer& buffer,
                          DiskAccess& access) const;
  Result<TimestampOffset> offset_for_timestamp(TimestampMs timestamp, Isolation isolation) const;
  /// Downloads the block of `offset`, unless that is local. `done` runs on any thread.
  void load(Offset offset, const Done& done) const;
  /// The blocking form.
  Status load(Offset offset) const;
  bool is_remote(Offset offset) const { return copy_.is_tiered() && current().is_remote(offset); }

 private:
  struct Tiers {
    OffsetSnapshot local;
    ManifestCopy::Ptr copy;
    LogOffsets offsets;
    Offset intact_start = offsets.local_start;

    bool is_remote(Offset offset) const {
      return local.open && offset >= offsets.log_start && offset < intact_start;
    }
  };

  Tiers current() const;
  RemoteReader remote(const Tiers& tiers) const {
    return {*env_.remote, tiers.copy, copy_.sync(), tiers.intact_start};
  }
  void use_bucket_for(Offset offset) const;
  void on_local_error(const Error& error, Offset offset) const;
  Result<FetchPage> fetch_tiered(const Tiers& tiers, const FetchRequest& request,
                                 FetchBuffer& buffer, DiskAccess& access) const;
  Result<TimestampOffset> search(const Tiers& tiers, TimestampMs timestamp,
                                 Isolation isolation) const;

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  const ReadView& view_;
  const DamageMonitor& damage_;
  const LogReader& local_;
  const ManifestCopy& copy_;
  mutable std::atomic<Offset> damaged_end_{0};  // of the last uploaded segment that the disk lacks
};

}  // namespace oncelog
