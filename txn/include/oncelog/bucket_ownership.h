// Keeps a copy of a node from changing the bucket while the original runs.
//
// THREADS  any thread.
//
// STABILITY  preview
#pragma once

#include <cstdint>
#include <string_view>

#include "oncelog/store.h"

namespace oncelog {

/// A store is fenced from its bucket if any of its data directories has this file when it opens.
inline constexpr std::string_view kBarredFile = "oncelog.barred";

/// Whether a store may change its bucket. Appends and reads do not depend on it.
enum class BucketOwnership : std::uint8_t {
  kShared,    ///< the default; only the leader epochs of the logs restrict changes
  kStarting,  ///< changes fail until the first heartbeat is written
  kWatching,  ///< changes fail until another run's heartbeat has stopped for 3 intervals and 2 s
  kOwner,     ///< changes succeed for that long after the store last read its own heartbeat
  kBarred,    ///< fenced: it has found another live run; changes fail, also after a restart
};

/// Lets the store change its bucket only as the owner. Call it before opening a tiered log, and
/// then repeat `Store::renew_remote_heartbeat`, which decides the ownership. Does no I/O.
///
/// If several nodes share the bucket, each passes a `member` name that is unique in the bucket and
/// the same after a restart. It then competes only with stores of that name.
///
/// A refused change fails with kRemoteUnavailable if the store is fenced or its last renewal has
/// failed, and otherwise with kBusy.
void require_bucket_ownership(Store& store, std::string_view member = {});

BucketOwnership bucket_ownership(const Store& store);

}  // namespace oncelog
