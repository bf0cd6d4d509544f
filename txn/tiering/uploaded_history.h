// What a replica derives from the uploaded batches: the producers at their end, and the part of
// them that its own log confirms.
//
// THREADS  outside the shards; calls block. Errors: those of `Bucket`.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "index/producer_snapshot.h"
#include "txn/log/remote/bucket.h"
#include "txn/tiering/tier_state.h"

namespace oncelog {

struct UploadedProducers {
  std::vector<std::byte> snapshot;
  ProducerList producers;
};

/// The producers at the manifest's end. If the last snapshot is corrupt or missing, warns and
/// replays the batches after the newest intact one, or all batches. REQUIRES: there are segments.
Result<UploadedProducers> read_uploaded_producers(const LogCore& log, const Bucket& bucket,
                                                  const RemoteManifest& manifest);

/// A snapshot has one batch of each producer, but a client may retry its last five. This adds those
/// that are near the manifest's end to `producers`. A corrupt object causes only a warning.
/// REQUIRES: the manifest lists a segment.
Status add_earlier_batches(const LogCore& log, const Bucket& bucket, const RemoteManifest& manifest,
                           ProducerList& producers);

/// For a log that ends below the manifest's end: the manifest up to the last segment that the log
/// has committed. Nothing if its copy covers that already, or its last batch there differs.
Result<std::optional<RemoteManifest>> find_confirmed_prefix(const LogCore& log,
                                                            const TierState& state,
                                                            const Bucket& bucket,
                                                            const RemoteManifest& manifest);

}  // namespace oncelog
