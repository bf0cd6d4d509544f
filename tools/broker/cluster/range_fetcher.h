// Reads committed batches of a partition from its other replicas, for the repair of a segment.
//
// It fetches as a consumer does. A follower's request would tell the leader that this replica's log
// ends at the fetch offset, which decides the ISR and surveys. The broker's principal therefore
// needs Read on the topic.
// THREADS  the loop's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/options/broker_options.h"
#include "tools/broker/replication/rules/throttle.h"
#include "tools/broker/requests/peer.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

class RangeFetcher {
 public:
  struct Request {
    std::int32_t node = -1;
    TopicId topic_id = {};
    std::int32_t partition = 0;
    Offset offset = 0;
    std::int64_t bytes_max = 0;  ///< a larger first batch is returned too
  };
  struct Batches {
    std::span<const std::byte> bytes;  ///< not empty; the last batch may be incomplete
    ResponseFrame frame;               ///< owns them
  };
  using Done = std::function<void(Result<Batches>)>;

  /// The references outlive this. `options` has `cluster`.
  RangeFetcher(Loop& loop, const BrokerOptions& options, const ClusterMetadata& image);

  /// The leader, and then the other in-sync replicas. Empty unless another broker leads.
  std::vector<std::int32_t> sources_of(const TopicPartition& name) const;
  /// Waits for `replica.repair.bytes.per.second`, and then fetches once. One call at a time. `done`
  /// never runs inside this call. Errors:
  /// - kIo: the broker cannot be reached.
  /// - kBusy: it cannot serve the offset now.
  /// - kUnsupported: it will not serve the offset later either.
  void fetch(const Request& request, Done done);
  /// Closes the connection, and drops a pending call.
  void close();
  std::int64_t fetched_bytes() const { return fetched_bytes_; }

 private:
  void send(const Request& request, const Done& done);
  std::int64_t now_ms() const;

  Loop& loop_;
  const ClusterOptions options_;
  const std::int32_t node_id_;
  const std::shared_ptr<Io> io_;
  const ClusterMetadata& image_;
  Throttle throttle_;
  std::unique_ptr<Peer> peer_;
  std::int64_t fetched_bytes_ = 0;
  ScopedTimer timer_;
};

}  // namespace oncelog::tools::broker
