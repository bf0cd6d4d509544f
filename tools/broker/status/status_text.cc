// The broker's status as JSON, and as metrics.
#include <algorithm>
#include <array>

#include "tools/broker/status/broker_status.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

Json holder_json(const std::optional<LsoHolder>& holder) {
  if (!holder) return {};
  return Json::object({{"producerId", holder->producer_id},
                       {"transactionalId", holder->transactional_id},
                       {"firstOffset", holder->first_offset},
                       {"sinceMs", holder->since_ms}});
}

Json partition_json(const PartitionStatus& partition) {
  return Json::object({{"topic", partition.name.topic},
                       {"partition", partition.name.partition},
                       {"start", partition.offsets.log_start},
                       {"stable", partition.offsets.last_stable},
                       {"end", partition.offsets.high_watermark},
                       {"trouble", partition.trouble},
                       {"damage", partition.damage},
                       {"holder", holder_json(partition.holder)},
                       {"replica", partition.replica ? to_json(*partition.replica) : Json()}});
}

Json directory_json(const DataDirSummary& directory) {
  return Json::object({{"path", directory.path},
                       {"freeBytes", directory.free_bytes},
                       {"full", directory.state == DataDirSummary::State::kFull}});
}

Json group_json(const GroupStatus& group) {
  Json::Array places;
  places.reserve(group.places.size());
  for (const GroupStatus::Place& place : group.places) {
    places.push_back(Json::object({{"topic", place.partition.topic},
                                   {"partition", place.partition.partition},
                                   {"committed", place.committed},
                                   {"end", place.end},
                                   {"lag", place.lag()},
                                   {"pending", place.pending}}));
  }
  return Json::object({{"name", group.name},
                       {"state", group.state},
                       {"generation", group.generation},
                       {"members", group.members},
                       {"places", std::move(places)}});
}

Json transaction_json(const TransactionInfo& transaction) {
  Json::Array partitions;
  partitions.reserve(transaction.partitions.size());
  for (const TopicPartition& partition : transaction.partitions)
    partitions.emplace_back(to_string(partition));
  return Json::object({{"id", transaction.transactional_id},
                       {"state", to_string(transaction.state)},
                       {"producerId", transaction.identity.id},
                       {"epoch", transaction.identity.epoch},
                       {"startMs", transaction.start_ms},
                       {"timeoutMs", transaction.timeout_ms},
                       {"partitions", std::move(partitions)}});
}

/// Pairs of a bucket's end in ns and its count, without the empty ones: the page subtracts what it
/// was told before.
Json histogram_json(const LatencyHistogram& histogram) {
  Json::Array buckets;
  for (std::size_t i = 0; i < LatencyHistogram::kBuckets; ++i) {
    const std::uint64_t count = histogram.counts.at(i);
    if (count > 0)
      buckets.push_back(Json::array({LatencyHistogram::bucket_end_ns(i), Json(count)}));
  }
  return buckets;
}

template <class Items, class Convert>
Json array_json(const Items& items, Convert convert) {
  Json::Array out;
  out.reserve(items.size());
  for (const auto& item : items)
    out.push_back(convert(item));
  return out;
}

std::string group_lag_text(const BrokerStatus& status) {
  std::string out =
      "# HELP oncelog_group_lag_records Records after a group's committed offset.\n"
      "# TYPE oncelog_group_lag_records gauge\n";
  for (const GroupStatus& group : status.groups) {
    for (const GroupStatus::Place& place : group.places) {
      if (place.lag() < 0) continue;
      out += text("oncelog_group_lag_records{{group={},topic={},partition=\"{}\"}} {}\n",
                  quoted_label(group.name), quoted_label(place.partition.topic),
                  place.partition.partition, place.lag());
    }
  }
  return out;
}

}  // namespace

std::string metric_header(std::string_view name, std::string_view help) {
  return text("# HELP oncelog_{0} {1}\n# TYPE oncelog_{0} {2}\n", name, help,
              name.ends_with("_total") ? "counter" : "gauge");
}

std::string scalar_metric(std::string_view name, std::string_view help, std::int64_t value) {
  return metric_header(name, help) + text("oncelog_{} {}\n", name, value);
}

std::string quoted_label(std::string_view value) {
  std::string out = "\"";
  for (const char c : value) {
    if (c == '\\' || c == '"') out += '\\';
    if (c == '\n') {
      out += "\\n";
    } else {
      out += c;
    }
  }
  return out + '"';
}

Json to_json(const BrokerStatus& status) {
  const StoreMetrics& store = status.store;
  std::int64_t ids = 0;
  for (const auto& [state, count] : status.transactional_ids)
    ids += count;
  return Json::object({{"nowMs", status.now_ms},
                       {"clusterId", status.cluster_id},
                       {"member", status.member ? to_json(*status.member) : Json()},
                       {"offlineDirectories", Json::array_of(status.offline_directories)},
                       {"directories", array_json(status.directories, directory_json)},
                       {"coordinatorsOnline", status.has_coordinators},
                       {"appends", store.appends},
                       {"appendedBytes", store.appended_bytes},
                       {"partitions", array_json(status.partitions, partition_json)},
                       {"groups", array_json(status.groups, group_json)},
                       {"transactions", array_json(status.transactions, transaction_json)},
                       {"transactionalIds", ids},
                       {"steps", Json::object({{"validate", histogram_json(store.validate)},
                                               {"queue", histogram_json(store.queue)},
                                               {"write", histogram_json(store.write)},
                                               {"sync", histogram_json(store.sync)},
                                               {"wake-up", histogram_json(store.wake_up)}})}});
}

std::string with_valid_labels(std::string_view page) {
  std::string out;
  out.reserve(page.size());
  while (!page.empty()) {
    const std::size_t length = utf8_sequence_length(page);
    if (length == 0) out += text(R"(\\x{:02x})", static_cast<unsigned char>(page.front()));
    out += page.substr(0, length);
    page.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out;
}

std::string metrics_text(const BrokerStatus& status) {
  const auto offline = std::ranges::count_if(
      status.partitions, [](const PartitionStatus& one) { return !one.trouble.empty(); });
  std::string out = text(
      "# HELP oncelog_offline_partitions Partitions that the broker does not serve.\n"
      "# TYPE oncelog_offline_partitions gauge\n"
      "oncelog_offline_partitions {}\n",
      offline);
  out += metric_header("remote_barred", "1 if the node has found another one using its bucket.");
  out += text("oncelog_remote_barred {}\n", status.is_barred ? 1 : 0);
  out += metric_header("directory_stalled_seconds",
                       "Time for which Produce requests have waited without any completing.");
  for (const auto& [path, ms] : status.stalled_ms) {
    out += text("oncelog_directory_stalled_seconds{{directory={}}} {}\n", quoted_label(path),
                ms / 1000);
  }
  out +=
      "# HELP oncelog_group_members Members of a consumer group.\n"
      "# TYPE oncelog_group_members gauge\n";
  for (const GroupStatus& group : status.groups) {
    out += text("oncelog_group_members{{group={},state={}}} {}\n", quoted_label(group.name),
                quoted_label(group.state), group.members);
  }
  if (status.member) out += group_lag_text(status);  // the store of a single node reports it
  out +=
      "# HELP oncelog_transactional_ids Transactional ids by the state of their last transaction.\n"
      "# TYPE oncelog_transactional_ids gauge\n";
  constexpr std::array kStates{TransactionState::kEmpty,          TransactionState::kOngoing,
                               TransactionState::kPrepareCommit,  TransactionState::kPrepareAbort,
                               TransactionState::kCompleteCommit, TransactionState::kCompleteAbort};
  for (const TransactionState state : kStates) {
    const auto found = status.transactional_ids.find(state);
    out += text("oncelog_transactional_ids{{state=\"{}\"}} {}\n", to_string(state),
                found == status.transactional_ids.end() ? 0 : found->second);
  }
  out += metric_header("loop_longest_iteration_seconds",
                       "CPU time of a loop's longest iteration in the last one to two minutes.");
  for (std::size_t i = 0; i < status.longest_iterations_ns.size(); ++i) {
    out += text("oncelog_loop_longest_iteration_seconds{{loop=\"{}\"}} {}\n", i,
                static_cast<double>(status.longest_iterations_ns[i]) / 1e9);
  }
  if (status.member) out += member_metrics_text(status, *status.member);
  return out;
}

}  // namespace oncelog::tools::broker
