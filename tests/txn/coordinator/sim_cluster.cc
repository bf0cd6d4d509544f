// Replication, elections and marker delivery for the simulated brokers.
#include "tests/txn/coordinator/sim_cluster.h"

#include <algorithm>

#include <gtest/gtest.h>

namespace oncelog::testing {
namespace {

void expect_ok(const Status& status) {
  EXPECT_TRUE(status.ok()) << to_string(status.error());
}

}  // namespace

SimCluster::SimCluster() : brokers_(kBrokers) {
  next_block = [this] { return ProducerIdBlock{std::exchange(next_id_, next_id_ + 2), 2}; };
  for (std::size_t index = 0; index < kBrokers; ++index)
    open_broker(index);
  expect_ok(log(kOnBroker1).assign_leader_epoch(0));
  expect_ok(log(kOnBroker2).assign_leader_epoch(0));
  elect(0);
  expect_ok(call<Status>([this](auto done) { coordinator().load({0, 1, 0}, done); }));
  expect_ok(call<Status>([this](auto done) { offsets().load({0, 1, 0}, done); }));
}

void SimCluster::open_broker(std::size_t index) {
  Broker& self = broker(index);
  const std::shared_ptr<Store> store(&self.sim.store(), [](Store*) {});
  for (const auto& [name, led] : leaders_) {
    const bool is_internal = name == kStateLog || name == kOffsetsLog;
    if (!is_internal && led.broker != index) continue;
    LogOptions options;
    options.zero_ahead_commits = kUnlimited;
    if (is_internal) options.visibility = Visibility::kEmbedder;
    self.logs[name] = *store->open_log(name, options);
  }
  CoordinatorCluster cluster;
  cluster.write_marker = [this](const TopicPartition& partition, const TransactionMarker& marker,
                                std::function<void(Status)> done) {
    markers.push_back({partition, marker, std::move(done)});
  };
  cluster.allocate_producer_ids = [this](const auto& done) { done(next_block()); };
  cluster.partition_exists = [this](const TopicPartition& name) { return leaders_.contains(name); };
  cluster.timeout_ms = kTimeoutMs;
  self.coordinator = *TransactionCoordinator::open(store, {.cluster = cluster});
  self.offsets = *OffsetStore::open(store, {.replication = OffsetReplication{kTimeoutMs}});
}

void SimCluster::elect(std::size_t index) {
  for (const TopicPartition& name : {kStateLog, kOffsetsLog}) {
    Leader& led = leaders_.at(name);
    led = {index, led.epoch + 1};
    expect_ok(log(name).assign_leader_epoch(led.epoch));
  }
  coordinator().load({0, 1, leaders_.at(kStateLog).epoch}, nullptr);
  offsets().load({0, 1, leaders_.at(kOffsetsLog).epoch}, nullptr);
  for (std::size_t other = 0; other < kBrokers; ++other) {
    if (other != index && !broker(other).is_isolated) rejoin(other);
  }
}

void SimCluster::rejoin(std::size_t index) {
  broker(index).is_isolated = false;
  broker(index).coordinator->unload(0);
  broker(index).offsets->unload(0);
  follow(index, kStateLog);
  follow(index, kOffsetsLog);
}

void SimCluster::follow(std::size_t index, const TopicPartition& name) {
  Log& follower = *broker(index).logs.at(name);
  expect_ok(follower.resign_leadership());
  if (follower.leader_epoch() == kNoLeaderEpoch) return;
  const Offset end = log(name).end_offset_for_epoch(follower.leader_epoch())->end_offset;
  if (end < follower.offsets().log_end) expect_ok(follower.truncate(end));
}

void SimCluster::copy_to(std::size_t index, const TopicPartition& name) {
  if (!is_replicating || broker(index).is_isolated || leaders_.at(name).broker == index) return;
  Log& follower = *broker(index).logs.at(name);
  FetchBuffer buffer;
  const FetchPage page =
      log(name)
          .fetch({.offset = follower.offsets().log_end, .isolation = Isolation::kAcknowledged},
                 buffer)
          .value();
  for (const RecordBatchView& batch : page.batches()) {
    const std::vector<std::byte> bytes(batch.bytes().begin(), batch.bytes().end());
    must_append(follower, Buffer(bytes), as_replica());
  }
  if (page.high_watermark > follower.offsets().high_watermark)
    expect_ok(follower.set_high_watermark(page.high_watermark).status());
}

void SimCluster::raise_high_watermark(const TopicPartition& name) {
  Offset end = log(name).offsets().acknowledged_end;
  for (const Broker& replica : brokers_) {
    if (!replica.is_isolated)
      end = std::min(end, replica.logs.at(name)->offsets().acknowledged_end);
  }
  if (end > log(name).offsets().high_watermark) log(name).set_high_watermark(end, nullptr);
}

void SimCluster::deliver_marker() {
  if (!is_delivering || markers.empty()) return;
  const SentMarker sent = std::move(markers.front());
  markers.pop_front();
  if (const auto error = marker_errors.find(sent.partition); error != marker_errors.end())
    return sent.done(error->second);
  const TransactionMarker& marker = sent.marker;
  AppendOptions options = as_coordinator(marker.transaction_version);
  options.leader_epoch = leaders_.at(sent.partition).epoch;
  const Result<AppendResult> appended =
      log(sent.partition)
          .append(make_marker(marker.producer.id, marker.producer.epoch,
                              marker.commit ? ControlType::kCommit : ControlType::kAbort,
                              marker.coordinator_epoch),
                  options);
  if (!appended.ok()) return sent.done(appended.status());
  log(sent.partition)
      .when_replicated(
          appended->last_offset, *options.leader_epoch, kTimeoutMs,
          [done = sent.done](const Result<WaitOutcome>& outcome) {
            const bool is_late = outcome.ok() && *outcome != WaitOutcome::kReady;
            done(is_late ? make_error(ErrorCode::kBusy, "timed out") : outcome.status());
          });
}

void SimCluster::step() {
  if (before_step) before_step();
  const auto turn = static_cast<std::size_t>(steps_++) % (2 * kBrokers + 2);
  for (Broker& each : brokers_)
    each.sim.io().clock().advance_ms(1);
  if (turn < kBrokers) {
    SimStore& sim = broker(turn).sim;
    while (sim.io().executor().run_pending() + sim.store().poll(0) > 0) {
    }
  } else if (turn < 2 * kBrokers) {
    copy_to(turn - kBrokers, kStateLog);
    copy_to(turn - kBrokers, kOffsetsLog);
  } else if (turn == 2 * kBrokers) {
    raise_high_watermark(kStateLog);
    raise_high_watermark(kOffsetsLog);
  } else {
    deliver_marker();
  }
}

void SimCluster::run(std::int64_t steps) {
  for (std::int64_t i = 0; i < steps; ++i)
    step();
}

std::vector<std::string> SimCluster::committed_values(const TopicPartition& name) {
  FetchBuffer buffer;
  const FetchPage page = log(name).fetch({.isolation = Isolation::kReadCommitted}, buffer).value();
  std::vector<Records> storage;
  std::vector<std::string> values;
  for (const VisibleRecord& visible :
       visible_records(page, 0, Isolation::kReadCommitted, storage).value()) {
    const OptionalBytes& value = visible.record.value;
    if (value) values.emplace_back(reinterpret_cast<const char*>(value->data()), value->size());
  }
  return values;
}

Status ClusterProducer::with_retries(const std::function<Status()>& attempt) {
  Status status = attempt();
  for (int left = 100; left > 0 && !status.ok(); --left) {
    const ErrorCode code = status.error().code;
    if (code != ErrorCode::kNotCoordinator && code != ErrorCode::kCoordinatorLoading &&
        code != ErrorCode::kCoordinatorNotAvailable && code != ErrorCode::kConcurrentTransactions) {
      break;
    }
    cluster_.run(4);
    status = attempt();
  }
  return status;
}

Status ClusterProducer::init() {
  return with_retries([this]() -> Status {
    const auto start = [this](auto done) {
      cluster_.coordinator().init_producer({who_.transactional_id}, done);
    };
    ONCELOG_TRY_ASSIGN(who_.identity, cluster_.call<Result<ProducerIdentity>>(start));
    sequences_.clear();
    return {};
  });
}

/// The partition's half on its leader, and then the coordinator's half.
Result<VerificationToken> ClusterProducer::verify(const TopicPartition& partition,
                                                  Sequence sequence) {
  const auto add = [&](auto done) {
    cluster_.coordinator().add_partitions(who_, {partition}, done);
  };
  const auto check = [&](auto done) { cluster_.coordinator().verify(who_, {partition}, done); };
  const int version = who_.transaction_version;
  if (version == 1) ONCELOG_TRY(cluster_.call<Status>(add));
  ONCELOG_TRY_ASSIGN(const VerificationToken guard,
                     cluster_.log(partition).start_verification(
                         who_.identity.id, who_.identity.epoch, sequence, version));
  ONCELOG_TRY(version == 1 ? cluster_.call<Status>(check) : cluster_.call<Status>(add));
  return guard;
}

Status ClusterProducer::send(const TopicPartition& partition, const std::string& value) {
  return with_retries([&]() -> Status {
    Sequence& sequence = sequences_[partition];
    ONCELOG_TRY_ASSIGN(const VerificationToken guard, verify(partition, sequence));
    RecordBatchBuilder batch(
        {.producer = who_.identity, .base_sequence = sequence, .transactional = true});
    batch.add({.timestamp_ms = kNow, .value = value});
    const Status appended =
        cluster_.log(partition).append(std::move(batch).finish(), {.guard = guard}).status();
    if (appended.ok()) ++sequence;
    return appended;
  });
}

Status ClusterProducer::send_offset(Offset offset) {
  return with_retries([&]() -> Status {
    OffsetStore& offsets = cluster_.offsets();  // the broker that has the guard
    ONCELOG_TRY_ASSIGN(const VerificationToken guard, verify(kOffsetsLog, 0));
    return cluster_.call<Status>([&](auto done) {
      offsets.commit("g", {{.partition = kOnBroker1, .offset = offset}},
                     {.producer = who_.identity, .guard = guard}, done);
    });
  });
}

Status ClusterProducer::end(bool commit) {
  return with_retries([&]() -> Status {
    const auto start = [&](auto done) { cluster_.coordinator().end(who_, {commit}, done); };
    ONCELOG_TRY_ASSIGN(const TransactionEnd ended, cluster_.call<Result<TransactionEnd>>(start));
    if (!(std::exchange(who_.identity, ended.next) == ended.next)) sequences_.clear();
    return {};
  });
}

}  // namespace oncelog::testing
