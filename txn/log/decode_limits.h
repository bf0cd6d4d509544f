// The limits under which the batches that a log accepted can be decoded again.
#pragma once

#include <algorithm>

#include "oncelog/fetch.h"
#include "oncelog/log.h"

namespace oncelog {

/// Never below the defaults, because the log's limit may have been lowered since the append.
inline DecompressLimits decode_limits_for(const Log& log, const FetchPage& page) {
  DecompressLimits limits;
  const auto is_compressed = [](const RecordBatchView& batch) {
    return batch.header().codec_bits() != static_cast<int>(Codec::kNone);
  };
  // Reading the options takes a lock that readers would share.
  if (std::ranges::any_of(page.batches(), is_compressed))
    limits.batch_bytes_max = std::max(limits.batch_bytes_max, log.options().decompressed_bytes_max);
  return limits;
}

}  // namespace oncelog
