// The evidence that is needed before a manifest may remove local records.
//
// The records below the end of the log's copy were compared earlier. Both checks fail with
// kRemoteCorrupt if the evidence is lacking.
#pragma once

#include "txn/engine/remote/bucket.h"
#include "txn/engine/tiering/tier_state.h"

namespace oncelog {

/// For a log that agrees with `manifest`: checks that its records below the manifest's start are
/// those that the manifest's writer has deleted.
Status check_start_applies(const TierState& state, const RemoteManifest& manifest,
                           const Bucket& bucket);

/// Checks that replacing the log by the bucket's history discards nothing. Blocks.
/// REQUIRES: the log accepts no appends.
Status check_bucket_has_log(const LogCore& log, const TierState& state,
                            const RemoteManifest& manifest, const Bucket& bucket);

}  // namespace oncelog
