// Reads the batches of a downloaded block, whose hash has been verified.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "oncelog/fetch.h"
#include "oncelog/log.h"

#include "storage/segment/segment_scanner.h"
#include "txn/log/read/fetch_page_builder.h"
#include "txn/log/remote/block_table.h"

namespace oncelog {

struct BlockBounds {
  Offset limit = 0;        ///< of the isolation level; a batch that reaches it is withheld
  Offset end = 0;          ///< of the block; a batch that reaches it was truncated, and is skipped
  Offset local_start = 0;  ///< batches that begin here are read from the disk
};

struct BlockRead {
  Offset next_offset = 0;
  std::int64_t bytes_needed = 0;
};

/// Removes the first batch from `rest`.
Result<ScannedBatch> take_batch(std::span<const std::byte>& rest);

/// Adds the requested batches to an empty page, with their aborted transactions and verdicts.
Result<BlockRead> add_block(std::span<const std::byte> block, const BlockTable& table,
                            const FetchRequest& request, const BlockBounds& bounds,
                            FetchPageBuilder& page);

/// The first record at or after both `timestamp` and `from`; offset -1 if there is none.
Result<TimestampOffset> find_in_block(std::span<const std::byte> block, TimestampMs timestamp,
                                      Offset from, const DecompressLimits& limits);

}  // namespace oncelog
