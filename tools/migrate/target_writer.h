// The transactional producer of a migration.
//
// INVARIANTS  Every transaction includes the progress of each partition that it wrote to.
// THREADS  one thread. After an error, discard the writer and all progress that was given to it.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "oncelog/record_batch.h"

#include "tools/migrate/client.h"
#include "tools/migrate/partition_progress.h"

namespace oncelog::tools::migrate {

/// librdkafka replaces a timestamp of 0 with the current time, so 1 is the closest it can send.
inline TimestampMs sendable_timestamp(TimestampMs timestamp) {
  return timestamp == 0 ? 1 : timestamp;
}

struct WriterOptions {
  std::string id;  ///< the transactional id and the group that stores the progress
  std::int64_t batch_bytes = 0;
  std::int64_t transaction_bytes = 0;
};

class TargetWriter {
 public:
  /// Fences earlier runs and waits until their last transaction has ended.
  static Result<std::unique_ptr<TargetWriter>> open(const Connection& connection,
                                                    const WriterOptions& options);
  TargetWriter(Client client, WriterOptions options);
  TargetWriter(const TargetWriter&) = delete;
  TargetWriter& operator=(const TargetWriter&) = delete;
  /// Tries to abort an open transaction.
  ~TargetWriter();

  /// Adds `progress` to the transaction, and directs `send` to this partition. `progress` is
  /// updated as records are sent and must outlive the writer.
  Status select(const TopicPartition& name, PartitionProgress& progress);
  /// Commits when the transaction is large or old enough. A topic keeps its first record's `codec`.
  Status send(const RecordView& record, const std::string& codec);
  Status commit();

 private:
  struct Deliveries {
    std::deque<std::int64_t> costs;  // of records in flight
    std::int64_t memory_bytes = 0;
    rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
    const char* detail = nullptr;
    std::string failed_partition;
  };
  struct Lane {
    TopicPartition name;
    PartitionProgress* progress = nullptr;
    rd_kafka_topic_t* topic = nullptr;
    Deliveries* deliveries = nullptr;
  };

  static void on_delivery(rd_kafka_t* handle, const rd_kafka_message_t* message, void* opaque);
  Result<rd_kafka_topic_t*> topic_handle(const std::string& name, const std::string& codec);
  Status begin();
  Status produce(const RecordView& record);
  Status check_deliveries() const;

  WriterOptions options_;
  Deliveries deliveries_;
  std::deque<Lane> lanes_;  // the transaction's partitions; the last one is selected
  Client client_;
  std::map<std::string, Owned<rd_kafka_topic_t>> topics_;
  bool in_transaction_ = false;
  std::int64_t transaction_bytes_ = 0;
  std::chrono::steady_clock::time_point commit_due_;
};

}  // namespace oncelog::tools::migrate
