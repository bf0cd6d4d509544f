// Collects the records of one poll from a consumer's partitions, within its limits.
//
// Active partitions take turns to supply one page each. A poll that reaches a limit leaves its last
// page open, and the next one continues there, so no batch is read or decompressed twice. Half of
// the memory is for fetched and decompressed bytes, and half for the list of records.
//
// THREADS  one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/consumer.h"

#include "txn/client/active_partitions.h"
#include "txn/client/assigned_partition.h"
#include "txn/log/read/aborted_batch_filter.h"

namespace oncelog {

class RecordCollector {
 public:
  /// Borrows all arguments.
  RecordCollector(const AssignedPartitions& partitions, ActivePartitions& active,
                  const ConsumerOptions& options)
      : partitions_(partitions), active_(active), options_(options) {}

  /// Replaces `records`, and advances the positions past them. They are empty only if no partition
  /// has any. If some partitions have records and another fails, the next call returns the error.
  Status collect();
  std::span<const ConsumedRecord> records() const { return records_; }
  /// The partitions whose positions the last `collect` may have changed, perhaps repeated.
  std::span<const std::size_t> visited() const { return visited_; }
  /// Call it when a position is moved. Invalidates `records`.
  void on_seek();

 private:
  /// A page that is decoded up to the batch at `index`, and up to `reader` within that batch.
  struct OpenPage {
    OpenPage(FetchBuffer memory, FetchPage fetched, Offset first, const DecompressLimits& allowed)
        : buffer(std::move(memory)), page(std::move(fetched)), from(first), limits(allowed) {}

    FetchBuffer buffer;
    const FetchPage page;
    const Offset from;
    const DecompressLimits limits;
    AbortedBatchFilter filter{page};
    std::size_t index = 0;
    std::optional<RecordReader> reader;
  };

  std::int64_t share_bytes() const { return options_.memory_bytes_max / 2; }
  std::int64_t page_bytes_max() const;
  bool is_list_full() const;
  bool has_room_for(std::int64_t bytes) const;
  void release_records();
  void trim_spares();
  bool run_round();
  Result<bool> visit(AssignedPartition& partition);
  Status open_page(AssignedPartition& partition);
  Result<bool> decode_page(AssignedPartition& partition, OpenPage& open);
  Status open_batch(OpenPage& open) const;
  Result<bool> decode_batch(AssignedPartition& partition, OpenPage& open, RecordReader& reader);

  const AssignedPartitions& partitions_;
  ActivePartitions& active_;
  const ConsumerOptions& options_;
  std::size_t next_ = 0;            // the partition whose turn it is
  std::unique_ptr<OpenPage> open_;  // of that partition
  Status failure_;
  std::vector<std::size_t> visited_;

  std::vector<ConsumedRecord> records_;
  std::int64_t list_bytes_ = 0;
  // The memory that `records_` points into, apart from that of `open_`.
  std::vector<FetchBuffer> buffers_;
  std::vector<std::vector<std::byte>> decompressed_;
  std::int64_t data_bytes_ = 0;
  std::deque<FetchBuffer> spares_;  // in the order of their last use, so that each keeps its log
  std::int64_t spare_bytes_ = 0;
};

}  // namespace oncelog
