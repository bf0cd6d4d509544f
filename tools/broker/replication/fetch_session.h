// The leader's side of the fetch sessions of followers (KIP-227). A session remembers a follower's
// partitions and lists those that have changed, so that idle ones cost nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/replication/replica.h"
#include "tools/broker/requests/copied_records.h"

namespace oncelog::tools::broker {

class FetchSession;

/// One partition of a session.
class SessionPartition final : public ReplicaWatcher,
                               public std::enable_shared_from_this<SessionPartition> {
 public:
  void on_replica_changed() override;

  TopicId topic_id = {};
  std::string topic;  ///< only before Fetch version 13, which has no ids
  FetchPartitionsRequest::Partition asked;
  std::weak_ptr<Replica> watched;
  // What the follower has been sent in this leader epoch.
  Offset high_watermark = kNoOffset;
  Offset log_start = kNoOffset;
  /// The log has no batch between the fetch offset and this one, because of compaction.
  Offset empty_until = kNoOffset;

 private:
  friend class FetchSession;
  FetchSession* session_ = nullptr;  // null once it has left
  bool is_listed_ = false;
};

/// A request without a session gets a temporary one, with id 0. THREADS  the loop's.
class FetchSession {
 public:
  using Partitions = std::vector<std::shared_ptr<SessionPartition>>;

  explicit FetchSession(std::int32_t id) : id_(id) {}
  FetchSession(const FetchSession&) = delete;
  FetchSession& operator=(const FetchSession&) = delete;
  ~FetchSession();

  std::int32_t id() const { return id_; }
  std::size_t size() const { return partitions_.size(); }
  /// Each follower has its own budget, so that consumers cannot use it up.
  const CopiedRecords& copied_records() const { return copied_records_; }

  /// Adds, updates and forgets partitions, and lists those of the request as changed.
  void update(const FetchPartitionsRequest& request);
  /// Removes and returns the list of changed partitions.
  Partitions take_changed();
  /// Puts a partition at the end of that list, unless it is in it, without waking anybody.
  void list(const std::shared_ptr<SessionPartition>& partition);
  /// Calls `wake` once, when a replica next changes. It must only schedule work.
  void when_changed(std::function<void()> wake) { wake_ = std::move(wake); }

 private:
  friend class SessionPartition;
  using Key = std::tuple<std::int32_t, TopicId, std::string>;

  const std::int32_t id_;
  const CopiedRecords copied_records_;
  std::map<Key, std::shared_ptr<SessionPartition>> partitions_;
  Partitions changed_;
  std::function<void()> wake_;
};

/// THREADS  the loop's. LIFETIME  borrows the context.
class FetchSessions {
 public:
  struct Opened {
    KafkaError error = KafkaError::kNone;
    std::shared_ptr<FetchSession> session = nullptr;
    bool is_full = false;  ///< the response must have every partition
  };

  explicit FetchSessions(const ReplicationContext& context);

  /// Finds, creates or closes the session of a follower's request, and applies the request to it.
  /// Errors: FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH.
  Opened open(const FetchPartitionsRequest& request, std::int16_t version);
  /// Drops the sessions that their followers have abandoned.
  void expire();
  std::size_t size() const { return sessions_.size(); }

 private:
  struct Cached {
    std::shared_ptr<FetchSession> session;
    std::int32_t follower = -1;
    std::int64_t broker_epoch = kUnknownBrokerEpoch;
    std::int32_t next_epoch = 1;
    std::int64_t used_ms = 0;
  };
  std::shared_ptr<FetchSession> create(const FetchPartitionsRequest& request);

  const ReplicationContext& context_;
  std::map<std::int32_t, Cached> sessions_;
  std::int32_t last_id_;
};

}  // namespace oncelog::tools::broker
