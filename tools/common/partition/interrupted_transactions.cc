// Decides whether `recover` may end transactions, and reports those that it ended.
#include "tools/common/partition/interrupted_transactions.h"

#include <algorithm>
#include <map>
#include <utility>

#include "tools/common/metadata/cluster_metadata.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/partition/repair_advice.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

bool has_several_brokers(const ClusterMetadata& cluster) {
  const auto is_replicated = [](const auto& entry) { return entry.second.replicas.size() > 1; };
  return cluster.brokers.size() > 1 || std::ranges::any_of(cluster.topics, [&](const auto& topic) {
           return std::ranges::any_of(topic.second.partitions, is_replicated);
         });
}

}  // namespace

bool is_transaction_guard(const PartitionListing::Skipped& skipped) {
  return skipped.path.ends_with("/run_oncelog_recover_first.transactions");
}

std::unique_ptr<TransactionRecovery> begin_transaction_recovery(
    const std::shared_ptr<Store>& store, FileSystem& files,
    const std::vector<PartitionListing>& listings, bool accepts_losses) {
  auto recovery = std::make_unique<TransactionRecovery>(store, accepts_losses);
  for (const PartitionListing& listing : listings) {
    if (is_member_directory(files, listing.data_dir)) return nullptr;
    const auto cluster = read_cluster_metadata(files, listing.data_dir);
    if (!cluster.ok()) {
      recovery->add_obstacle(text("the logs may be replicas: {}", to_string(cluster.error())));
    } else if (const auto& metadata = *cluster; metadata && has_several_brokers(*metadata)) {
      return nullptr;
    }
    if (!listing.is_data_dir) recovery->add_obstacle("only one partition was given");
    for (const std::string& path : listing.unreadable)
      recovery->add_obstacle(path + " is unreadable");
  }
  return recovery;
}

Result<TransactionRecoveryReport> finish_transaction_recovery(
    TransactionRecovery& recovery, Store& store, FileSystem& files,
    const std::vector<PartitionListing>& listings) {
  std::map<TopicPartition, std::string> data_dirs;
  for (const PartitionListing& listing : listings) {
    for (const std::string& directory : listing.partitions) {
      ONCELOG_TRY_ASSIGN(const PartitionPlace place, partition_place(directory));
      data_dirs[place.name] = place.root;
    }
  }
  std::vector<std::shared_ptr<Log>> published;
  const auto open = [&](const TopicPartition& name) -> Result<std::shared_ptr<Log>> {
    ONCELOG_TRY_ASSIGN(
        std::shared_ptr<Log> log,
        open_for_maintenance(store, files, {data_dirs[name], name}, settings_of(store, name)));
    const LogOffsets before = log->offsets();
    if (log->options().visibility == Visibility::kEmbedder &&
        before.high_watermark == before.log_end)
      published.push_back(log);
    return log;
  };
  ONCELOG_TRY_ASSIGN(TransactionRecoveryReport report, recovery.finish(open));
  for (const std::shared_ptr<Log>& log : published)
    ONCELOG_TRY(log->set_high_watermark(log->offsets().log_end).status());
  return report;
}

/// A directory that was left out is not named. If this store is a copy, the recorded path is the
/// original's.
std::string step_for_obstacles(const Store& store) {
  const std::vector<DataDirSummary> directories = store.data_dirs();
  std::string arguments;
  for (std::size_t i = 0; i < directories.size(); ++i) {
    if (i > 0) arguments += i == 1 ? " --log-dirs " : ",";
    const bool is_absent = directories[i].state == DataDirSummary::State::kFailed;
    arguments += is_absent ? "OTHER_DATA_DIR" : as_shell_argument(directories[i].path);
  }
  return text("resolve this and run `oncelog recover {}` before Kafka opens the store", arguments);
}

void print_transactions(const TransactionRecoveryReport& report, const std::string& step) {
  for (const RecoveredTransaction& txn : report.ended) {
    print_line(
        "{} the interrupted transaction of transactional id {}: producer {}, epoch {}, open in {}",
        txn.committed ? "committed" : "aborted", txn.transactional_id, txn.producer.id,
        txn.producer.epoch, count_text(txn.partitions.size(), "partition"));
  }
  if (report.obstacles.empty()) return;
  print_line("interrupted transactions may remain open, and none was ended:");
  for (const std::string& obstacle : report.obstacles)
    print_line("  {}", obstacle);
  print_line("next: {}", step);
}

Json transactions_json(const TransactionRecoveryReport& report, const std::string& step) {
  Json ended = Json::array();
  for (const RecoveredTransaction& txn : report.ended) {
    Json partitions = Json::array();
    for (const TopicPartition& name : txn.partitions)
      partitions.push(to_string(name));
    ended.push(Json::object({{"transactionalId", txn.transactional_id},
                             {"producerId", txn.producer.id},
                             {"producerEpoch", txn.producer.epoch},
                             {"marker", txn.committed ? "COMMIT" : "ABORT"},
                             {"partitions", std::move(partitions)}}));
  }
  Json steps = Json::array();
  if (!report.obstacles.empty()) steps.push(step);
  return Json::object({{"ended", std::move(ended)},
                       {"obstacles", Json::array_of(report.obstacles)},
                       {"nextSteps", std::move(steps)}});
}

}  // namespace oncelog::tools
