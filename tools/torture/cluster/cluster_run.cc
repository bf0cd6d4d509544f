// The phases of a run: startup, faults, recovery and the final checks.
#include "tools/torture/cluster/cluster_run.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "tools/torture/cluster/bucket_faults.h"
#include "tools/torture/cluster/cluster_faults.h"
#include "tools/torture/cluster/commit_steps.h"
#include "tools/torture/cluster/group_members.h"
#include "tools/torture/cluster/log_operations.h"
#include "tools/torture/cluster/lost_future.h"
#include "tools/torture/cluster/new_epoch_damage.h"
#include "tools/torture/cluster/offset_committer.h"
#include "tools/torture/cluster/partition_reader.h"
#include "tools/torture/cluster/plain_producers.h"
#include "tools/torture/cluster/record_deletions.h"
#include "tools/torture/cluster/replica_watch.h"
#include "tools/torture/cluster/scenario.h"
#include "tools/torture/cluster/tiering_recovery.h"
#include "tools/torture/cluster/tiering_switches.h"
#include "tools/torture/cluster/tiering_watch.h"
#include "tools/torture/cluster/transactional_client.h"

namespace oncelog::tools::broker::simulation {
namespace {

/// Over thirty session timeouts.
constexpr std::int64_t kRecoveryMsMax = 30'000;

class ClusterRun {
 public:
  ClusterRun(SimCluster& cluster, const Scenario& scenario, std::uint64_t seed,
             std::uint64_t random_state)
      : scenario_(scenario),
        run_(cluster, seed, random_state),
        ledger_(run_),
        watch_(run_, ledger_),
        faults_(run_, std::ranges::count(scenario.transaction_versions, 1) > 0),
        steps_(run_, [this](const TopicPartition& name) { return faults_.replace_leader(name); }),
        new_epoch_damage_(run_, ledger_),
        deletions_(run_, ledger_),
        operations_(run_, ledger_, deletions_) {
    cluster.on_logs_changed([this](NodeId node) {
      watch_.inspect(node);
      if (switches_ != nullptr) switches_->inspect(node);
    });
    ledger_.on_new_batch([this](const TopicPartition& name, const RecordBatchView& batch) {
      steps_.on_committed(name, batch);
      if (scenario_.theme == Theme::kCorruptNewEpoch) new_epoch_damage_.on_committed(name, batch);
    });
    run_.controller().on_commit(
        [this](const std::vector<TopicPartition>& changed) { count_changes(changed); });
    if (scenario.bucket) bucket_faults_ = std::make_unique<BucketFaults>(run_, *scenario.bucket);
  }

  Findings run() {
    SimCluster& cluster = run_.cluster();
    if (await(Invariant::kClusterStuck, [&] { return cluster.instability(); })) {
      start_clients();
      if (scenario_.theme == Theme::kCorruptNewEpoch) {
        new_epoch_damage_.plan(scenario_.fault_phase_ms);
      } else if (scenario_.damages_files) {
        faults_.plan_damage(scenario_.fault_phase_ms, [this](const TopicPartition& name) {
          operations_.start_when_open({run_.victim(), name});
        });
      }
      faults_.begin(workload_faults(), scenario_.fault_interval_ms_max, scenario_.favoured_fault);
      cluster.run_for(scenario_.fault_phase_ms);
      run_.trace().line("the faults end");
      run_.set_calm();
      faults_.end();
      if (bucket_faults_) bucket_faults_->end();
      recover_and_verify();
      if (scenario_.theme == Theme::kTiered && cluster.older_members().empty() &&
          run_.findings().violations.empty())
        scenario_.loses_all_disks ? recover_from_the_bucket() : return_from_snapshots();
      if (scenario_.theme == Theme::kTieringSwitched && run_.findings().violations.empty())
        run_tiering_recovery(run_, faults_, *scenario_.bucket, *bucket_faults_);
    }
    faults_.review_problems();
    Findings& findings = run_.findings();
    findings.faults["lost_message"] = cluster.network().lost();
    findings.faults["delayed_message"] = cluster.network().delayed();
    run_.note("messages", cluster.network().delivered());
    run_.note("snapshots_fetched", cluster.quorum().snapshots_sent());
    run_.note("simulated_ms", static_cast<std::uint64_t>(cluster.elapsed_ms()));
    findings.trace_hash = cluster.network().hash();
    return findings;
  }

 private:
  std::vector<TopicPartition> create_topic(const std::string& name, std::int32_t count) {
    std::vector<NodeIds> assignments;
    std::vector<TopicPartition> partitions;
    for (std::int32_t index = 0; index < count; ++index) {
      NodeIds& replicas = assignments.emplace_back(run_.cluster().nodes());
      run_.random().shuffle(replicas);
      replicas.resize(static_cast<std::size_t>(scenario_.replicas));
      partitions.push_back({name, index});
    }
    ConfigValues config = scenario_.topic_config;
    if (name == kOrdersTopic && scenario_.compacts_orders) {
      config.insert({{"cleanup.policy", "compact"},
                     {"delete.retention.ms", "1800000"},
                     {"min.cleanable.dirty.ratio", "0.2"}});
    } else {
      for (const auto& [setting, value] : scenario_.tiered_config)
        config[setting] = value;
    }
    run_.controller().create_topic(name, assignments, config);
    return partitions;
  }

  void start_clients() {
    const std::int64_t pause_ms = scenario_.pause_ms_max;
    std::vector<TopicPartition> all = create_topic(kEventsTopic, scenario_.event_partitions);
    for (const TopicPartition& name : all) {
      auto producer = std::make_unique<IdempotentProducer>(run_, ledger_, name, pause_ms);
      deletions_.add_producer(*producer);
      producers_.push_back(producer.get());
      actors_.push_back(std::move(producer));
      actors_.push_back(std::make_unique<PartitionReader>(run_, ledger_, name, false));
    }
    if (!scenario_.transaction_versions.empty()) {
      const auto orders = create_topic(kOrdersTopic, scenario_.order_partitions);
      all.insert(all.end(), orders.begin(), orders.end());
      for (const TopicPartition& name : orders)
        actors_.push_back(std::make_unique<PartitionReader>(run_, ledger_, name, true));
      for (const int version : scenario_.transaction_versions) {
        actors_.push_back(std::make_unique<TransactionalClient>(
            run_, ledger_, steps_,
            TransactionalClient::Options{text("t{}", actors_.size()), version, orders, pause_ms}));
      }
      actors_.push_back(std::make_unique<OffsetCommitter>(run_));
      actors_.push_back(std::make_unique<GroupMembers>(run_));
    }
    if (run_.random().percent(30)) all.push_back(create_topic(kScratchTopic, 1).front());
    actors_.push_back(std::make_unique<LeaderAckProducer>(run_, ledger_, all, pause_ms));
    if (!scenario_.bucket) return;
    auto tiering = std::make_unique<TieringWatch>(run_, *scenario_.bucket);
    tiering_ = tiering.get();
    actors_.push_back(std::move(tiering));
    if (scenario_.theme == Theme::kTieringSwitched) start_switches();
    run_.after(scenario_.fault_phase_ms / 2, scenario_.fault_phase_ms - 1,
               [this] { start_late_consumers(); });
  }

  void start_switches() {
    constexpr std::int64_t kPauseMsMax = 30;
    actors_.push_back(std::make_unique<LeaderAckProducer>(
        run_, ledger_, create_topic(kArchiveTopic, 1), kPauseMsMax));
    auto switches = std::make_unique<TieringSwitches>(run_, ledger_, faults_, *scenario_.bucket,
                                                      *bucket_faults_);
    switches_ = switches.get();
    actors_.push_back(std::move(switches));
  }

  /// An outage of the bucket fills a follower's disk, and the leader then uploads the backlog.
  bool fill_follower() {
    run_.after(200, 1000, [this] {
      const TopicPartition name{kEventsTopic, 0};
      const ModelPartition& partition = run_.controller().at(name);
      const NodeId node = run_.any_of(without_nodes(partition.replicas, {partition.leader}));
      if (run_.is_calm() || partition.leader == kNoNode || !faults_.fill_disk(node)) return;
      // Its journal is preallocated, and would let it keep up for the rest of the run.
      run_.cluster().network().block(node, partition.leader);
      run_.after(1500, 3500, [this] { run_.cluster().network().heal(); });
      tiering_->watch_follower(node, name);
    });
    return bucket_faults_->inject(BucketFault::kOutage, 100);
  }

  /// Unlike the first ones, they read from the bucket.
  void start_late_consumers() {
    for (const TopicPartition& name : run_.controller().partitions()) {
      if (!run_.is_tiered(name.topic) || name.topic == kScratchTopic) continue;
      actors_.push_back(
          std::make_unique<PartitionReader>(run_, ledger_, name, name.topic == kOrdersTopic));
    }
  }

  std::vector<ClusterFaults::Kind> workload_faults() {
    const auto aim = [this] {
      steps_.aim();
      return !scenario_.transaction_versions.empty();
    };
    const auto aim_at_window = [this] {
      run_.any_of(producers_)->interrupt_next_window([this](const TopicPartition& name) {
        faults_.replace_leader(name);
      });
      return true;
    };
    const auto start = [this](Operation operation) {
      return [this, operation] { return operations_.start_anywhere(operation); };
    };
    std::vector<ClusterFaults::Kind> kinds{
        {"delete_records", 4, [this] { return deletions_.delete_records(); }},
        {"topic_recreated", 3, [this] { return delete_scratch_topic(); }},
        {"compaction", 2, start(Operation::kCompaction)},
        {"retention", 2, start(Operation::kRetention)},
        {"truncation", 2, start(Operation::kTruncation)},
        {"directory_move", 3, start(Operation::kMove)},
        {"backup", 2, start(Operation::kBackup)},
        {"aimed_at_window", 6, aim_at_window},
        {"aimed_at_commit", 6, aim},
        {"aimed_at_commit", 6, aim}};
    if (!bucket_faults_) return kinds;
    std::ranges::copy(bucket_faults_->kinds(), std::back_inserter(kinds));
    kinds.push_back(
        {"damaged_snapshot_objects", 6, [this] { return tiering_->damage_snapshots(); }});
    kinds.push_back({"full_follower", 5, [this] { return fill_follower(); }});
    return kinds;
  }

  bool delete_scratch_topic() {
    if (run_.controller().find({kScratchTopic, 0}) == nullptr) return false;
    run_.controller().delete_topic(kScratchTopic);
    ledger_.forget({kScratchTopic, 0});
    previous_.erase({kScratchTopic, 0});
    run_.after(0, run_.random().percent(50) ? 0 : 500, [this] { recreate_scratch_topic(); });
    return true;
  }

  /// Creation fails while none of the chosen brokers is active.
  void recreate_scratch_topic() {
    create_topic(kScratchTopic, 1);
    if (run_.controller().find({kScratchTopic, 0}) == nullptr)
      run_.after(50, 50, [this] { recreate_scratch_topic(); });
  }

  void count_changes(const std::vector<TopicPartition>& changed) {
    for (const TopicPartition& name : changed) {
      const ModelPartition& now = run_.controller().at(name);
      const ModelPartition before = std::exchange(previous_[name], now);
      if (before.replicas.empty()) continue;
      if (now.isr.size() != before.isr.size())
        run_.note(now.isr.size() > before.isr.size() ? "isr_expansions" : "isr_shrinks");
      if (now.leader == before.leader || now.leader == kNoNode) continue;
      run_.note("elections");
      if (has_node(before.elr, now.leader)) run_.note("elections_from_elr");
      if (now.is_recovering) run_.note("elections_of_last_known_leader");
    }
  }

  /// Runs until `obstacle` returns an empty string.
  bool await(Invariant guarantee, const std::function<std::string()>& obstacle) {
    constexpr std::int64_t kIntervalMs = 50;
    std::string found = obstacle();
    for (std::int64_t ms = 0; ms < kRecoveryMsMax && !found.empty(); ms += kIntervalMs) {
      if (!run_.cluster().run_for(kIntervalMs)) break;
      found = obstacle();
    }
    return run_.check(guarantee, found.empty(), [&] { return found; });
  }

  std::string unfinished_work() {
    std::string found = run_.cluster().instability();
    for (const std::unique_ptr<Actor>& actor : actors_) {
      if (found.empty()) found = actor->unfinished();
    }
    if (found.empty()) found = watch_.open_transaction();
    return found.empty() ? watch_.lag() : found;
  }

  void recover_and_verify() {
    if (await(Invariant::kClusterStuck, [&] { return run_.cluster().instability(); })) {
      if (scenario_.damages_files) run_.cluster().run_for(kScrubIntervalMs * 3 / 2);
      await(Invariant::kClusterStuck, [&] { return unfinished_work(); });
      if (!scenario_.transaction_versions.empty())
        await(Invariant::kTransactionHangs, [&] { return watch_.open_transaction(); });
    }
    watch_.verify_all();
    for (const std::unique_ptr<Actor>& actor : actors_)
      actor->verify();
  }

  /// Every replica must get the uploaded records back, with no transaction left open.
  void recover_from_the_bucket() {
    tiering_->damage_snapshots();
    lose_all_disks(run_, ledger_, *scenario_.bucket);
    bucket_faults_->inject_any();
    await(Invariant::kClusterStuck, [&] {
      const std::string found = run_.cluster().instability();
      return found.empty() ? watch_.lag() : found;
    });
    bucket_faults_->end();
    await(Invariant::kTransactionHangs, [&] { return watch_.open_transaction(); });
    watch_.verify_all();
  }

  /// All replicas must continue after the bucket's end, and the leader must upload again.
  void return_from_snapshots() {
    SimCluster& cluster = run_.cluster();
    const TopicPartition name{kEventsTopic, 0};
    const ModelPartition before = run_.controller().at(name);
    if (before.leader == kNoNode) return;
    run_.trace().line("fault: the cluster returns from snapshots");
    ++run_.findings().faults["return_from_snapshots"];
    cluster.on_logs_changed([](NodeId) {});  // the ledger does not know the future's batches
    cluster.network().intercept([](const Packet& packet) {
      return packet.from == kClientNode ? Fate::kLost : Fate::kDelivered;
    });
    for (const NodeId node : cluster.nodes())
      cluster.machine(node).crash(Crash::kKill);
    const Result<RemoteManifest> future =
        upload_lost_future(cluster.machine(before.leader), name,
                           {before.leader_epoch + static_cast<LeaderEpoch>(run_.between(0, 8)),
                            static_cast<int>(run_.between(0, 3))});
    if (!run_.check(Invariant::kUnexpectedError, future.ok(),
                    [&] { return to_string(future.error()); }))
      return;
    if (run_.random().percent(30)) bucket_faults_->inject_any();
    await(Invariant::kTieringStuck, [&] {
      if (std::string found = cluster.instability(); !found.empty()) return found;
      for (const NodeId node : before.replicas) {
        const std::shared_ptr<Log> log = cluster.log(node, name);
        if (!log || log->offsets().log_end < future->end ||
            run_.controller().at(name).leader_epoch < future->writer_epoch)
          return text("broker {} is behind the bucket of {}", node, to_string(name));
      }
      return tiering_->unfinished();
    });
    bucket_faults_->end();
  }

  const Scenario& scenario_;
  RunContext run_;
  Ledger ledger_;
  ReplicaWatch watch_;
  ClusterFaults faults_;
  std::unique_ptr<BucketFaults> bucket_faults_;  // null without a bucket
  CommitSteps steps_;
  NewEpochDamage new_epoch_damage_;
  RecordDeletions deletions_;
  LogOperations operations_;
  std::vector<std::unique_ptr<Actor>> actors_;
  std::vector<IdempotentProducer*> producers_;  // among the actors, as are the next two
  TieringWatch* tiering_ = nullptr;
  TieringSwitches* switches_ = nullptr;
  std::map<TopicPartition, ModelPartition> previous_;
};

}  // namespace

Findings run_cluster_seed(const ClusterRunOptions& options) {
  sim::Random random(options.seed);
  const PlantedClusterFault planted = options.planted ? *options.planted : PlantedClusterFault();
  Scenario scenario = draw_scenario(random, planted.theme);
  scenario.favoured_fault = options.favoured_fault;
  scenario.cluster.trace = options.trace;
  if (planted.configure != nullptr) planted.configure(scenario.cluster);
  if (options.trace) options.trace(text("seed {}: {}", options.seed, scenario.description));
  SimCluster cluster(scenario.cluster);
  if (planted.tamper != nullptr) {
    cluster.network().intercept([&planted](Packet& packet) {
      planted.tamper(packet);
      return Fate::kDelivered;
    });
  }
  return ClusterRun(cluster, scenario, options.seed, random.next()).run();
}

}  // namespace oncelog::tools::broker::simulation
