// What the broker is doing now, as a value: for the status page and for Prometheus.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log.h"
#include "oncelog/metrics.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"
#include "oncelog/types.h"

#include "tools/broker/replication/replica_manager.h"
#include "tools/broker/replication/replica_status.h"
#include "tools/common/json.h"

namespace oncelog::tools::broker {

class Broker;

/// The open transaction that holds back read-committed readers of a partition.
struct LsoHolder {
  ProducerId producer_id = kNoProducerId;
  std::string transactional_id = {};  ///< empty: no coordinator knows the producer
  Offset first_offset = 0;
  TimestampMs since_ms = kNoTimestamp;
};

struct PartitionStatus {
  TopicPartition name;
  LogOffsets offsets = {};
  std::string trouble = {};  ///< why it is not served
  std::optional<LsoHolder> holder = {};
  std::optional<ReplicaStatus> replica = {};  ///< in a cluster, unless it is offline
  std::string damage = {};                    ///< known corruption of a log that is served
};

struct MemberStatus {
  std::int32_t node_id = -1;
  std::string state = {};
  std::string mode = {};
  std::int64_t broker_epoch = -1;
  bool is_fenced = true;
  std::int32_t controller = -1;  ///< the node id of the active one, as far as it is known
  std::int64_t controller_contact_age_ms = 0;  ///< since the last successful metadata fetch
  Offset metadata_end = 0;
  std::vector<std::int32_t> live_brokers = {};
  ReplicationCounters counters = {};
  std::int64_t damaged_replicas = 0;
  std::int64_t incomplete_replicas = 0;
};

struct GroupStatus {
  struct Place {
    TopicPartition partition;
    Offset committed = kNoOffset;
    Offset start = kNoOffset;
    Offset end = kNoOffset;  ///< the high watermark; -1: the broker has no replica that is in sync
    bool pending = false;    ///< an open transaction has a newer offset

    /// Leaves out deleted records; -1 if it is unknown.
    std::int64_t lag() const {
      if (committed < 0 || end < 0) return -1;
      return std::max<std::int64_t>(end - std::max(committed, start), 0);
    }
  };
  std::string name;
  std::string state;
  std::int32_t generation = 0;
  std::size_t members = 0;
  std::vector<Place> places;
};

struct BrokerStatus {
  TimestampMs now_ms = 0;
  std::string cluster_id;
  std::vector<PartitionStatus> partitions;    ///< by name; in a cluster, this broker's replicas
  std::vector<GroupStatus> groups;            ///< by name
  std::vector<TransactionInfo> transactions;  ///< by id; see `StatusDetail`
  StoreMetrics store = {};
  std::vector<std::string> offline_directories = {};
  bool has_coordinators = true;
  bool is_barred = false;  ///< from changing its bucket
  std::optional<MemberStatus> member = {};
  std::vector<DataDirSummary> directories = {};
  /// By data directory: for how long Produce requests have waited without any completing.
  std::map<std::string, std::int64_t> stalled_ms = {};
  std::map<TransactionState, std::int64_t> transactional_ids = {};
  std::vector<std::int64_t> longest_iterations_ns = {};  ///< the main loop, then the network loops
};

enum class StatusDetail : std::uint8_t {
  kMetrics,  ///< only what `metrics_text` needs
  kSummary,  ///< everything but the transactional ids whose transaction has finished
  kAll,
};

/// The parts of the status are from different instants. It can be large, so `consume` runs on a
/// worker thread.
void collect_status(Broker& broker, std::function<void(const BrokerStatus&)> consume,
                    StatusDetail detail = StatusDetail::kAll);

Json to_json(const BrokerStatus& status);
/// Offline partitions, groups and transactions in Prometheus' text format; the store has the rest.
std::string metrics_text(const BrokerStatus& status);
/// The parts of the above for a member of a cluster.
Json to_json(const MemberStatus& member);
Json to_json(const ReplicaStatus& replica);
std::string member_metrics_text(const BrokerStatus& status, const MemberStatus& member);
/// `name` lacks "oncelog_", and ends in "_total" for a counter.
std::string metric_header(std::string_view name, std::string_view help);
std::string scalar_metric(std::string_view name, std::string_view help, std::int64_t value);
/// A label's value in quotes, with Prometheus' escapes.
std::string quoted_label(std::string_view value);
/// Writes the bytes of label values that are not UTF-8 as the text \xff. Prometheus rejects a whole
/// page for one such byte, and a path or a stored topic name can have any.
std::string with_valid_labels(std::string_view page);

}  // namespace oncelog::tools::broker
