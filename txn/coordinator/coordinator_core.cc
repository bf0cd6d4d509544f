// Starts and stops the coordinator, routes its requests, and schedules its periodic work.
#include "txn/coordinator/coordinator_core.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/message_text.h"
#include "storage/base/xxh3.h"
#include "storage/io/entropy.h"
#include "txn/coordinator/transaction_listing.h"
#include "txn/records/name_partition.h"
#include "txn/records/offset_records.h"
#include "txn/store/internal_logs.h"

namespace oncelog {
namespace {

constexpr std::size_t kIdBytesMax = 32767;
constexpr std::int64_t kCheckAllNs = 10'000'000'000;  // `on_tick` visits each log once in this time

/// Deterministic in the simulator, where it depends only on the clock and the directory.
std::uint64_t random_for_producer_ids(Io& io, std::string seed) {
  seed += std::to_string(io.clock().wall_ms());
  seed += std::to_string(io.clock().monotonic_ns());
  if (io.has_threads()) seed += system_entropy();
  return xxh3_64(std::as_bytes(std::span(seed)));
}

}  // namespace

CoordinatorCore::CoordinatorCore(StoreCore& store, const CoordinatorOptions& options)
    : store_(store),
      options_(options),
      work_(store.shard()),
      local_(store, work_, options.absent_partitions),
      cluster_(options.cluster ? std::make_shared<ClusterPartitions>(store, *options.cluster)
                               : nullptr),
      context_{store,
               options_,
               work_,
               cluster_ ? static_cast<DataPartitions&>(*cluster_) : local_,
               [this](ResultCallback<ProducerId> done) { next_producer_id(std::move(done)); },
               options.cluster ? options.cluster->timeout_ms : -1},
      led_(std::make_shared<LedPartitions>(store, kTransactionLogTopic, options.partitions)),
      deadlines_(std::make_shared<CallDeadlines>(store.shard(), context_.timeout_ms)),
      producer_ids_([this](ProducerId end, const Then& then) { save_producer_ids(end, then); }),
      orphans_(context_),
      atomic_ids_(context_, [this](const std::string& id) { return coordinator_of(id); }) {}

Status CoordinatorCore::open_state_logs() {
  ProducerId last_producer_id = kNoProducerId;
  state_logs_.resize(static_cast<std::size_t>(options_.partitions));
  const auto read = [&](const std::shared_ptr<LogCore>& log) -> Status {
    const Partition partition = PartitionCoordinator::create(
        context_, std::make_shared<LeaderLog>(log), options_.partitions);
    ONCELOG_TRY(partition->read_after_restart());
    for (auto& [id, txn] : partition->table().all())
      txn.is_abandoned = id.starts_with(kAtomicIdPrefix);  // no call outlives its coordinator
    last_producer_id = std::max(last_producer_id, partition->last_producer_id());
    state_logs_[static_cast<std::size_t>(log->name().partition)] = log;
    led_->add(log->name().partition, partition);
    return {};
  };
  ONCELOG_TRY(open_internal_logs(store_, kTransactionLogTopic, options_.partitions,
                                 options_.log_config, read));
  producer_ids_.start(last_producer_id, random_for_producer_ids(store_.shard().io(),
                                                                state_logs_.front()->directory()));
  return {};
}

void CoordinatorCore::start(const Done& done) {
  ONCELOG_ASSERT(!running_);
  work_.set_owner(weak_from_this());
  inspect_logs();
  running_ = true;
  // Steps that fail here are retried periodically.
  const auto orphans = std::make_shared<Pass>([this, done](const Result<std::size_t>&) {
    // The request that has listed the last orphan still holds its id, which the sweep would skip.
    store_.shard().at_round_end(work_.keep_alive(), [this, done] {
      abort_timed_out([done](const Result<std::size_t>&) { done({}); });
    });
  });
  const auto decided = std::make_shared<Pass>([this, orphans](const Result<std::size_t>&) {
    orphans_.resolve_all(orphans);
    orphans->end({});
  });
  for (const Partition& partition : loaded())
    partition->complete_decided(decided);
  decided->end({});
}

void CoordinatorCore::stop(Done done) {
  is_stopping_ = true;
  atomic_ids_.close([this, done = std::move(done)] {
    running_ = false;
    led_->unload_all();
    if (cluster_) cluster_->stop(check_running().error());
    work_.when_idle([this, done] {
      store_.unwatch(*this);  // another coordinator may open now
      done({});
    });
  });
}

void CoordinatorCore::wait_for_end(Done done) {
  if (!is_stopping_) return done({});
  atomic_ids_.close([this, done = std::move(done)] { work_.when_idle([done] { done({}); }); });
}

Status CoordinatorCore::check_running() const {
  if (running_) return {};
  return make_error(ErrorCode::kNotCoordinator, "the transaction coordinator is closed");
}

void CoordinatorCore::load(const LedPartition& led, const Done& done) {
  if (!cluster_)
    return done(make_error(ErrorCode::kInvalidArgument, "load needs CoordinatorOptions::cluster"));
  if (!running_) return done(check_running());
  // The appends have no timeout: a change must learn whether its record was committed.
  const auto make = [this, &led](std::shared_ptr<LogCore> log) {
    return PartitionCoordinator::create(
        context_, std::make_shared<LeaderLog>(std::move(log), led.leader_epoch),
        led.partition_count);
  };
  led_->load(led, make, done);
}

void CoordinatorCore::unload(std::int32_t partition) {
  if (cluster_) led_->unload(partition);
}

void CoordinatorCore::set_under_min_isr(std::int32_t partition, bool is_under) {
  if (!cluster_) return;
  led_->set_under_min_isr(partition, is_under);
  const Result<Partition> found = led_->find<PartitionCoordinator>(partition);
  if (!is_under && found.ok()) (*found)->ender().retry_blocked();
}

Result<CoordinatorCore::Partition> CoordinatorCore::coordinator_of(
    const std::string& transactional_id) const {
  ONCELOG_TRY(check_running());
  const std::optional<std::int32_t> partition = partition_of_name(transactional_id, led_->count());
  if (!partition || transactional_id.empty() || transactional_id.size() > kIdBytesMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      "transactional id must be 1 to 32767 bytes of valid UTF-8");
  }
  if (transactional_id == kProducerIdsKey) {
    return make_error(ErrorCode::kInvalidArgument,
                      "transactional id \"" + transactional_id + "\" is reserved");
  }
  return led_->find<PartitionCoordinator>(*partition);
}

Result<TxnMetadata*> CoordinatorCore::find(const std::string& transactional_id) const {
  ONCELOG_TRY_ASSIGN(const Partition partition, coordinator_of(transactional_id));
  return partition->table().find(transactional_id, ErrorCode::kTransactionalIdNotFound);
}

void CoordinatorCore::next_producer_id(ResultCallback<ProducerId> done) {
  if (cluster_) return cluster_->next_producer_id(std::move(done));
  producer_ids_.next(std::move(done));
}

void CoordinatorCore::save_producer_ids(ProducerId end, const Then& then) {
  if (!running_) return then(check_running());
  const Result<Partition> partition = led_->find<PartitionCoordinator>(
      partition_of_name(kProducerIdsKey, options_.partitions).value_or(0));
  TxnLogValue value;
  value.producer_id = end;
  value.producer_epoch = 0;
  value.timeout_ms = options_.timeout_max_ms;
  value.last_update_ms = context_.now_ms();
  StateWriter& writer = (*partition)->writer();
  writer.append(writer.encode(kProducerIdsKey, value), then);
}

void CoordinatorCore::init_producer(const InitProducer& request,
                                    const ResultCallback<ProducerIdentity>& done,
                                    const ProducerMode& mode) {
  if (!running_) return done(check_running().error());
  if (!request.transactional_id) {
    return next_producer_id([reply = deadlines_->bound(done, ErrorCode::kCoordinatorLoading)](
                                const Result<ProducerId>& id) {
      reply(id.ok() ? Result<ProducerIdentity>(ProducerIdentity{*id, 0}) : id.error());
    });
  }
  if (request.transactional_id->starts_with(kAtomicIdPrefix)) {
    return done(make_error(
        ErrorCode::kInvalidArgument,
        "transactional id \"" + *request.transactional_id + "\" is reserved for atomic appends"));
  }
  if (!mode.two_phase && (request.timeout_ms < 1 || request.timeout_ms > options_.timeout_max_ms)) {
    done(make_error(ErrorCode::kInvalidTransactionTimeout,
                    "transaction timeout " + std::to_string(request.timeout_ms) + " is not in 1.." +
                        std::to_string(options_.timeout_max_ms) + " ms"));
    return;
  }
  std::optional<ProducerIdentity> expected = request.expected;
  if (expected == ProducerIdentity{}) expected.reset();
  if (expected && (expected->id == kNoProducerId || expected->epoch == kNoProducerEpoch)) {
    return done(
        make_error(ErrorCode::kInvalidArgument,
                   "the expected producer id and epoch must both be -1 or both be set, got " +
                       std::to_string(expected->id) + " and " + std::to_string(expected->epoch)));
  }
  const Result<Partition> partition = coordinator_of(*request.transactional_id);
  if (!partition.ok()) return done(partition.error());
  (*partition)
      ->requests()
      .init({*request.transactional_id, mode.two_phase ? kTwoPhaseTimeoutMs : request.timeout_ms,
             expected, expected ? expected->epoch : kNoProducerEpoch, mode},
            done);
}

void CoordinatorCore::add_partitions(const TransactionalProducer& producer,
                                     const std::vector<TopicPartition>& partitions,
                                     const Done& done, AppendSync sync) {
  const Result<Partition> partition = coordinator_of(producer.transactional_id);
  if (!partition.ok()) return done(partition.status());
  (*partition)->requests().add_partitions(producer, partitions, done, sync);
}

/// Determined on use, because the offset store may create its logs after the coordinator opens. A
/// wrong count would send the marker to a log that does not hold the group's offsets.
Result<std::int32_t> CoordinatorCore::offsets_partition_count() {
  const std::int32_t configured = options_.offsets_partitions;
  const bool automatic = configured == kPartitionsFromDirectory;
  if (cluster_) {
    if (!automatic) return configured;
    return make_error(ErrorCode::kInvalidArgument,
                      "in a cluster, add_offsets needs CoordinatorOptions::offsets_partitions");
  }
  const auto exists = [this](std::int32_t partition) {
    return local_.exists({std::string(kOffsetsLogTopic), partition});
  };
  if (exists(offsets_partitions_ - 1) && !exists(offsets_partitions_)) return offsets_partitions_;
  const std::int32_t stored = stored_partition_count(
      store_.logs(), kOffsetsLogTopic, automatic ? kDefaultInternalPartitions : configured);
  if (!automatic && stored != configured) {
    return make_error(ErrorCode::kInvalidArgument,
                      "offsets_partitions is " + std::to_string(configured) +
                          ", but __consumer_offsets has " + std::to_string(stored) + " partitions");
  }
  offsets_partitions_ = stored;
  return stored;
}

void CoordinatorCore::add_offsets(const TransactionalProducer& producer, const std::string& group,
                                  const ResultCallback<TopicPartition>& done, AppendSync sync) {
  const Result<std::int32_t> count = offsets_partition_count();
  if (!count.ok()) return done(count.error());
  const std::optional<std::int32_t> partition = partition_of_name(group, *count);
  if (!partition)
    return done(make_error(ErrorCode::kInvalidArgument, "group id must be valid UTF-8"));
  const TopicPartition log{std::string(kOffsetsLogTopic), *partition};
  const auto reply = [log, done](const Status& added) {
    done(added.ok() ? Result<TopicPartition>(log) : added.error());
  };
  add_partitions(producer, {log}, reply, sync);
}

void CoordinatorCore::begin_write(const TransactionalProducer& producer,
                                  const TopicPartition& partition, Sequence first_sequence,
                                  const ResultCallback<VerificationToken>& done) {
  begin_writes({producer.transactional_id,
                producer.transaction_version,
                {{partition, producer.identity, first_sequence}}},
               [done](const std::vector<WriteToVerify>& writes) { done(writes.front().guard); });
}

void CoordinatorCore::begin_writes(WritesToVerify request, WritesVerified done) {
  const Result<Partition> owner = coordinator_of(request.transactional_id);
  if (owner.ok()) return (*owner)->requests().begin_writes(std::move(request), std::move(done));
  for (WriteToVerify& write : request.writes)
    write.guard = owner.error();
  done(request.writes);
}

Status CoordinatorCore::verify(const TransactionalProducer& producer,
                               const std::vector<TopicPartition>& partitions) {
  ONCELOG_TRY_ASSIGN(const Partition partition, coordinator_of(producer.transactional_id));
  return partition->requests().verify(producer, partitions);
}

void CoordinatorCore::prepare(const TransactionalProducer& producer, const Done& done) {
  const Result<Partition> partition = coordinator_of(producer.transactional_id);
  if (!partition.ok()) return done(partition.status());
  (*partition)->requests().prepare(producer, done);
}

void CoordinatorCore::end(const TransactionalProducer& producer, const EndTransaction& how,
                          const ResultCallback<TransactionEnd>& done,
                          const std::shared_ptr<UnsyncedCommit>& unsynced) {
  const Result<Partition> partition = coordinator_of(producer.transactional_id);
  if (!partition.ok()) return done(partition.error());
  (*partition)->ender().end(producer, how, done, unsynced);
}

void CoordinatorCore::commit(SmallTransaction& transaction, Shard::Waiter& waiter) {
  const Result<Partition> partition = coordinator_of(transaction.producer().transactional_id);
  // A journal orders nothing on other replicas.
  if (!partition.ok() || cluster_) return waiter.finish();
  transaction.commit(**partition, [&waiter] { waiter.finish(); });
}

void CoordinatorCore::force_abort(const std::string& transactional_id, const Done& done) {
  const Result<Partition> partition = coordinator_of(transactional_id);
  if (!partition.ok()) return done(partition.status());
  (*partition)->ender().force_abort(transactional_id, done);
}

Result<TransactionInfo> CoordinatorCore::describe(const std::string& transactional_id) const {
  ONCELOG_TRY_ASSIGN(const TxnMetadata* const txn, find(transactional_id));
  if (txn->record.producer_id != kNoProducerId) return info_of(*txn);
  return make_error(ErrorCode::kTransactionalIdNotFound,
                    "the transactional id is still being initialized");
}

void CoordinatorCore::list(const ResultCallback<std::vector<TransactionInfo>>& done) const {
  if (!running_) return done(check_running().error());
  if (const Status ready = led_->check_none_loading(); !ready.ok()) return done(ready.error());
  const PartitionCoordinators listed = loaded();
  list_partitions(context_, listed, [this, listed, done](Result<std::vector<TransactionInfo>> all) {
    // A partition that was unloaded meanwhile is incomplete.
    if (loaded() != listed) return list(done);
    done(std::move(all));
  });
}

Result<TransactionSummary> CoordinatorCore::summarize() const {
  ONCELOG_TRY(check_running());
  ONCELOG_TRY(led_->check_none_loading());
  return summarize_partitions(loaded());
}

std::vector<TopicPartition> CoordinatorCore::closed_partitions(
    const std::string& transactional_id) {
  const Result<TxnMetadata*> found = find(transactional_id);
  if (!found.ok() || !(*found)->change) return {};
  std::vector<TopicPartition> closed = (*found)->change->unmarked;
  std::erase_if(closed, [this](const TopicPartition& name) {
    return local_.sole_log(name) != nullptr || local_.is_deleted(name);
  });
  return closed;
}

void CoordinatorCore::retry_blocked(const TopicPartition* partition) {
  if (!running_) return;
  for (const Partition& coordinator : loaded())
    coordinator->ender().retry_blocked(partition);
}

void CoordinatorCore::abort_timed_out(const ResultCallback<std::size_t>& done) {
  if (!running_) return done(check_running().error());
  retry_blocked();
  const auto pass = std::make_shared<Pass>(done);
  for (const Partition& partition : loaded())
    partition->abort_timed_out(pass);
  orphans_.resolve_all(pass);
  pass->end({});
}

void CoordinatorCore::abort_abandoned(const std::vector<ProducerId>& resuming, const Done& done) {
  const auto pass = std::make_shared<Pass>([this, done](const Result<std::size_t>&) {
    warn_about_abandoned();
    done({});
  });
  for (const Partition& partition : loaded()) {
    for (auto& [id, txn] : partition->table().all()) {
      const TxnLogValue& record = txn.record;
      const auto is_its_id = [&record](ProducerId held) {
        return held == record.producer_id || held == record.previous_producer_id ||
               held == record.next_producer_id;
      };
      txn.is_abandoned = has_library_producer(record) && std::ranges::none_of(resuming, is_its_id);
    }
    partition->abort_abandoned(pass);
  }
  pass->end({});
}

void CoordinatorCore::warn_about_abandoned() const {
  for (const Partition& partition : loaded()) {
    for (const TxnMetadata* const unfinished : partition->table().index().unfinished()) {
      const TxnMetadata& txn = *unfinished;
      if (!txn.is_abandoned || txn.record.is_in_doubt()) continue;
      const std::string& id = txn.transactional_id;
      const std::string cause = txn.change && !txn.change->blocked.ok()
                                    ? txn.change->blocked.error().message
                                    : "cannot store the abort of the transaction of \"" + id + '"';
      store_.events().emit(StoreEvent::Kind::kWarning, {},
                           escape_controls(cause) +
                               "; this is retried, and until then read_committed consumers stop at "
                               "its first record");
    }
  }
}

void CoordinatorCore::expire_idle(const ResultCallback<std::size_t>& done) {
  if (!running_) return done(check_running().error());
  const auto pass = std::make_shared<Pass>(done);
  for (const Partition& partition : loaded())
    partition->expire_idle(pass);
  pass->end({});
}

void CoordinatorCore::forget_absent(const std::string& topic) {
  if (local_.forget_absent(topic)) retry_blocked();
}

void CoordinatorCore::on_log_opened(WatchedLog opened) {
  if (cluster_) return;
  const std::shared_ptr<LogCore> log = opened.log;
  local_.on_log_opened(log);
  uninspected_.push_back(std::move(opened));
  if (!running_) return;
  inspect_logs();
  retry_blocked(&log->name());
  orphans_.resolve_all(std::make_shared<Pass>(nullptr));
}

/// Keeps new producer ids clear of those in the logs, and collects the logs' orphans.
void CoordinatorCore::inspect_logs() {
  const std::vector<WatchedLog> logs = std::exchange(uninspected_, {});
  for (const WatchedLog& opened : logs)
    producer_ids_.skip_past_nearby(opened.producers);
  orphans_.collect(logs, loaded());
}

void CoordinatorCore::on_log_deleted(const TopicPartition& name) {
  if (cluster_) return;  // only this replica is gone
  local_.on_log_deleted(name);
  retry_blocked(&name);
}

std::int64_t CoordinatorCore::count_prepared() const {
  if (!running_ || cluster_) return 0;
  const auto is_in_doubt = [](const TxnMetadata* txn) { return txn->record.is_in_doubt(); };
  std::int64_t count = 0;
  for (const Partition& partition : loaded())
    count += std::ranges::count_if(partition->table().index().unfinished(), is_in_doubt);
  return count;
}

/// Checks one partition per call, which spreads the aborts and tombstones over time.
void CoordinatorCore::on_tick() {
  const std::int64_t now_ns = store_.clock().monotonic_ns();
  if (!running_ || now_ns < next_check_ns_) return;
  const std::vector<Partition> partitions = loaded();
  if (partitions.empty()) return;
  next_check_ns_ = now_ns + kCheckAllNs / std::ssize(partitions);
  retry_blocked();
  PartitionCoordinator& partition = *partitions[next_checked_++ % partitions.size()];
  const auto pass = std::make_shared<Pass>(nullptr);
  partition.abort_timed_out(pass);
  orphans_.resolve_all(pass);
  partition.expire_idle(pass);
  pass->end({});
}

}  // namespace oncelog
