// The public coordinator. Forwards each call to the control shard, and blocks or calls back.
#include "oncelog/transaction_coordinator.h"

#include <utility>

#include "txn/coordinator/coordinator_core.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/internal_logs.h"

namespace oncelog {
namespace {

Status check_options(const CoordinatorOptions& options) {
  ONCELOG_TRY(check_internal_partitions("partitions", options.partitions));
  ONCELOG_TRY(check_internal_partitions("offsets_partitions", options.offsets_partitions));
  if (options.timeout_max_ms < 1 || options.id_expiration_ms < 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "timeout_max_ms and id_expiration_ms must be at least 1, got " +
                          std::to_string(options.timeout_max_ms) + " and " +
                          std::to_string(options.id_expiration_ms));
  }
  if (!options.cluster) return {};
  if (!options.cluster->write_marker || !options.cluster->allocate_producer_ids) {
    return make_error(ErrorCode::kInvalidArgument,
                      "cluster.write_marker and cluster.allocate_producer_ids must be set");
  }
  if (options.cluster->timeout_ms >= 1) return {};
  return make_error(ErrorCode::kInvalidArgument, "cluster.timeout_ms must be at least 1, got " +
                                                     std::to_string(options.cluster->timeout_ms));
}

}  // namespace

Result<std::shared_ptr<TransactionCoordinator>> TransactionCoordinator::open(
    const std::shared_ptr<Store>& store, const CoordinatorOptions& options) {
  if (store == nullptr) return make_error(ErrorCode::kInvalidArgument, "store must not be null");
  ONCELOG_TRY(check_options(options));
  CoordinatorOptions resolved = options;
  resolved.partitions =
      options.cluster ? kDefaultInternalPartitions
                      : resolve_partition_count(*store, kTransactionLogTopic, options.partitions);
  const std::shared_ptr<StoreCore> store_core = StoreCore::of(*store);
  const auto core = std::make_shared<CoordinatorCore>(*store_core, resolved);
  // A destroyed coordinator stops asynchronously, so the previous one may still be stopping.
  if (const std::shared_ptr<StoreWatcher> previous = store_core->watcher()) {
    ONCELOG_TRY(wait_for_status(store_core->shard(),
                                [&](Done done) { previous->wait_for_end(std::move(done)); }));
  }
  ONCELOG_TRY(store_core->watch(core));
  if (Status opened = options.cluster ? Status() : core->open_state_logs(); !opened.ok()) {
    store_core->unwatch(*core);
    return std::move(opened).error();
  }
  ONCELOG_TRY(wait_for_status(store_core->shard(), [&](const Done& done) { core->start(done); }));
  return std::make_shared<TransactionCoordinator>(store_core, core);
}

TransactionCoordinator::TransactionCoordinator(std::shared_ptr<StoreCore> store,
                                               std::shared_ptr<CoordinatorCore> core)
    : store_(std::move(store)), core_(std::move(core)) {}

TransactionCoordinator::~TransactionCoordinator() {
  // Does not wait for the stop: this may run inside a callback, which must not block.
  store_->shard().post([core = core_] { core->stop([](const Status&) {}); });
}

void TransactionCoordinator::load(const LedPartition& led, std::function<void(Status)> done) {
  const Done reply = make_reply<Status>(store_->shard(), std::move(done));
  store_->shard().post([core = core_, led, reply] { core->load(led, reply); });
}

void TransactionCoordinator::unload(std::int32_t partition) {
  store_->shard().post([core = core_, partition] { core->unload(partition); });
}

void TransactionCoordinator::set_under_min_isr(std::int32_t partition, bool is_under) {
  store_->shard().post(
      [core = core_, partition, is_under] { core->set_under_min_isr(partition, is_under); });
}

void TransactionCoordinator::init_producer(const InitProducer& request,
                                           std::function<void(Result<ProducerIdentity>)> done) {
  const auto reply = make_reply<Result<ProducerIdentity>>(store_->shard(), std::move(done));
  store_->shard().post([core = core_, request, reply] { core->init_producer(request, reply); });
}

Result<ProducerIdentity> TransactionCoordinator::init_producer(const InitProducer& request) {
  return wait_for<ProducerIdentity>(
      store_->shard(),
      [&](const ResultCallback<ProducerIdentity>& done) { core_->init_producer(request, done); });
}

void TransactionCoordinator::add_partitions(const TransactionalProducer& producer,
                                            const std::vector<TopicPartition>& partitions,
                                            std::function<void(Status)> done) {
  const Done reply = make_reply<Status>(store_->shard(), std::move(done));
  store_->shard().post([core = core_, producer, partitions, reply] {
    core->add_partitions(producer, partitions, reply);
  });
}

Status TransactionCoordinator::add_partitions(const TransactionalProducer& producer,
                                              const std::vector<TopicPartition>& partitions) {
  return wait_for_status(store_->shard(), [&](const Done& done) {
    core_->add_partitions(producer, partitions, done);
  });
}

void TransactionCoordinator::add_offsets(const TransactionalProducer& producer,
                                         const std::string& group,
                                         std::function<void(Result<TopicPartition>)> done) {
  const auto reply = make_reply<Result<TopicPartition>>(store_->shard(), std::move(done));
  store_->shard().post(
      [core = core_, producer, group, reply] { core->add_offsets(producer, group, reply); });
}

Result<TopicPartition> TransactionCoordinator::add_offsets(const TransactionalProducer& producer,
                                                           const std::string& group) {
  return wait_for<TopicPartition>(store_->shard(), [&](const ResultCallback<TopicPartition>& done) {
    core_->add_offsets(producer, group, done);
  });
}

void TransactionCoordinator::begin_write(const TransactionalProducer& producer,
                                         const TopicPartition& partition, Sequence first_sequence,
                                         std::function<void(Result<VerificationToken>)> done) {
  const auto reply = make_reply<Result<VerificationToken>>(store_->shard(), std::move(done));
  store_->shard().post([core = core_, producer, partition, first_sequence, reply] {
    core->begin_write(producer, partition, first_sequence, reply);
  });
}

Result<VerificationToken> TransactionCoordinator::begin_write(const TransactionalProducer& producer,
                                                              const TopicPartition& partition,
                                                              Sequence first_sequence) {
  return wait_for<VerificationToken>(
      store_->shard(), [&](const ResultCallback<VerificationToken>& done) {
        core_->begin_write(producer, partition, first_sequence, done);
      });
}

void TransactionCoordinator::verify(const TransactionalProducer& producer,
                                    const std::vector<TopicPartition>& partitions,
                                    std::function<void(Status)> done) {
  const Done reply = make_reply<Status>(store_->shard(), std::move(done));
  store_->shard().post(
      [core = core_, producer, partitions, reply] { reply(core->verify(producer, partitions)); });
}

Status TransactionCoordinator::verify(const TransactionalProducer& producer,
                                      const std::vector<TopicPartition>& partitions) {
  return wait_for_status(store_->shard(),
                         [&](const Done& done) { done(core_->verify(producer, partitions)); });
}

void TransactionCoordinator::end(const TransactionalProducer& producer, const EndTransaction& how,
                                 std::function<void(Result<TransactionEnd>)> done) {
  const auto reply = make_reply<Result<TransactionEnd>>(store_->shard(), std::move(done));
  store_->shard().post([core = core_, producer, how, reply] { core->end(producer, how, reply); });
}

Result<TransactionEnd> TransactionCoordinator::end(const TransactionalProducer& producer,
                                                   const EndTransaction& how) {
  return wait_for<TransactionEnd>(store_->shard(), [&](const ResultCallback<TransactionEnd>& done) {
    core_->end(producer, how, done);
  });
}

void TransactionCoordinator::force_abort(const std::string& transactional_id,
                                         std::function<void(Status)> done) {
  const Done reply = make_reply<Status>(store_->shard(), std::move(done));
  store_->shard().post(
      [core = core_, transactional_id, reply] { core->force_abort(transactional_id, reply); });
}

Status TransactionCoordinator::force_abort(const std::string& transactional_id) {
  return wait_for_status(store_->shard(),
                         [&](const Done& done) { core_->force_abort(transactional_id, done); });
}

void TransactionCoordinator::forget_absent(const std::string& topic) {
  store_->shard().post([core = core_, topic] { core->forget_absent(topic); });
}

void TransactionCoordinator::describe(const std::string& transactional_id,
                                      std::function<void(Result<TransactionInfo>)> done) {
  const auto reply = make_reply<Result<TransactionInfo>>(store_->shard(), std::move(done));
  store_->shard().post(
      [core = core_, transactional_id, reply] { reply(core->describe(transactional_id)); });
}

Result<TransactionInfo> TransactionCoordinator::describe(const std::string& transactional_id) {
  return run_and_wait<TransactionInfo>(store_->shard(),
                                       [&] { return core_->describe(transactional_id); });
}

void TransactionCoordinator::list(std::function<void(Result<std::vector<TransactionInfo>>)> done) {
  const auto reply =
      make_reply<Result<std::vector<TransactionInfo>>>(store_->shard(), std::move(done));
  store_->shard().post([core = core_, reply] { core->list(reply); });
}

Result<std::vector<TransactionInfo>> TransactionCoordinator::list() {
  return wait_for<std::vector<TransactionInfo>>(store_->shard(),
                                                [&](const auto& done) { core_->list(done); });
}

void TransactionCoordinator::summarize(std::function<void(Result<TransactionSummary>)> done) {
  const auto reply = make_reply<Result<TransactionSummary>>(store_->shard(), std::move(done));
  store_->shard().post([core = core_, reply] { reply(core->summarize()); });
}

Result<TransactionSummary> TransactionCoordinator::summarize() {
  return run_and_wait<TransactionSummary>(store_->shard(), [&] { return core_->summarize(); });
}

Result<std::size_t> TransactionCoordinator::abort_timed_out() {
  return wait_for<std::size_t>(store_->shard(), [&](const ResultCallback<std::size_t>& done) {
    core_->abort_timed_out(done);
  });
}

Result<std::size_t> TransactionCoordinator::expire_idle() {
  return wait_for<std::size_t>(
      store_->shard(), [&](const ResultCallback<std::size_t>& done) { core_->expire_idle(done); });
}

Status TransactionCoordinator::close() {
  ONCELOG_TRY(wait_for_status(store_->shard(), [&](Done done) { core_->stop(std::move(done)); }));
  if (core_->is_replicated()) return store_->shard().drain_callbacks();
  Status first;
  for (const std::shared_ptr<LogCore>& log : core_->state_logs()) {
    Status closed = log->close_and_wait();
    if (first.ok() && !closed.ok()) first = std::move(closed);
  }
  return first;
}

}  // namespace oncelog
