// The log layer of a replicated broker. docs/guides/replication.md explains it.
//
// THREADS  for each partition, one call at a time, except for the requests of clients. `produce`,
// `write_marker` and `serve_fetch` respond through a callback. The other functions may block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <oncelog/oncelog.h>

namespace example {

using oncelog::ErrorCode;
using oncelog::Isolation;
using oncelog::LeaderEpoch;
using oncelog::Log;
using oncelog::Offset;
using oncelog::Result;
using oncelog::Status;
using oncelog::TopicPartition;
using oncelog::WaitOutcome;

using LogPtr = std::shared_ptr<Log>;
using Done = std::function<void(Status)>;
using TopicConfig = std::map<std::string, std::string>;

inline constexpr const char* kOffsetsTopic = "__consumer_offsets";
inline constexpr const char* kTransactionsTopic = "__transaction_state";
inline constexpr std::int32_t kInternalPartitions = 1;  // of each; the same on every broker
inline constexpr std::int64_t kRequestTimeoutMs = 600'000;

struct Settings {
  std::vector<std::string> data_dirs = {};
  std::string cluster_id = {};
  std::int32_t node_id = 0;
  std::shared_ptr<oncelog::ObjectStore> bucket = nullptr;
  std::map<std::string, TopicConfig> topics = {};  ///< from the controller
  oncelog::CoordinatorCluster cluster = {};
  std::function<void(const oncelog::StoreEvent&)> listener = nullptr;
};

struct Broker {
  std::shared_ptr<oncelog::Store> store;
  std::shared_ptr<oncelog::OffsetStore> offsets;
  std::shared_ptr<oncelog::TransactionCoordinator> coordinator;
};

// partitions.cc

/// Fails if any log cannot be opened. Logs fail independently, so a real broker can instead report
/// that replica as offline.
Result<Broker> start(const Settings& settings);
Status stop(const Broker& broker, std::int64_t broker_epoch);
/// `topic_id` is the controller's. It distinguishes the topic from an earlier one of that name, and
/// locates its objects in a bucket. A real broker passes many logs to one `create_logs` call, so
/// that they share their flushes.
Result<LogPtr> create_replica(const Broker& broker, const TopicPartition& name,
                              const std::string& topic_id, const TopicConfig& config);
/// If it succeeds, `ready` is called once the partition's coordinator, if any, has loaded it. If
/// `ready` gets an error, repeat that `load`. With `may_lack_records`, as after an unclean
/// election, a tiered log at least continues after the records in the bucket.
///
/// In a failover, a real broker starts the callback forms of these calls on all logs before it
/// waits, so that they share their flushes.
Status become_leader(const Broker& broker, Log& log, LeaderEpoch epoch, bool may_lack_records,
                     const Done& ready);
Status become_follower(const Broker& broker, Log& log);
/// segment.index.bytes cannot change while the log is open; leave it to the next `start`.
Status reconfigure(Log& log, const TopicConfig& changes);
Status enable_tiering(Log& log, std::int64_t local_bytes);
/// Keeps the objects in the bucket, which other replicas may still read.
Status delete_replica(const Broker& broker, const TopicPartition& name);
Status delete_group_offsets(const Broker& broker, const std::string& topic);
Status delete_uploads(const Broker& broker, const TopicPartition& name,
                      const std::string& topic_id);

// requests.cc

void produce(const LogPtr& log, LeaderEpoch epoch, oncelog::Buffer batch,
             oncelog::AppendOptions options, const oncelog::AppendCallback& respond);
/// Returns the next offset to fetch.
Result<Offset> send_batches(Log& log, Offset offset, std::int64_t wait_ms, int socket);
/// The calls on `coordinator` stand for requests to the broker that coordinates the transactional
/// id, here and in `commit_in_transaction`.
Result<oncelog::VerificationToken> verify_write(Log& log,
                                                oncelog::TransactionCoordinator& coordinator,
                                                const oncelog::TransactionalProducer& producer,
                                                oncelog::Sequence first_sequence);
Status commit_in_transaction(const Broker& broker, oncelog::TransactionCoordinator& coordinator,
                             const oncelog::TransactionalProducer& producer,
                             const std::string& group,
                             const std::vector<oncelog::GroupOffset>& offsets);
void write_marker(const LogPtr& log, LeaderEpoch epoch, const oncelog::TransactionMarker& marker,
                  const Done& respond);

// replication.cc

/// A follower's fetch request.
struct Request {
  std::int32_t node_id = 0;
  LeaderEpoch leader_epoch = 0;  ///< from the election
  LeaderEpoch last_epoch = 0;    ///< of the follower's log
  Offset offset = 0;             ///< the follower's log end
  Offset high_watermark = 0;     ///< the follower's
  std::int64_t wait_ms = 0;      ///< replica.fetch.wait.max.ms
};

struct Response {
  oncelog::LogOffsets leader = {};
  oncelog::LeaderEpochEnd diverging = {};  ///< the last common epoch, if the follower must truncate
  std::vector<std::byte> batches = {};
};

/// The log end of each in-sync follower, by node id. It is 0 until the follower has fetched in the
/// current leader epoch.
using FollowerEnds = std::map<std::int32_t, Offset>;

Offset replicated_end(const Log& log, const FollowerEnds& in_sync);
void serve_fetch(const LogPtr& log, FollowerEnds& in_sync, const Request& request,
                 const std::function<void(Result<Response>)>& respond);
Request next_request(const Log& log, std::int32_t node_id, LeaderEpoch epoch, std::int64_t wait_ms);
/// Returns whether the follower has caught up.
Result<bool> apply_response(Log& log, const Request& request, Response response);

}  // namespace example
