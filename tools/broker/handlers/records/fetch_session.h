// Fetch sessions (KIP-227) of consumers and followers. A session remembers a reader's partitions
// and lists those that have changed, so that idle ones cost nothing.
//
// A session belongs to its connection, and ends with it. Clients start a new one after a reconnect
// in any case.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/requests/copied_records.h"
#include "tools/broker/requests/request.h"
#include "tools/broker/topics/arrivals.h"

namespace oncelog::tools::broker {

struct SessionPartition {
  TopicId topic_id = {};
  std::string topic = {};  ///< only before Fetch version 13, which has no ids
  FetchPartitionsRequest::Partition asked = {};
  // The offsets that the reader has been sent in this leader epoch.
  Offset high_watermark = kNoOffset;
  Offset last_stable = kNoOffset;
  Offset log_start = kNoOffset;
  Offset forked_from = kLeaderMayBeForked;
  /// The log has no batch between the fetch offset and this one, because of compaction.
  Offset empty_until = kNoOffset;
  std::size_t item = 0;  ///< its index in the last request that examined it
  Arrivals::Watch watch = nullptr;
  bool is_listed = false;
  bool is_forgotten = false;
};

/// A request without a session gets a temporary one, with id 0. THREADS  the connection's loop.
class FetchSession : public std::enable_shared_from_this<FetchSession> {
 public:
  using Entry = std::shared_ptr<SessionPartition>;

  FetchSession(const RequestContext& context, const FetchPartitionsRequest& request,
               std::int32_t id, std::shared_ptr<void> slot);

  std::int32_t id() const { return id_; }
  std::size_t size() const { return size_; }
  /// Each follower has its own budget, so that consumers cannot use it up.
  const CopiedRecords& copied_records() const { return copied_records_; }

  /// Checks an incremental request, and counts its epoch.
  KafkaError resume(const FetchPartitionsRequest& request, std::int16_t version);
  /// Adds, updates and forgets partitions, and lists those of the request as changed.
  void update(const FetchPartitionsRequest& request);
  /// Lists all partitions if the ACLs have changed.
  void check_acls(std::uint64_t acl_version);
  /// Removes and returns the list of changed partitions.
  std::vector<Entry> take_changed();
  /// Puts a partition at the end of that list, unless it is in it.
  void list(const Entry& entry);
  /// Lists it once `arrivals` has another version than `seen`.
  void watch(const Entry& entry, Arrivals& arrivals, std::uint64_t seen);
  /// Posts `wake` once, when the list is not empty.
  void when_changed(Loop::Task wake);

 private:
  using Key = std::tuple<std::int32_t, TopicId, std::string>;
  /// The fields that all requests of a session share.
  using Reader = std::tuple<std::int32_t, std::int64_t, std::int8_t, bool>;
  static Reader reader_of(const FetchPartitionsRequest& request, std::int16_t version);

  Loop& loop_;
  const std::int32_t id_;
  const std::shared_ptr<void> slot_;
  const Reader reader_;
  const CopiedRecords copied_records_;
  std::int32_t next_epoch_ = 1;
  std::uint64_t acl_version_ = 0;
  std::map<Key, Entry> partitions_;  // empty in a temporary session
  std::size_t size_ = 0;
  std::vector<Entry> changed_;
  Loop::Task wake_;
};

/// Limits the sessions of consumers to max.incremental.fetch.session.cache.slots. THREADS  any.
class FetchSessions {
 public:
  struct Opened {
    KafkaError error = KafkaError::kNone;
    std::shared_ptr<FetchSession> session = nullptr;
    bool is_full = false;  ///< the response must have every partition
  };

  explicit FetchSessions(std::int32_t slots) : slots_(slots) {}

  /// Finds, creates or closes the connection's session, and applies the request to it. A session
  /// holds little more than the broker's `log_count`.
  /// Errors: FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH.
  Opened open(const RequestContext& context, const FetchPartitionsRequest& request,
              std::int64_t log_count);

 private:
  const std::int32_t slots_;
  const std::shared_ptr<void> slot_ =
      std::make_shared<char>();  // each consumer's session has a copy
  std::atomic<std::uint32_t> created_ = 0;
};

}  // namespace oncelog::tools::broker
