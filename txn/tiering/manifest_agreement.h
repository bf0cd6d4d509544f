// Compares a log with the bucket's manifest.
#pragma once

#include <cstdint>
#include <string>

#include "txn/log/remote/bucket.h"
#include "txn/tiering/tier_state.h"

namespace oncelog {

struct Agreement {
  enum class Kind : std::uint8_t {
    kAgrees,
    kLogIsShort,       ///< the log ends below the manifest's end
    kLogDiffers,       ///< it has another last batch, or may lack the producers
    kManifestIsShort,  ///< the offsets between its end and the local start are in neither tier
    kManifestIsOld,    ///< it is missing, or older than the log's copy
  };
  Kind kind = Kind::kAgrees;
  std::string reason = {};  ///< unless it agrees
  Offset start = 0;         ///< the log start offset, if it agrees
};

/// `stored` is what the bucket returned after `state` was taken. Blocks.
Result<Agreement> compare_with_manifest(const LogCore& log, const TierState& state,
                                        const StoredManifest& stored, const Bucket& bucket);

}  // namespace oncelog
