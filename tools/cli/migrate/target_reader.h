// Reads committed records from the target cluster, one partition at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "oncelog/types.h"

#include "tools/cli/migrate/kafka_client.h"

namespace oncelog::tools::migrate {

class TargetReader {
 public:
  /// `record_overhead_bytes` is the memory that a record can need in addition to its value.
  /// Without `read_committed`, aborted and undecided records are visible too.
  static Result<TargetReader> open(const Connection& connection, std::int64_t record_overhead_bytes,
                                   bool read_committed);

  struct Range {
    Offset begin = 0;
    Offset end = 0;
  };
  /// From the log start offset to the last stable offset, or else the high watermark.
  Result<Range> range_of(const TopicPartition& name) const;

  using Visitor = std::function<Status(const rd_kafka_message_t&)>;
  /// Visits the records in `range` until the first error, waiting for them to become stable.
  Status read(const TopicPartition& name, Range range, const Visitor& visit) const;

 private:
  explicit TargetReader(Client client) : client_(std::move(client)) {}
  Client client_;
};

}  // namespace oncelog::tools::migrate
