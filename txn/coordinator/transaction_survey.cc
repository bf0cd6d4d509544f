// Finds the interrupted transactions, and the reasons not to end them.
//
// After a crash, a partition can have transactional batches without a marker. Their outcome must
// come from the transactional id's last record in __transaction_state, but that record may describe
// another transaction than theirs. The epochs identify the transaction: a `Producer` uses
// transaction version 2, so each decision raises the record's epoch by one, and a fence by one more
// (see transaction_rules.h). The *difference* is the record's epoch minus that of the batches.
//
//   State of the record  Difference  Outcome   Reason
//   Ongoing              0           abort     no decision is stored
//   PrepareCommit        1           commit    the stored decision is about these batches
//   PrepareAbort         1           abort     the same
//   PrepareAbort         2           abort     the same, and the decision fenced the producer
//   any other combination            obstacle  the record is about another transaction
//
// A fence never commits, so PrepareCommit with a difference of 2 is the decision of a later
// transaction. The first four rows also require the record to have the batches' producer id, and to
// list each of their partitions.
//
// Two cases take precedence over the table:
// - If the batches' producer id and epoch are in the record's `interrupted` list, they are aborted.
//   A `Producer` can write before the record that adds the partition is durable, so the record need
//   not show that transaction at all. A commit would have removed it from the list. The survey
//   first adds the record's current epoch if its producer may write in that way, as a coordinator
//   does when it loads the record. An Empty or Complete record then aborts a difference of 0.
// - Otherwise they stay open if the transaction is in doubt (two-phase commit), or if the id does
//   not belong to a `Producer`. The application or a broker's coordinator ends those.
//
// Even a matching record can be stale. If any partition has a later epoch of the producer than the
// record, __transaction_state has lost records, which may include a commit. That is an obstacle
// too. One obstacle is enough for `TransactionRecovery` to end no transaction at all.
#include "txn/coordinator/transaction_survey.h"

#include <algorithm>

#include "oncelog/recorded_loss.h"

#include "storage/base/assert.h"
#include "storage/base/message_text.h"
#include "txn/coordinator/partition_rules.h"
#include "txn/coordinator/state_reader.h"
#include "txn/coordinator/transaction_rules.h"
#include "txn/records/name_partition.h"
#include "txn/store/internal_logs.h"

namespace oncelog {
namespace {

bool is_abandoned_record(const TxnLogValue& record) {
  return has_library_producer(record) && !record.is_in_doubt();
}

/// Whether batches of `writer` belong to the open or decided transaction of a `Producer`'s record:
/// the first four rows of the table above.
bool is_recorded_txn(const TxnLogValue& record, const ProducerIdentity& writer) {
  ONCELOG_ASSERT(is_abandoned_record(record));
  if (writer.id != record.producer_id) return false;
  const int bumps = record.producer_epoch - writer.epoch;
  if (record.state == TransactionState::kOngoing) return bumps == 0;
  const bool is_fenced = record.state == TransactionState::kPrepareAbort && bumps == 2;
  return is_prepared(record.state) && (bumps == 1 || is_fenced);
}

std::string transactional_id_text(const std::string& id) {
  return "transactional id " + escape_controls(id);
}

}  // namespace

TransactionSurvey::TransactionSurvey(StoreCore& store, bool accepts_losses)
    : store_(store),
      accepts_losses_(accepts_losses),
      state_partitions_(stored_partition_count(store.logs(), kTransactionLogTopic, 1)) {}

void TransactionSurvey::inspect(const Log& log) {
  if (!inspected_.insert(log.name()).second) return;
  if (log.recovery_report().verdict == Verdict::kDamage)
    add_obstacle(log.directory() + " is corrupt or was truncated");
  check_losses(log.directory(), obstacles_);
  const Status read =
      log.name().topic == kTransactionLogTopic ? read_state_log(log.name()) : read_producers(log);
  if (!read.ok()) add_obstacle(to_string(read.error()));
}

Status TransactionSurvey::read_producers(const Log& log) {
  ONCELOG_TRY_ASSIGN(const LogState state, log.partial_state({.idle_producers = true}));
  for (const ProducerInfo& producer : state.producers) {
    const bool is_open = producer.txn_first_offset != kNoOffset;
    if (!is_open && producer.coordinator_epoch == kNoCoordinatorEpoch) continue;
    SeenProducer& seen = producers_[producer.producer_id];
    if (is_open) seen.open[producer.epoch].push_back(log.name());
    if (producer.epoch <= seen.last_epoch) continue;
    seen.last_epoch = producer.epoch;
    seen.last_partition = log.name();
  }
  return {};
}

Status TransactionSurvey::read_state_log(const TopicPartition& name) {
  ONCELOG_ASSERT(name.topic == kTransactionLogTopic);
  const std::shared_ptr<LogCore> log = store_.find(name).open;
  if (log == nullptr)
    return make_error(ErrorCode::kNotOpen, "the log is not open").at(to_string(name));
  TransactionTable table(nullptr, nullptr);
  StateReader reader(*log, state_partitions_, table);
  for (bool is_read = false; !is_read;) {
    ONCELOG_TRY_ASSIGN(is_read, reader.read_page(log->view().offsets().written_end));
  }
  for (const auto& [id, txn] : table.all()) {
    recorded_.insert(txn.record.producer_id);
    if (has_library_producer(txn.record) || !txn.record.interrupted.empty())
      note_interruption(records_[id] = txn.record);
  }
  return {};
}

void TransactionSurvey::check_losses(const std::string& directory,
                                     std::vector<std::string>& obstacles) const {
  if (accepts_losses_) return;
  const auto losses = list_recorded_losses(store_.shard().io().files(), directory);
  if (!losses.ok()) {
    obstacles.push_back(to_string(losses.error()));
  } else if (!losses->empty()) {
    obstacles.push_back(directory + '/' + losses->front().file + " records an unaccepted loss");
  }
}

std::vector<std::string> TransactionSurvey::store_obstacles() const {
  std::vector<std::string> found = obstacles_;
  for (const DataDirSummary& directory : store_.data_dirs()) {
    if (directory.state == DataDirSummary::State::kFailed) {
      found.push_back("the data directory " + directory.path + " is offline or was left out");
    } else {
      check_losses(directory.path, found);
    }
  }
  std::vector<LogSummary> skipped = store_.logs();
  std::erase_if(skipped, [this](const LogSummary& log) { return inspected_.contains(log.name); });
  if (!skipped.empty()) {
    found.push_back(to_string(skipped.front().name) +
                    (skipped.size() == 1
                         ? " was"
                         : " and " + std::to_string(skipped.size() - 1) + " more were") +
                    " not recovered");
  }
  for (std::int32_t partition = 0; partition < state_partitions_; ++partition) {
    const TopicPartition name{std::string(kTransactionLogTopic), partition};
    if (store_.find(name).exists) continue;
    found.push_back(to_string(name) + " is missing");
    break;
  }
  return found;
}

/// An accepted loss, a repair or a restored partition leaves no trace except in the epochs. Ending
/// a transaction that contradicts the record could abort one that had committed.
void TransactionSurvey::plan_open(const std::string& id, const TxnLogValue& record,
                                  ProducerId producer_id, TransactionPlan& planned) const {
  const auto seen = producers_.find(producer_id);
  if (seen == producers_.end()) return;
  for (const auto& [epoch, partitions] : seen->second.open) {
    ONCELOG_ASSERT(!partitions.empty() && epoch <= seen->second.last_epoch);
    const ProducerIdentity writer{producer_id, epoch};
    const bool is_interrupted = std::ranges::count(record.interrupted, writer) > 0;
    if (!is_interrupted && !is_abandoned_record(record)) continue;
    if (!is_interrupted &&
        !(is_recorded_txn(record, writer) && has_partitions(record, partitions))) {
      planned.obstacles.push_back("the outcome of the open transaction of " +
                                  transactional_id_text(id) + ", epoch " + std::to_string(epoch) +
                                  " in " + to_string(partitions.front()) +
                                  " is not stored; end it in every partition with `oncelog "
                                  "abort-txn --force`, adding --commit if it had "
                                  "committed");
      continue;
    }
    const bool commits = !is_interrupted && record.state == TransactionState::kPrepareCommit;
    planned.transactions.push_back({id, writer, commits, partitions});
    planned.logs.insert(partitions.begin(), partitions.end());
    // The record's epoch is that of its current producer id. It has none to compare with for a
    // previous id. For the next id, any epoch after the batches' own shows that records were lost.
    const bool is_current = producer_id == record.producer_id;
    if (!is_current && producer_id != record.next_producer_id) continue;
    if (seen->second.last_epoch <= (is_current ? record.producer_epoch : epoch)) continue;
    planned.obstacles.push_back(
        "__transaction_state lacks epoch " + std::to_string(seen->second.last_epoch) + " of " +
        transactional_id_text(id) + ", which " + to_string(seen->second.last_partition) +
        " has; end its transaction in every partition with `oncelog abort-txn --force`, adding "
        "--commit if it "
        "committed there");
  }
}

void TransactionSurvey::plan_id(const std::string& id, const TxnLogValue& record,
                                TransactionPlan& planned) const {
  const std::size_t before = planned.transactions.size();
  std::set<ProducerId> producer_ids{record.producer_id};
  for (const ProducerIdentity& identity : record.interrupted)
    producer_ids.insert(identity.id);
  for (const ProducerId producer_id : producer_ids)
    plan_open(id, record, producer_id, planned);
  const bool is_abandoned = is_abandoned_record(record);
  std::vector<TopicPartition> listed;
  if (is_abandoned) listed = partitions_of(record);
  std::erase_if(listed, [&](const TopicPartition& name) {
    const bool is_absent = !store_.find(name).exists;
    if (is_absent && !accepts_losses_) {
      planned.obstacles.push_back(to_string(name) + ", a partition of " +
                                  transactional_id_text(id) +
                                  ", is missing; restore it, or accept the loss if it was deleted");
    }
    return is_absent;
  });
  if (planned.transactions.size() == before) {
    // Any coordinator can complete a decision that has all its markers.
    if (!is_abandoned || record.state != TransactionState::kOngoing) return;
    planned.transactions.push_back({id, identity_of(record)});
  }
  if (is_abandoned) planned.abandoned.insert(id);
  planned.logs.insert(listed.begin(), listed.end());
  planned.logs.insert(
      {std::string(kTransactionLogTopic), partition_of_name(id, state_partitions_).value_or(0)});
}

TransactionPlan TransactionSurvey::plan() const {
  TransactionPlan planned;
  for (const auto& [id, record] : records_)
    plan_id(id, record, planned);
  const bool has_unknown_writer = std::ranges::any_of(producers_, [this](const auto& entry) {
    return entry.first >= kFirstLocalProducerId && !entry.second.open.empty() &&
           !recorded_.contains(entry.first);
  });
  const auto is_unread_state = [this](const LogSummary& log) {
    return log.name.topic == kTransactionLogTopic && !inspected_.contains(log.name);
  };
  const bool may_hide_one = store_.was_interrupted() &&
                            (std::ranges::count(store_.data_dirs(), DataDirSummary::State::kFailed,
                                                &DataDirSummary::state) > 0 ||
                             std::ranges::any_of(store_.logs(), is_unread_state));
  if (records_.empty() && !has_unknown_writer && !may_hide_one) return planned;
  const std::vector<std::string> general = store_obstacles();
  planned.obstacles.insert(planned.obstacles.begin(), general.begin(), general.end());
  return planned;
}

}  // namespace oncelog
