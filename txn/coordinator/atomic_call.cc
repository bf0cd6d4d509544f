// An atomic append is a `SmallTransaction` if it can be. Otherwise it takes the steps of a
// `Producer` that defers its syncs:
//
//   list_partitions  writes the Ongoing record, without a sync
//   append_batches   checks the conditions and appends, in one message if there are any
//   sync_batches     makes the batches and that record durable together
//   commit           stores the decision, and waits for the markers
//
// The conditions are also checked before the first step, so most conflicts write nothing at all.
// After a later conflict or a refusal, `abort` takes the logs that have no batch off the list. A
// marker would move their ends, and one that a log cannot store would block the id.
#include "txn/coordinator/atomic_call.h"

#include <algorithm>
#include <cerrno>
#include <string>

#include "txn/log/log_errors.h"

namespace oncelog {
namespace {

/// The caller has no producer, so it gets the codes of `Log::append` for the coordinator's errors.
Error as_append_error(Error error) {
  using enum ErrorCode;
  const ErrorCode code = error.code;
  if (code == kNotFound) {
    error.code = kNotOpen;
  } else if (code == kNotCoordinator) {
    error.code = error.sys_errno == 0 ? kNotOpen : kIo;
  } else if (code == kCoordinatorNotAvailable || code == kCoordinatorLoading) {
    error.code = error.sys_errno == ENOSPC || error.sys_errno == EDQUOT ? kDiskFull : kBusy;
  } else if (code == kConcurrentTransactions || code == kProducerFenced ||
             code == kInvalidProducerEpoch || code == kInvalidProducerIdMapping ||
             code == kInvalidTxnState) {
    error.code = kBusy;
  }
  return error;
}

Error conditions_across_shards(const LogCore& one, const LogCore& other) {
  return make_error(ErrorCode::kInvalidArgument,
                    "an atomic append with an expected offset needs all its logs on one shard, "
                    "but " +
                        to_string(one.name()) + " and " + to_string(other.name()) + " are not");
}

}  // namespace

Status AtomicCall::add(const std::shared_ptr<LogCore>& log, Buffer batch,
                       std::optional<Offset> expected) {
  is_conditional_ = is_conditional_ || expected.has_value();
  return batches_.add(log, std::move(batch), {.expected_offset = expected});
}

/// The call counts as one append to each shard, whose queue therefore takes it whatever its size.
Status AtomicCall::reserve_memory() {
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    AppendBudget* const budget = &batches_.logs()[i]->shard().append_budget();
    auto entry = std::ranges::find(reserved_, budget, &decltype(reserved_)::value_type::first);
    if (entry == reserved_.end()) entry = reserved_.emplace(entry, budget, 0);
    entry->second += batches_.op(i).memory_bytes();
  }
  Status room;
  for (const auto& [budget, bytes] : reserved_) {
    if (!budget->acquire(bytes)) room = append_budget_error(budget->limit());
  }
  if (!room.ok()) release_memory();
  return room;
}

void AtomicCall::release_memory() {
  for (const auto& [budget, bytes] : std::exchange(reserved_, {}))
    budget->release(bytes);
}

void AtomicCall::start(const CoordinatorContext& context, AtomicIds& ids, Reply reply) {
  self_ = shared_from_this();
  coordinator_ = context.work.keep_alive();
  context_ = &context;
  ids_ = &ids;
  reply_ = std::move(reply);
  ids.take([self = self_](const Result<AtomicId*>& id) {
    if (!id.ok()) return self->finish(as_append_error(id.error()));
    self->id_ = *id;
    self->begin();
  });
}

void AtomicCall::resume(Step next, const Status& status) {
  control_.dispatch([this, next, status] {
    control_.at_round_end(self_, [this, next, status] {
      if (status.ok()) return (this->*next)();
      failure_ = status;
      abort();
    });
  });
}

Then AtomicCall::join(std::size_t count, Step next) {
  const auto left = std::make_shared<std::pair<std::size_t, Status>>(count, Status());
  return [this, left, next](const Status& status) {
    control_.dispatch([this, left, next, status] {
      if (left->second.ok()) left->second = status;
      if (--left->first == 0) resume(next, left->second);
    });
  };
}

void AtomicCall::begin() {
  for (const std::shared_ptr<LogCore>& log : batches_.logs()) {
    const auto refuse = [&](ErrorCode code, const char* message) {
      finish(make_error(code, message).at(to_string(log->name())));
    };
    if (log->is_closed()) return refuse(ErrorCode::kNotOpen, "the log is closed");
    // The records that begin and abort its transaction would use up the reserve.
    if (context_->store.is_on_full_disk(log->name()))
      return refuse(ErrorCode::kDiskFull,
                    "the disk is full: appends resume when space is available");
  }
  batches_.set_producer(id_->producer.identity);
  when_conditions_hold(&AtomicCall::try_one_frame);
}

/// If there are conditions, `next` runs on the logs' shard, in the message that has checked them.
void AtomicCall::when_conditions_hold(Step next) {
  if (!is_conditional_) return (this->*next)();
  batches_.logs().front()->route().dispatch([this, next] { check_conditions(next); });
}

/// On the shard of the first log.
void AtomicCall::check_conditions(Step next) {
  const LogCores& logs = batches_.logs();
  for (const std::shared_ptr<LogCore>& log : logs) {
    if (&log->shard() != &logs.front()->shard())
      return resume(next, conditions_across_shards(*logs.front(), *log));
  }
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const std::optional<Offset> expected = batches_.op(i).options.expected_offset;
    LogCore& log = *logs[i];
    if (!log.route().is_here() || (expected && log.has_unplaced_appends()))
      return wait_for_log(logs[i], next);
    if (expected && !log.meets_condition(*expected)) {
      return log.explain_unmet_condition(
          *expected, [this, next](Error error) { resume(next, std::move(error)); });
    }
  }
  (this->*next)();
}

/// A flush follows the log's reload or move, and its earlier appends. Any driver.
void AtomicCall::wait_for_log(const std::shared_ptr<LogCore>& log, Step next) {
  constexpr int kWaitsMax = 8;
  if (++waits_ > kWaitsMax) {
    return resume(next, make_error(ErrorCode::kBusy,
                                   "cannot check an expected offset while other appends wait for "
                                   "the log; retry")
                            .at(to_string(log->name())));
  }
  const Done check_again = [this, next](const Status& flushed) {
    if (!flushed.ok()) return resume(next, flushed);
    batches_.logs().front()->route().post([this, next] { check_conditions(next); });
  };
  log->route().dispatch([log, check_again] { log->make_durable(check_again); });
}

/// Any driver.
void AtomicCall::try_one_frame() {
  if (!control_.is_driven_here() || !context_->store.uses_journal() ||
      std::cmp_greater(batches_.entries_bytes(), SmallTransaction::kBytesMax))
    return resume(&AtomicCall::list_partitions);
  small_.emplace(control_, batches_, id_->producer, receipt_).commit(*id_->coordinator, [this] {
    resume(&AtomicCall::after_one_frame);
  });
}

void AtomicCall::after_one_frame() {
  using enum SmallTransaction::Outcome;
  ONCELOG_ASSERT(small_.has_value());
  if (small_->outcome() == kNotBegun) return list_partitions();
  is_listed_ = true;
  is_id_clean_ = small_->outcome() == kCommitted;
  if (is_id_clean_) id_->producer.identity = small_->next_identity();
  receipt_->decision() == CommitReceipt::Write::kDurable ? after_commit() : sync_batches();
}

void AtomicCall::list_partitions() {
  is_id_clean_ = false;
  id_->coordinator->requests().add_partitions(id_->producer, batches_.partitions(),
                                              join(1, &AtomicCall::after_listing),
                                              AppendSync::kDeferred);
}

void AtomicCall::after_listing() {
  is_listed_ = true;
  when_conditions_hold(&AtomicCall::append_batches);
}

/// Any driver. If the coordinator aborts meanwhile, its markers make the logs refuse the batches.
void AtomicCall::append_batches() {
  batches_.set_listener(
      [appended = join(batches_.size(), &AtomicCall::sync_batches)] { appended({}); });
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    batches_.logs()[i]->route().dispatch([this, i] {
      Status verified = batches_.start_verification(i, id_->producer);
      verified.ok() ? batches_.append(i) : batches_.refuse(i, std::move(verified).error());
    });
  }
}

void AtomicCall::sync_batches() {
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    if (batches_.result(i).ok()) continue;
    return resume(&AtomicCall::commit,
                  with_log_name(batches_.partitions()[i], batches_.result(i).status()));
  }
  const Then synced = join(batches_.size() + 1, &AtomicCall::commit);
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    const Done flushed = [this, i, synced](const Status& status) {
      if (!status.ok() || !batches_.may_be_dropped(i)) return synced(status);
      synced(make_error(ErrorCode::kBusy, "the log was reloaded during the atomic append; retry")
                 .at(to_string(batches_.partitions()[i])));
    };
    const std::shared_ptr<LogCore>& log = batches_.logs()[i];
    log->route().dispatch([log, flushed] { log->make_durable(flushed); });
  }
  id_->coordinator->requests().add_partitions(id_->producer, batches_.partitions(), synced,
                                              AppendSync::kNow);
}

void AtomicCall::commit() {
  end(true, &AtomicCall::after_commit);
}

void AtomicCall::end(bool commit, Step next) {
  const auto on_ended = [this, commit, next](const Result<TransactionEnd>& ended) {
    is_aborted_ = !commit && ended.ok();
    is_id_clean_ = ended.ok() && ended->complete;
    if (is_id_clean_) id_->producer.identity = ended->next;
    resume(next, commit ? ended.status() : Status());
  };
  // An abort must not overwrite the commit's receipt. Its own keeps markers out of recreated logs.
  id_->coordinator->ender().end(id_->producer, {.commit = commit, .until_complete = true}, on_ended,
                                nullptr, commit ? receipt_ : std::make_shared<CommitReceipt>());
}

void AtomicCall::after_commit() {
  finish(committed_results());
}

/// REQUIRES: the decision is durable.
AtomicAppendResults AtomicCall::committed_results() const {
  std::vector<AtomicAppendResult> results;
  results.reserve(batches_.size());
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    const TopicPartition& name = batches_.partitions()[i];
    const std::optional<Offset> end = receipt_->marker_end(name);
    if (!end && !is_id_clean_) {
      return make_error(ErrorCode::kOutcomeUnknown,
                        "the commit of the atomic append is stored, but this log could not store "
                        "its marker, and hides the records until it has; do not repeat the call")
          .at(to_string(name));
    }
    // Only a deleted log lacks the marker of a complete transaction.
    const AppendResult& appended = batches_.op(i).result;
    results.push_back({appended.first_offset, end.value_or(appended.last_offset + 1)});
  }
  return results;
}

void AtomicCall::abort() {
  if (!is_listed_) return after_abort();
  std::vector<TopicPartition> written;
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    if (batches_.is_accepted(i)) written.push_back(batches_.partitions()[i]);
  }
  id_->coordinator->requests().keep_partitions(id_->producer, written);
  end(false, &AtomicCall::after_abort);
}

/// A commit that was never written cannot take effect, even if the abort has failed too.
void AtomicCall::after_abort() {
  Error error = as_append_error(failure_.error());
  if (receipt_->decision() == CommitReceipt::Write::kFailed && !is_aborted_) {
    error.code = ErrorCode::kOutcomeUnknown;
    error.message = "the atomic append may or may not be committed: " + error.message;
  }
  finish(std::move(error));
}

void AtomicCall::finish(AtomicAppendResults results) {
  const std::shared_ptr<AtomicCall> self = std::move(self_);
  release_memory();  // before the callback, which may append again
  std::exchange(reply_, nullptr)(std::move(results));
  if (id_ != nullptr) is_id_clean_ ? ids_->give_back(*id_) : ids_->give_back_unfinished(*id_);
}

}  // namespace oncelog
