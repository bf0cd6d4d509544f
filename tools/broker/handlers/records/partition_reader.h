// Reads the partitions of one Fetch response, for a consumer or a follower.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "oncelog/log.h"

#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/requests/copied_records.h"
#include "tools/broker/requests/held_files.h"
#include "tools/broker/topics/topics.h"

namespace oncelog::tools::broker {

using WantedPartition = FetchPartitionsRequest::Partition;
using FetchedPartition = FetchPartitionsResponse::Partition;

/// A requested partition. It has a log unless there is an error.
struct FetchSource {
  std::shared_ptr<Partition> partition;
  KafkaError error = KafkaError::kNone;
  RangeCheck range_check = RangeCheck::kWhenInDoubt;
};

/// Compares the epoch of the client's last batch with the log's history, and reports in `out` where
/// they diverge (KIP-595).
KafkaError check_divergence(const Log& log, const WantedPartition& asked, FetchedPartition& out);

/// Reads partitions in the order of the calls, until it has `bytes_max`.
///
/// THREADS  any one. LIFETIME  borrows `held` and `copied`.
class PartitionReader {
 public:
  PartitionReader(std::int16_t version, Isolation isolation, std::int64_t bytes_max,
                  const HeldFiles& held, const CopiedRecords& copied)
      : held_(held),
        copied_(copied),
        copy_bytes_left_(copied.allowance()),
        version_(version),
        isolation_(isolation),
        bytes_max_(bytes_max) {}

  FetchedPartition read(const FetchSource& source, const WantedPartition& asked);
  std::int64_t bytes() const { return bytes_; }
  /// The bytes that count towards fetch.min.bytes. Responses hold whole batches and so rarely reach
  /// a limit exactly; a partition with a backlog counts as having reached its limit.
  std::int64_t available_bytes() const { return available_bytes_; }
  bool failed() const { return failed_; }
  bool is_full() const;

 private:
  KafkaError check(const FetchSource& source, const WantedPartition& asked,
                   FetchedPartition& out) const;
  Result<FetchPage> fetch(const FetchSource& source, const WantedPartition& asked);
  FetchRequest choose_form(const Log& log, FetchRequest wanted) const;
  void take_records(const Log& log, const FetchPage& page, RecordSet& out);

  const HeldFiles& held_;
  const CopiedRecords& copied_;
  std::int64_t copy_bytes_left_;
  const std::int16_t version_;
  const Isolation isolation_;
  const std::int64_t bytes_max_;
  std::int64_t bytes_ = 0;
  std::int64_t available_bytes_ = 0;
  std::size_t sealed_files_ = 0;
  bool failed_ = false;
};

}  // namespace oncelog::tools::broker
