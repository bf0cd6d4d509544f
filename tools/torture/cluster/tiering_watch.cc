// The bucket has no faults during the final checks.
#include "tools/torture/cluster/tiering_watch.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "oncelog/remote.h"

#include "tools/common/metadata/topic_id.h"

namespace oncelog::tools::broker::simulation {
namespace {

/// Those of the topics that exist.
std::map<TopicPartition, RemoteManifest> current_manifests(RunContext& run, SimBucket& bucket) {
  std::map<TopicPartition, RemoteManifest> manifests;
  const auto& topics = run.controller().state().topics;
  const Result<std::vector<RemoteLog>> logs = list_remote_logs(bucket);
  for (const RemoteLog& log : logs.value()) {
    const auto topic = topics.find(log.id.name.topic);
    if (topic == topics.end() || format_topic_id(topic->second.id) != log.id.topic_id) continue;
    run.check(Invariant::kUnexpectedError, log.manifest.ok(),
              [&] { return to_string(log.manifest.error()); });
    if (log.manifest.ok()) manifests.emplace(log.id.name, *log.manifest);
  }
  return manifests;
}

}  // namespace

bool TieringWatch::damage_snapshots() {
  const std::string prefix = to_string(run_.any_of(run_.controller().partitions())) + '/';
  std::vector<std::string> keys = bucket_.keys();
  std::erase_if(keys, [&](const std::string& key) {
    return !key.starts_with(prefix) || !key.ends_with(".snapshot");
  });
  if (keys.empty()) return false;
  keys.erase(keys.begin(), keys.end() - std::min(run_.between(1, 3), std::ssize(keys)));
  for (const std::string& key : keys) {
    std::vector<std::byte> bytes = bucket_.read(key).value_or(std::vector<std::byte>(1));
    bytes[run_.random().below(bytes.size())] ^= std::byte{1};
    bucket_.write(key, run_.random().percent(50) ? std::optional(bytes) : std::nullopt);
    damaged_keys_.insert(key);
  }
  return true;
}

void TieringWatch::watch_follower(NodeId node, const TopicPartition& name) {
  if (run_.is_calm()) return;
  run_.after(20, 100, [this, node, name] { watch_follower(node, name); });
  const NodeId leader = run_.controller().leader_of(name);
  const std::shared_ptr<Log> log = run_.cluster().log(node, name);
  const std::shared_ptr<Log> ahead = leader == kNoNode ? nullptr : run_.cluster().log(leader, name);
  const auto manifest = ahead ? ahead->remote_state().manifest : nullptr;
  if (!log || !manifest || !log->remote_state().manifest) return;
  const LogOffsets before = log->offsets();
  Offset end = 0;
  for (const RemoteSegment& segment : manifest->segments) {
    if (segment.end_offset <= before.high_watermark) end = segment.end_offset;
  }
  if (before.log_end >= manifest->end || end <= before.local_start) return;
  log->sync_remote([this, node, end, weak = std::weak_ptr(log)](const Status& synced) {
    const std::shared_ptr<Log> open = weak.lock();
    if (!synced.ok() || !open || open->offsets().high_watermark < end) return;
    // A follower learns of a deletion from its leader.
    const auto now = read_remote_manifest(bucket_, {open->name(), open->topic_id()});
    if (!now.ok() || now->start >= end) return;
    run_.note("syncs_of_lagging_followers");
    run_.check(Invariant::kTieringStuck, open->offsets().remote_end >= end, [&] {
      return text("broker {} cannot delete the uploaded offsets of {} below {}", node,
                  to_string(open->name()), end);
    });
  });
}

std::string TieringWatch::unfinished() {
  for (const TopicPartition& name : run_.controller().partitions()) {
    const NodeId leader = run_.controller().leader_of(name);
    const std::shared_ptr<Log> log = leader == kNoNode ? nullptr : run_.cluster().log(leader, name);
    const RemoteState state = log ? log->remote_state() : RemoteState();
    if (!state.manifest || state.manifest->writer_epoch == log->leader_epoch()) continue;
    return text("broker {} has not claimed the manifest of {}; {}", leader, to_string(name),
                state.last_sync.ok() ? "no error" : to_string(state.last_sync.error()));
  }
  return {};
}

void TieringWatch::verify() {
  for (const auto& entry : current_manifests(run_, bucket_)) {
    const TopicPartition& name = entry.first;
    const RemoteManifest& manifest = entry.second;
    run_.note("segments_in_the_bucket", manifest.segments.size());
    std::vector<Error> faults = verify_remote_log(bucket_, manifest).value();
    std::erase_if(faults, [this](const Error& fault) {
      return std::ranges::any_of(damaged_keys_,
                                 [&](const std::string& key) { return fault.path.ends_with(key); });
    });
    run_.check(Invariant::kAcknowledgedLost, faults.empty(),
               [&] { return to_string(faults.front()); });
    // No reassignment adds an older member to a tiered partition.
    const NodeIds& replicas = run_.controller().at(name).replicas;
    if (without_nodes(replicas, run_.cluster().older_members()) == replicas) continue;
    run_.check(Invariant::kReplicasDiffer, manifest.segments.empty(), [&] {
      return text("{} was uploaded, although one of its replicas has no bucket", to_string(name));
    });
  }
}

void lose_all_disks(RunContext& run, Ledger& ledger, SimBucket& bucket) {
  run.trace().line("fault: all disks are lost");
  ++run.findings().faults["all_disks_lost"];
  run.set_disks_lost();
  // The clients would miss their groups and their last records.
  run.cluster().network().intercept([](const Packet& packet) {
    return packet.from == kClientNode ? Fate::kLost : Fate::kDelivered;
  });
  for (const NodeId node : run.cluster().nodes()) {
    run.cluster().machine(node).crash(Crash::kPowerLoss);
    run.cluster().machine(node).wipe();
  }
  const std::map<TopicPartition, RemoteManifest> manifests = current_manifests(run, bucket);
  for (const TopicPartition& name : run.controller().partitions())
    ledger.forget_from(name, manifests.contains(name) ? manifests.at(name).end : 0);
}

}  // namespace oncelog::tools::broker::simulation
