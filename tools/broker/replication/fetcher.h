// Fetches partitions that this broker follows from one leader, over one connection.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/net/network.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/protocol/messages/offsets.h"
#include "tools/broker/replication/context.h"
#include "tools/broker/replication/follower_role.h"
#include "tools/broker/requests/peer.h"

namespace oncelog::tools::broker {

/// A round is one Fetch and the appends of its response, which share a journal flush. With a fetch
/// session, a round visits only the partitions that have changed.
///
/// THREADS  under the lock in context.h. Only its own loop uses the connection and the timer, and
/// destroys it.
class Fetcher : public std::enable_shared_from_this<Fetcher> {
 public:
  Fetcher(std::shared_ptr<ReplicationContext> context, Loop& loop, Network& network,
          std::int32_t leader);

  Loop& loop() const { return loop_; }

  /// Nothing: the leader has no inter-broker listener in the metadata.
  void set_endpoint(std::optional<Endpoint> endpoint);
  void add(std::shared_ptr<FollowerRole> role);
  void remove(const FollowerRole& role);
  /// Call when the role's position has changed, appeared or disappeared.
  void on_changed(const FollowerRole& role);
  /// Logs that a partition keeps failing, unless another one was reported just before.
  void report_stall(const TopicPartition& name, const std::string& reason);
  /// Counts the successful responses.
  std::uint64_t rounds() const { return rounds_; }

 private:
  using Key = std::pair<TopicId, std::int32_t>;
  struct Entry {
    std::shared_ptr<FollowerRole>
        role;                           // null: removed, but the leader's session may still have it
    std::optional<FetchPosition> sent;  // as the leader's session has it
    bool is_changed = false;            // listed in `changed_`
    bool is_appending = false;          // counted in `appending_`
    bool must_rejoin = false;           // the role may lack offsets that the session has sent
  };
  /// A partition whose fetch offset is out of range.
  struct RangeQuery {
    Key key;
    std::string topic;
    FetchPosition sent;
    LogRange leader = {kNoOffset, kNoOffset};
  };

  void mark_changed(const Key& key, Entry& entry);
  void wake();
  void on_woken();
  void schedule(std::int64_t delay_ms);
  void start_round();
  void list_changes(FetchPartitionsRequest& request);
  void on_fetched(const Result<Received<FetchPartitionsResponse>>& received);
  void deliver(const Key& key, const FetchPartitionsResponse::Partition& response,
               const ResponseFrame& frame);
  void query_ranges(TimestampMs which);
  void on_ranges(TimestampMs which, const Result<Received<ListOffsetsResponse>>& received);
  void reset_session();
  void fail(const std::string& reason);

  const std::shared_ptr<ReplicationContext> context_;
  Loop& loop_;
  Network& network_;
  const std::int32_t leader_;
  std::optional<Endpoint> endpoint_;
  std::unique_ptr<Peer> peer_;  // null while there is nothing to fetch
  ScopedTimer timer_;           // starts the next round
  std::map<Key, Entry> entries_;
  std::vector<Key> changed_;
  std::vector<RangeQuery> range_queries_;
  std::size_t sent_count_ = 0;  // entries with `sent`
  std::size_t appending_ = 0;
  std::int32_t session_ = 0;
  std::int32_t session_epoch_ = 0;  // 0: the next request is a full one
  bool is_requesting_ = false;
  bool is_waking_ = false;
  bool has_new_endpoint_ = false;
  bool waits_for_appends_ = false;  // the timer only limits that wait
  Key last_served_;                 // a full request starts after it (KIP-74)
  int failures_ = 0;
  std::uint64_t rounds_ = 0;
  std::optional<std::int64_t> stall_reported_ms_;
  std::int64_t unreported_stalls_ = 0;
};

/// The num.replica.fetchers fetchers of each leader. One that has no partitions holds no
/// connection.
class Fetchers {
 public:
  Fetchers(std::shared_ptr<ReplicationContext> context, Network& network)
      : context_(std::move(context)), network_(network) {}
  Fetchers(const Fetchers&) = delete;
  Fetchers& operator=(const Fetchers&) = delete;
  ~Fetchers();

  /// The result is valid as long as this.
  Fetcher& of(std::int32_t leader, std::size_t slot);
  void set_endpoints(std::map<std::int32_t, Endpoint> endpoints);

 private:
  std::optional<Endpoint> endpoint_of(std::int32_t leader) const;

  const std::shared_ptr<ReplicationContext> context_;
  Network& network_;
  std::map<std::int32_t, Endpoint> endpoints_;
  std::map<std::pair<std::int32_t, std::size_t>, std::shared_ptr<Fetcher>> fetchers_;
};

}  // namespace oncelog::tools::broker
