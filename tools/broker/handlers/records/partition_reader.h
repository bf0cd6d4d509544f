// Reads the partitions of one Fetch response, for a consumer or a follower.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "oncelog/log.h"

#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/requests/copied_records.h"
#include "tools/broker/requests/held_files.h"
#include "tools/broker/topics/topics.h"

namespace oncelog::tools::broker {

using WantedPartition = FetchPartitionsRequest::Partition;
using FetchedPartition = FetchPartitionsResponse::Partition;

/// A requested partition.
struct FetchSource {
  std::shared_ptr<Partition> partition;

  RangeCheck range_check = RangeCheck::kWhenInDoubt;
  bool reads_unsynced = false;  ///< with Isolation::kUnsynced instead of the reader's level
};

/// The limits that a response shares with others. They outlive its reader.
struct FetchBudgets {
  const HeldFiles& held;
  const CopiedRecords& copied;
  const CopiedRecords& remote;
  const CopiedRecords& remainders;  ///< of segment files
};

/// Reads partitions in the order of the calls, until it has `bytes_max`.
///
/// THREADS  `loop`, which it never blocks.
class PartitionReader {
 public:
  PartitionReader(Loop& loop, Isolation isolation, std::int64_t bytes_min, std::int64_t bytes_max,
                  const FetchBudgets& budgets)
      : held_(budgets.held),
        local_{budgets.copied, budgets.copied.allowance()},
        remote_{budgets.remote, budgets.remote.allowance()},
        remainders_{budgets.remainders, budgets.remainders.allowance()},
        loop_(loop),
        isolation_(isolation),
        bytes_min_(bytes_min),
        bytes_max_(bytes_max) {}
  PartitionReader(const PartitionReader&) = delete;
  PartitionReader& operator=(const PartitionReader&) = delete;
  ~PartitionReader();

  /// Replaces `out`. Returns false if that needs the disk: it then calls `resume` when it is done.
  /// `resume` keeps this reader, `source` and `out` alive.
  bool read(const FetchSource& source, WantedPartition asked, FetchedPartition& out,
            const Loop::Task& resume);
  /// Set if the last `read` left `out` unchanged, because the block at this offset is not in
  /// memory.
  std::optional<Offset> missing_offset() const { return missing_offset_; }
  /// The number of downloads that the response's partitions may have in progress.
  std::int64_t downloads_max(const RemoteOptions& options) const;
  std::int64_t bytes() const { return bytes_; }
  /// The bytes that count towards fetch.min.bytes. Responses hold whole batches and so rarely reach
  /// a limit exactly; a partition with a backlog counts as having reached its limit.
  std::int64_t available_bytes() const { return available_bytes_; }
  /// The share of the last `read` in that.
  std::int64_t last_available_bytes() const { return last_available_bytes_; }
  bool failed() const { return failed_; }
  bool is_full() const;

 private:
  struct CopyAllowance {
    const CopiedRecords& budget;
    std::int64_t bytes_left = 0;
  };

  FetchBuffer& warm_buffer();
  FetchRequest remote_request_for(const WantedPartition& asked) const;
  FetchRequest request_for(const FetchSource& source, const WantedPartition& asked);
  std::int64_t limit_for(const WantedPartition& asked) const;
  bool accept(const Result<FetchPage>& page, const FetchSource& source, WantedPartition& asked,
              FetchedPartition& out);
  FetchRequest choose_form(const Log& log, FetchRequest wanted, bool may_stop);
  void take_records(const Log& log, const FetchPage& page, RecordSet& out);

  const HeldFiles& held_;
  CopyAllowance local_;
  CopyAllowance remote_;
  CopyAllowance remainders_;
  CopyAllowance* copies_ = &local_;             // of the running read, unless it is remote
  const FetchSource* legacy_source_ = nullptr;  // must be read as file ranges
  const FetchSource* short_source_ = nullptr;   // must be read beyond `Log::file_end`
  bool stops_at_file_end_ = false;              // the running read
  Loop& loop_;
  const Isolation isolation_;
  const std::int64_t bytes_min_;
  const std::int64_t bytes_max_;
  std::int64_t bytes_ = 0;
  std::int64_t available_bytes_ = 0;
  std::int64_t last_available_bytes_ = 0;
  std::int64_t remote_bytes_ = 0;
  std::int64_t unsent_blocks_ = 0;  // in the cache, and probably not sent up to their end
  std::size_t sealed_files_ = 0;
  bool failed_ = false;
  bool is_remote_ = false;  // the running read
  std::optional<Offset> missing_offset_;
  std::shared_ptr<ResponseCopies> response_copies_;  // null until a batch is copied
  std::unique_ptr<FetchBuffer> warm_buffer_;         // from a pool
  FetchBuffer cold_buffer_;
};

}  // namespace oncelog::tools::broker
