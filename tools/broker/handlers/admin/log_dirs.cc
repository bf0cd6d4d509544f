// DescribeLogDirs and ListPartitionReassignments, for one node.
#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "tools/broker/cluster/member.h"
#include "tools/broker/cluster/replica_placement.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/admin/services.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/topics/data_directories.h"

namespace oncelog::tools::broker {
namespace {

using LogsByName = std::map<TopicPartition, std::shared_ptr<Log>>;

/// Omits unknown and offline partitions, as Kafka does.
LogsByName requested_logs(const Topics& topics, const DescribeLogDirsRequest& request) {
  LogsByName logs;
  const auto add = [&](const std::shared_ptr<Partition>& partition) {
    if (partition && partition->log) logs.emplace(partition->name, partition->log);
  };
  if (request.topics) {
    for (const ByTopic<std::int32_t>& topic : *request.topics) {
      for (const std::int32_t partition : topic.partitions)
        add(topics.find(topic.topic, partition));
    }
    return logs;
  }
  for (const auto& [name, topic] : topics.all()) {
    for (const std::shared_ptr<Partition>& partition : topic.partitions)
      add(partition);
  }
  return logs;
}

/// Blocks.
DescribeLogDirsResponse::Directory measure_log_dir(const DataDirSummary& directory,
                                                   const LogsByName& logs,
                                                   const ReplicaPlacement::Choices& moves) {
  DescribeLogDirsResponse::Directory out;
  std::error_code error;
  const std::string& path = directory.path;
  out.path = std::filesystem::absolute(path, error).string();
  if (directory.state == DataDirSummary::State::kFailed || directory.free_bytes < 0) {
    out.error = KafkaError::kKafkaStorageError;
    return out;
  }
  out.usable_bytes = directory.free_bytes;
  // FileSystem does not report the size of a volume.
  const std::filesystem::space_info space = std::filesystem::space(path, error);
  if (!error)
    out.total_bytes =
        static_cast<std::int64_t>(std::min<std::uintmax_t>(space.capacity, INT64_MAX));
  for (const auto& [name, log] : logs) {
    const bool is_future = data_dir_of(log->directory()) != path;
    if (is_future && (!moves.contains(name) || moves.at(name) != path)) continue;
    const Result<LogState> state = log->partial_state();
    if (!state.ok()) continue;  // deleted or taken offline since the request began
    std::int64_t bytes = 0;
    for (const SegmentInfo& segment : state->segments)
      bytes += segment.size;
    if (out.topics.empty() || out.topics.back().topic != name.topic)
      out.topics.push_back({name.topic, {}});
    out.topics.back().partitions.push_back(
        {name.partition, is_future ? 0 : bytes,
         is_future ? state->log_end - log->offsets().local_start : 0, is_future});
  }
  return out;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): handlers share one signature.

void describe_log_dirs(AdminServices& broker, const RequestContext&, DescribeLogDirsRequest request,
                       Reply<DescribeLogDirsResponse> reply) {
  const auto measure = [store = broker.store().shared_from_this(),
                        logs = requested_logs(broker.topics(), request),
                        moves = broker.is_member() ? broker.cluster()->placement().choices()
                                                   : ReplicaPlacement::Choices()] {
    DescribeLogDirsResponse response;
    for (const DataDirSummary& directory : store->data_dirs())
      response.directories.push_back(measure_log_dir(directory, logs, moves));
    return response;
  };
  ask_on(broker.loop(), kReportPool, measure, std::move(reply));
}

void list_reassignments(AdminServices&, const RequestContext&, ListReassignmentsRequest,
                        Reply<ListReassignmentsResponse> reply) {
  reply({});
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
