// The evidence that is needed before a manifest may remove local records.
//
// The records below the end of the log's copy were compared earlier.
#pragma once

#include <cstdint>
#include <string>

#include "txn/log/remote/bucket.h"
#include "txn/tiering/tier_state.h"

namespace oncelog {

/// For a log that agrees with `manifest`: checks that its records below the manifest's start are
/// those that the manifest's writer has deleted. Errors: kRemoteCorrupt.
Status check_start_applies(const TierState& state, const RemoteManifest& manifest,
                           const Bucket& bucket);

/// A range of offsets that includes all local records that the bucket lacks. It may be empty.
struct LocalOnlyRecords {
  enum class Cause : std::uint8_t {
    kDeleted,       ///< by a writer with the same history
    kUncomparable,  ///< deleted, and no batch is left to compare the histories
    kUnreadable,
    kDifferent,
  };
  Offset first = 0;
  Offset end = 0;
  Cause cause = Cause::kDeleted;

  std::string describe() const;
};

/// The local records from the first one whose objects a listing does not show complete. Blocks.
Result<LocalOnlyRecords> find_records_without_objects(const TierState& state,
                                                      const RemoteManifest& manifest,
                                                      const Bucket& bucket);

/// Finds the records that the log would lose by taking the manifest's start, or, if it
/// `is_replaced`, by restarting at its end. Blocks. REQUIRES: a replaced log accepts no appends.
Result<LocalOnlyRecords> find_local_only_records(const LogCore& log, const TierState& state,
                                                 const RemoteManifest& manifest,
                                                 const Bucket& bucket, bool is_replaced);

}  // namespace oncelog
