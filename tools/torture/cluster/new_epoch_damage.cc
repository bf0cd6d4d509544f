// The other brokers start once as with broker.eligible.after.crash=false.
#include "tools/torture/cluster/new_epoch_damage.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog::tools::broker::simulation {

void NewEpochDamage::plan(std::int64_t ms) {
  run_.findings().faults.emplace("damaged_first_write_of_epoch", 0);
  const ModelPartition* const partition = run_.controller().find(name_);
  run_.set_victim(run_.any_of(partition != nullptr ? partition->replicas : run_.cluster().nodes()));
  run_.after(ms / 4, ms / 2, [this] {
    is_armed_ = true;
    start_epoch();
  });
}

void NewEpochDamage::start_epoch() {
  if (!is_armed_ || run_.is_calm()) return;
  if (const ModelPartition* const partition = run_.controller().find(name_))
    run_.controller().move_leader(name_, run_.any_of(partition->replicas));
  run_.after(200, 400, [this] { start_epoch(); });
}

void NewEpochDamage::on_committed(const TopicPartition& name, const RecordBatchView& batch) {
  if (!is_armed_ || name != name_) return;
  const BatchHeader& header = batch.header();
  const auto& entries = ledger_.of(name_).entries;
  const auto entry = entries.find(header.base_offset);
  if (entry == entries.begin() ||
      std::prev(entry)->second.header.leader_epoch == header.leader_epoch)
    return;
  run_.after(0, 0, [this, end = header.next_offset()] {
    if (can_hit(end)) hit();
  });
}

bool NewEpochDamage::can_hit(Offset end) {
  if (!is_armed_ || run_.is_calm() || !run_.cluster().instability().empty()) return false;
  const std::shared_ptr<Log> log = run_.cluster().log(run_.victim(), name_);
  return log && log->offsets().log_start < end - 1 && log->offsets().durable_end == end &&
         log->offsets().log_end == end;
}

void NewEpochDamage::hit() {
  is_armed_ = false;
  SimCluster& cluster = run_.cluster();
  BrokerMachine& victim = cluster.machine(run_.victim());
  const std::string directory = cluster.log(victim.id(), name_)->directory() + '/';
  for (const NodeId node : cluster.nodes())
    cluster.machine(node).crash(Crash::kPowerLoss);
  set_others_eligible(false);
  restore_eligibility();
  std::vector<std::string> paths = victim.files();
  std::ranges::reverse(paths);
  for (const std::string& path : paths) {
    if (!path.starts_with(directory) || !path.ends_with(".log")) continue;
    std::vector<std::byte> bytes = victim.disk().read_file(path).value();
    if (bytes.empty()) continue;
    bytes.back() ^= std::byte{1};
    const Status written = victim.disk().write_file(path, bytes);
    ONCELOG_ASSERT(written.ok());
    run_.trace().line("broker {}: damage: {}: the first write of an epoch", victim.id(), path);
    ++run_.findings().faults["damaged_first_write_of_epoch"];
    return;
  }
}

void NewEpochDamage::restore_eligibility() {
  run_.after(50, 50, [this] {
    const auto is_serving = [this](NodeId node) {
      return run_.cluster().machine(node).is_serving();
    };
    if (std::ranges::all_of(run_.cluster().nodes(), is_serving)) return set_others_eligible(true);
    restore_eligibility();
  });
}

void NewEpochDamage::set_others_eligible(bool is_eligible) {
  for (const NodeId node : without_nodes(run_.cluster().nodes(), {run_.victim()})) {
    if (auto& options = run_.cluster().machine(node).options().cluster)
      options->replication.is_eligible_after_crash = is_eligible;
  }
}

}  // namespace oncelog::tools::broker::simulation
