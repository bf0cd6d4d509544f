// Writes the records of a migration, and stores its progress.
//
// A commit marker has the current time, and Kafka's search by time does not skip markers. The
// writer therefore commits between partitions, and within one only if it must.
//
// INVARIANTS  Every transaction includes the progress of each partition that it wrote to. Without
// transactions, the stored progress covers only delivered records.
// THREADS  one thread. After an error, discard the writer and all progress that was given to it.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/record_batch.h"

#include "tools/cli/migrate/compression_choice.h"
#include "tools/cli/migrate/partition_progress.h"
#include "tools/cli/migrate/send_window.h"
#include "tools/cli/migrate/target_groups.h"
#include "tools/cli/migrate/target_producer.h"

namespace oncelog::tools::migrate {

/// librdkafka replaces a timestamp of 0 with the current time, so 1 is the closest it can send.
inline TimestampMs sendable_timestamp(TimestampMs timestamp) {
  return timestamp == 0 ? 1 : timestamp;
}

struct WriterOptions {
  ProducerOptions producer;
  std::string group;  ///< stores the progress
  std::optional<std::int64_t> transaction_bytes;
  std::int64_t offsets_batch_bytes = 0;  ///< the limit of __consumer_offsets
  std::int64_t window_bytes_max = SendWindow::kBytesMax;
};

class TargetWriter {
 public:
  /// Fences earlier runs as `open_producer` does. `groups` must outlive the writer.
  static Result<std::unique_ptr<TargetWriter>> open(const Connection& connection,
                                                    const WriterOptions& options,
                                                    TargetGroups& groups);
  TargetWriter(TargetProducer producer, WriterOptions options, TargetGroups& groups);
  TargetWriter(const TargetWriter&) = delete;
  TargetWriter& operator=(const TargetWriter&) = delete;
  /// Tries to abort an open transaction.
  ~TargetWriter();

  /// Adds `progress` to the transaction, and directs `send` to this partition. `progress` is
  /// updated as records are sent and must outlive the writer. If the partition `has_markers`
  /// already, more of them do no harm and it is committed often.
  Status select(const TopicPartition& name, PartitionProgress& progress, bool has_markers = false);
  /// Commits when that is due. A topic keeps its first record's `compression`.
  Status send(const RecordView& record, Compression compression);
  Status commit();

 private:
  using SteadyClock = std::chrono::steady_clock;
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
    bool commits_often = false;
  };

  static void on_delivery(rd_kafka_t* handle, const rd_kafka_message_t* message, void* opaque);
  Result<rd_kafka_topic_t*> topic_handle(const std::string& name, Compression compression);
  Status begin();
  Status produce(const RecordView& record);
  Status check_deliveries() const;
  /// Waits until at most `bytes` are in flight, as long as deliveries continue.
  Status await_deliveries(std::int64_t bytes);
  bool is_transactional() const { return transaction_timeout_.count() > 0; }
  bool is_large_or_old() const;
  Status commit_transaction(const GroupOffsets& progress);

  WriterOptions options_;
  TargetGroups& groups_;
  std::chrono::milliseconds transaction_timeout_;
  SendWindow window_;
  Deliveries deliveries_;
  std::deque<Lane> lanes_;  // the transaction's partitions; the last one is selected
  Client client_;
  std::map<std::string, Owned<rd_kafka_topic_t>> topics_;
  bool in_transaction_ = false;  // without transactions: there is progress to store
  bool is_committing_ = false;   // the outcome is open, so the transaction cannot be aborted
  std::int64_t transaction_bytes_ = 0;
  SteadyClock::time_point began_;
};

}  // namespace oncelog::tools::migrate
