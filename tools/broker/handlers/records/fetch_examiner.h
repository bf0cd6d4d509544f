// Decides what a Fetch has to report for one partition, without reading its batches.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "tools/broker/handlers/records/partition_reader.h"
#include "tools/broker/handlers/records/services.h"

namespace oncelog::tools::broker {

/// The state of one partition in one request.
struct FetchItem {
  /// The records that a waiting request has counted towards fetch.min.bytes.
  struct Counted {
    Offset end = kNoOffset;
    std::int64_t bytes = 0;
  };

  FetchSession::Entry entry;
  FetchSource source = {};
  WantedPartition asked = {};  ///< as it is read
  FetchedPartition out = {};
  std::uint64_t seen_version = 0;             ///< of the partition's arrivals
  Offset end = kNoOffset;                     ///< the visible end, if there are records to read
  Offset settled_end = kNoOffset;             ///< for a follower: a failed write cannot lower it
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  ///< for a follower
  bool is_outside_isr = false;                ///< for a follower
  Counted counted = {};
  bool lacks_remote_block = false;  ///< its download has failed during this request

  bool is_denied() const { return out.error == KafkaError::kTopicAuthorizationFailed; }
  bool has_failed() const { return out.error != KafkaError::kNone || out.diverging_end >= 0; }
  bool has_records() const { return end != kNoOffset; }
  bool has_new_offsets() const {
    return out.high_watermark != entry->high_watermark || out.log_start != entry->log_start ||
           (out.aborted && out.last_stable != entry->last_stable) || out.switch_serial > 0 ||
           out.forked_from != entry->forked_from;
  }
};

/// THREADS  the connection's loop. LIFETIME  one request; borrows `broker`.
class FetchExaminer {
 public:
  FetchExaminer(RecordServices& broker, const RequestContext& context,
                const FetchPartitionsRequest& request, FetchSession& session);

  /// A follower's offsets acknowledge records, and it reads past the high watermark.
  bool is_follower() const { return isolation_ == Isolation::kAcknowledged; }
  Isolation isolation() const { return isolation_; }
  /// `is_new` says that the request has just arrived, so that a follower's position is current.
  FetchItem examine(FetchSession::Entry entry, bool is_new);
  /// Call for a follower's item that was read. Fails it if the log may have been truncated.
  static void confirm(FetchItem& item);

 private:
  KafkaError find(FetchItem& item);
  KafkaError examine_for_consumer(FetchItem& item) const;
  KafkaError examine_for_follower(FetchItem& item, bool is_new) const;

  RecordServices& broker_;
  const std::int16_t version_;
  const std::int32_t replica_;
  const std::int64_t broker_epoch_;
  const bool has_session_;
  Isolation isolation_ = Isolation::kReadUncommitted;
  std::optional<Access> access_;         // of a consumer, if there is an authorizer
  std::map<std::string, bool> allowed_;  // by topic
  std::string topic_;                    // of the last lookup by id
};

}  // namespace oncelog::tools::broker
