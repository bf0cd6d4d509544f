// Runs the coordinator's startup steps for the surveyed ids only. `TransactionCoordinator::open`
// would also create its topic, replace that topic's settings and end other clients' transactions.
#include "oncelog/transaction_recovery.h"

#include <functional>
#include <map>
#include <utility>

#include "storage/base/assert.h"
#include "txn/coordinator/local_partitions.h"
#include "txn/coordinator/orphans.h"
#include "txn/coordinator/transaction_survey.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

class OfflineCoordinator : public std::enable_shared_from_this<OfflineCoordinator> {
 public:
  // An abort that fences needs no new producer id, and the survey has ruled out absent partitions.
  explicit OfflineCoordinator(StoreCore& store)
      : work_(store.shard()),
        local_(store, work_, options_.absent_partitions),
        context_{store, options_, work_, local_, nullptr, -1},
        orphans_(context_) {}

  Status load(const TransactionPlan& plan, std::int32_t state_partitions) {
    std::map<TopicPartition, WatchedLog> logs;
    for (const RecoveredTransaction& txn : plan.transactions) {
      for (const TopicPartition& name : txn.partitions)
        logs[name].open_txns.push_back(txn.producer.id);
    }
    std::vector<WatchedLog> watched;
    for (const TopicPartition& name : plan.logs) {
      const std::shared_ptr<LogCore> log = local_.sole_log(name);
      if (log == nullptr)
        return make_error(ErrorCode::kNotOpen, "the log is not open").at(to_string(name));
      watched.emplace_back(std::move(logs[name])).log = log;
      if (name.topic != kTransactionLogTopic) continue;
      const auto& partition = partitions_.emplace_back(PartitionCoordinator::create(
          context_, std::make_shared<LeaderLog>(log), state_partitions));
      ONCELOG_TRY(partition->read_after_restart());
      for (auto& [id, txn] : partition->table().all())
        txn.is_abandoned = plan.abandoned.contains(id);
    }
    orphans_.collect(watched, partitions_);
    return {};
  }

  Status run() {
    work_.set_owner(weak_from_this());
    ONCELOG_TRY(run_step([this](const std::shared_ptr<Pass>& pass) { complete_decided(pass); }));
    ONCELOG_TRY(
        run_step([this](const std::shared_ptr<Pass>& pass) { orphans_.resolve_all(pass); }));
    ONCELOG_TRY(run_step([this](const std::shared_ptr<Pass>& pass) {
      for (const auto& partition : partitions_)
        partition->abort_abandoned(pass);
    }));
    return wait_for_status(context_.store.shard(),
                           [this](const Done& done) { done(check_ended()); });
  }

 private:
  /// Runs `start` on the control shard, and blocks until nothing is in flight.
  Status run_step(const std::function<void(const std::shared_ptr<Pass>&)>& start) {
    return wait_for_status(context_.store.shard(), [&](const Done& done) {
      const auto pass = std::make_shared<Pass>([this, done](const Result<std::size_t>& ended) {
        work_.when_idle([done, status = ended.status()] { done(status); });
      });
      start(pass);
      pass->end({});
    });
  }

  void complete_decided(const std::shared_ptr<Pass>& pass) {
    for (const auto& partition : partitions_) {
      for (TxnMetadata* const txn : partition->table().index().unfinished()) {
        if (txn->is_abandoned) partition->complete_if_decided(*txn, pass);
      }
    }
  }

  /// The steps do not report every failure that a running coordinator would retry.
  Status check_ended() const {
    for (const auto& partition : partitions_) {
      for (const TxnMetadata* const txn : partition->table().index().unfinished()) {
        if (txn->change && !txn->change->blocked.ok()) return txn->change->blocked;
        if (!txn->is_abandoned) continue;
        return make_error(ErrorCode::kIo, "cannot store the abort of producer " +
                                              std::to_string(txn->record.producer_id))
            .at(partition->writer().log().directory());
      }
    }
    return orphans_.check_resolved();
  }

  const CoordinatorOptions options_ = {};
  PendingWork work_;
  LocalPartitions local_;
  const CoordinatorContext context_;
  std::vector<std::shared_ptr<PartitionCoordinator>> partitions_;
  Orphans orphans_;
};

}  // namespace

TransactionRecovery::TransactionRecovery(std::shared_ptr<Store> store, bool accepts_losses)
    : store_(std::move(store)) {
  ONCELOG_ASSERT(store_ != nullptr);
  survey_ = std::make_unique<TransactionSurvey>(*StoreCore::of(*store_), accepts_losses);
}

TransactionRecovery::~TransactionRecovery() = default;

void TransactionRecovery::inspect(const Log& log) {
  survey_->inspect(log);
}

void TransactionRecovery::add_obstacle(std::string description) {
  survey_->add_obstacle(std::move(description));
}

Result<TransactionRecoveryReport> TransactionRecovery::finish(const OpenLog& open) {
  StoreCore& core = *StoreCore::of(*store_);
  if (core.watcher() != nullptr)
    return make_error(ErrorCode::kAlreadyExists, "the store has a transaction coordinator");
  TransactionPlan plan = survey_->plan();
  if (!plan.obstacles.empty())
    return TransactionRecoveryReport{.obstacles = std::move(plan.obstacles)};
  if (plan.transactions.empty()) return TransactionRecoveryReport{};
  std::vector<std::shared_ptr<Log>> logs;
  for (const TopicPartition& name : plan.logs) {
    Result<std::shared_ptr<Log>> log = store_->find_log(name);
    if (!log.ok()) log = open ? open(name) : store_->open_log(name, IfMissing::kFail);
    ONCELOG_TRY(log.status());
    logs.push_back(*log);
  }
  const auto coordinator = std::make_shared<OfflineCoordinator>(core);
  ONCELOG_TRY(coordinator->load(plan, survey_->state_partitions()));
  if (Status ended = coordinator->run(); !ended.ok()) {
    Error error = std::move(ended).error();
    error.code = ErrorCode::kIo;  // the coordinator's codes tell a client to retry
    return error;
  }
  for (const std::shared_ptr<Log>& log : logs)
    ONCELOG_TRY(log->flush());
  return TransactionRecoveryReport{.ended = std::move(plan.transactions)};
}

}  // namespace oncelog
