// Records are appended through the leader's log, because the run's clients have stopped.
#include "tools/torture/cluster/vault.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "tools/broker/replication/replica.h"

namespace oncelog::tools::broker::simulation {

Vault::Vault(RunContext& run, ClusterFaults& faults, const SimBucket& bucket)
    : run_(run), faults_(faults), bucket_(bucket) {
  run_.controller().create_topic(name_.topic, {replicas_},
                                 {{"remote.storage.enable", "true"},
                                  {"local.retention.bytes", "1"},
                                  {"min.insync.replicas", "1"}});
}

std::shared_ptr<Log> Vault::leading_log() {
  std::shared_ptr<Log> open = leader() == kNoNode ? nullptr : log(leader());
  if (!open) return nullptr;
  const auto partition = cluster_.machine(leader()).broker()->topics().find(name_.topic, 0);
  const LeaderEpoch epoch = run_.controller().at(name_).leader_epoch;
  return partition->replica->check_leader(epoch) == KafkaError::kNone ? open : nullptr;
}

ValuesByOffset Vault::records_of(NodeId node, Offset from) {
  ValuesByOffset found;
  const std::shared_ptr<Log> open = log(node);
  FetchBuffer buffer;
  for (Offset offset = open ? std::max(from, open->offsets().log_start) : 0; open;) {
    const auto page = open->fetch({.offset = offset, .isolation = Isolation::kLogEnd}, buffer);
    if (!page.ok() || page->next_offset <= offset) break;
    for (const RecordBatchView& batch : page->batches()) {
      const Records read = read_records(batch).value();
      if (const OptionalBytes& value = read.records.at(0).value) {
        found[batch.header().base_offset].assign(reinterpret_cast<const char*>(value->data()),
                                                 value->size());
      }
    }
    offset = page->next_offset;
  }
  return found;
}

ValuesByOffset Vault::release(Offset first, Offset end) {
  const auto from = served_.lower_bound(first);
  const auto to = served_.lower_bound(std::max(first, end));
  ValuesByOffset released(from, to);
  served_.erase(from, to);
  return released;
}

void Vault::require_copies(const ValuesByOffset& values) {
  unserved_.insert(values.begin(), values.end());
}

void Vault::require_served(const ValuesByOffset& values) {
  served_.insert(values.begin(), values.end());
}

/// Each replica rolls at other offsets, so local retention gives it another local start.
bool Vault::append(std::int64_t records) {
  for (; records > 0; --records) {
    if (!await_leader()) return false;
    const std::shared_ptr<Log> open = leading_log();
    const Offset offset = open->offsets().log_end;
    const std::string value = text("<record {}>", cluster_.steps());
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = cluster_.loop().now_ms(), .value = value});
    if (!succeeds(open->append(std::move(builder).finish()).status()) ||
        !await("a commit", [&] { return open->offsets().high_watermark > offset; }))
      return false;
    served_[offset] = value;
    for (const NodeId node : replicas_) {
      if (log(node) && run_.random().percent(35) && !succeeds(log(node)->roll().status()))
        return false;
    }
  }
  return true;
}

bool Vault::append_and_upload() {
  if (!append(run_.between(3, 6))) return false;
  const std::shared_ptr<Log> open = leading_log();
  const Offset end = open->offsets().log_end;
  if (!succeeds(open->roll().status()) || !append(1) ||
      !await("an upload", [&] { return open->offsets().local_start >= end; }))
    return false;
  cluster_.run_for(2000);
  uploaded_end_ = open->offsets().remote_end;
  return true;
}

bool Vault::take_down(const NodeIds& nodes) {
  faults_.keep_down(nodes);
  for (const NodeId node : nodes)
    cluster_.machine(node).crash(run_.random().percent(50) ? Crash::kKill : Crash::kPowerLoss);
  return await("the fencing", [&] {
    return std::ranges::all_of(nodes, [this](NodeId node) { return is_fenced(node); });
  });
}

bool Vault::remove_replica(NodeId node) {
  replicas_ = without_nodes(replicas_, {node});
  run_.controller().reassign(name_, replicas_);
  return await("the reassignment",
               [&] { return !has_node(run_.controller().at(name_).replicas, node); });
}

/// The limit allows for each replica's backoff after an outage of the bucket.
bool Vault::await(std::string_view what, const std::function<bool()>& is_done) {
  const std::int64_t end_ms = cluster_.elapsed_ms() + 90'000;
  bool has_ended = is_done();  // only once for each state, because its reads can crash a broker
  while (!has_ended && cluster_.elapsed_ms() < end_ms && cluster_.run_for(100)) {
    if (!leader_keeps_its_records()) return false;
    has_ended = is_done();
  }
  return run_.check(Invariant::kTieringStuck, has_ended,
                    [&] { return text("{} waits for {}", to_string(name_), what); });
}

bool Vault::await_leader() {
  return await("a leader", [this] { return leading_log() != nullptr; });
}

bool Vault::await_stable() {
  return await("a stable cluster",
               [this] { return cluster_.instability().empty() && leading_log(); });
}

bool Vault::pass_time(std::int64_t ms) {
  const std::int64_t end_ms = cluster_.elapsed_ms() + ms;
  return await("the clock", [&] { return cluster_.elapsed_ms() >= end_ms; });
}

bool Vault::await_equal_replicas() {
  const Offset first = served_.empty() ? 0 : served_.begin()->first;
  const auto has_them = [&](NodeId node) { return records_of(node, first) == served_; };
  return await("equal replicas", [&] { return std::ranges::all_of(replicas_, has_them); });
}

bool Vault::succeeds(const Status& status) {
  return run_.check(Invariant::kUnexpectedError, status.ok(),
                    [&] { return to_string(status.error()); });
}

/// Rule A. Records that differ from the bucket's are not uploaded, so they are on the disk.
bool Vault::leader_keeps_its_records() {
  const auto first = served_.lower_bound(fork_);
  if (first == served_.end() || !leading_log()) return true;
  const ValuesByOffset own(first, served_.end());
  return run_.check(Invariant::kExposedReplaced,
                    std::ranges::includes(records_of(leader(), fork_), own), [&] {
                      return text("broker {} leads {} without its committed offsets {} to {}",
                                  leader(), to_string(name_), fork_, own.rbegin()->first);
                    });
}

/// The bytes of the partition's objects and segments, including those that were set aside.
std::string Vault::stored_batches() {
  std::string stored;
  const auto has_batches = [this](const std::string& path) {
    return path.contains(to_string(name_)) && path.ends_with(".log");
  };
  const auto add = [&stored](const std::vector<std::byte>& bytes) {
    stored.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  };
  for (const NodeId node : cluster_.nodes()) {
    if (const std::shared_ptr<Log> open = log(node)) static_cast<void>(open->flush());
    for (const std::string& path : cluster_.machine(node).files()) {
      if (has_batches(path)) add(cluster_.machine(node).disk().read_file(path).value());
    }
  }
  for (const std::string& key : bucket_.keys()) {
    if (has_batches(key)) add(bucket_.read(key).value_or(std::vector<std::byte>()));
  }
  return stored;
}

void Vault::verify() {
  const Offset first = served_.empty() ? 0 : served_.begin()->first;
  for (const NodeId node : replicas_) {
    run_.check(Invariant::kAcknowledgedLost,
               std::ranges::includes(records_of(node, first), served_),
               [&] { return text("broker {} lacks records of {}", node, to_string(name_)); });
  }
  const std::string stored = stored_batches();
  for (const auto& record : unserved_) {  // rule B
    run_.check(Invariant::kDeletedEarly, stored.contains(record.second), [&] {
      return text("{} of offset {} of {} is in no file", record.second, record.first,
                  to_string(name_));
    });
  }
}

}  // namespace oncelog::tools::broker::simulation
