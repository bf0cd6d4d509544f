// A producer's batch, from the moment it is closed until its callbacks have run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "oncelog/append.h"
#include "oncelog/buffer.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

class LogCore;

using DeliveryCallback = std::function<void(Result<Offset>)>;

/// Who has chosen the timestamps of a batch.
struct TimestampSources {
  bool has_producers = false;
  TimestampMs callers_min = INT64_MAX;  ///< above the maximum if the caller has supplied none
  TimestampMs callers_max = INT64_MIN;
};

struct PendingBatch {
  TopicPartition partition;
  ProducerIdentity producer;
  Buffer bytes;
  Sequence base_sequence = 0;
  Sequence next_sequence = 0;
  std::size_t record_count = 0;
  /// One per record, up to the last that has a callback. The earlier ones may be null.
  std::vector<DeliveryCallback> callbacks;
  TimestampSources timestamps = {};

  // Set by each attempt.
  VerificationToken guard = 0;
  std::weak_ptr<LogCore> log = {};
  std::uint64_t recoveries = 0;  // of `log`, before the append

  /// The first offset, or the error that failed the batch. Empty while it is being retried.
  std::optional<Result<Offset>> outcome = {};
  /// The offset that the log assigned to it in the pipeline, even if the append then failed.
  Offset accepted_at = kNoOffset;

  bool has_callbacks() const { return !callbacks.empty(); }
};

}  // namespace oncelog
