// `oncelog abort-txn`: ends a transaction that nobody else will end.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/producer.h"
#include "oncelog/transaction_log.h"

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/partition/partition.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct AbortArguments : WriteFlags {
  std::string directory;
  std::int64_t first_offset = 0;
  std::string log_dirs;
  bool commit = false;
  bool force = false;
  bool two_phase = false;
};

/// The producer whose open transaction begins at the offset.
Result<ProducerInfo> producer_of(const LogState& state, Offset first_offset) {
  const auto found = std::find_if(
      state.producers.begin(), state.producers.end(),
      [&](const ProducerInfo& producer) { return producer.txn_first_offset == first_offset; });
  if (found != state.producers.end()) return *found;
  if (state.open_txns.empty())
    return make_error(ErrorCode::kNotFound, "no transaction is open").with_offset(first_offset);
  return make_error(
             ErrorCode::kNotFound,
             text("no open transaction begins at this offset; the first one begins at offset {}",
                  state.open_txns.front().first_offset))
      .with_offset(first_offset);
}

struct Ended {
  ProducerInfo producer;
  CoordinatorEpoch coordinator_epoch = 0;
  OpenTxnStatus status = OpenTxnStatus::kUnknown;
  AppendResult marker;
  LogOffsets offsets;
};

std::vector<std::string> data_dirs_of(const EditedLog& edited, const std::string& log_dirs) {
  std::vector<std::string> data_dirs{edited.place.root};
  std::vector<std::string> others;
  std::istringstream listed(log_dirs);
  for (std::string other; std::getline(listed, other, ',');)
    others.push_back(other);
  if (others.empty()) {  // the catalog of a store with several data directories names them
    for (const DataDirSummary& directory : edited.store.data_dirs())
      others.push_back(directory.path);
  }
  for (const std::string& other : others) {
    std::error_code ignored;
    if (!other.empty() && !std::filesystem::equivalent(other, edited.place.root, ignored))
      data_dirs.push_back(absolute_path(other));
  }
  return data_dirs;
}

/// Fails if the coordinator would end the transaction itself, possibly with the other outcome.
Result<OpenTxnStatus> check_coordinator(const EditedLog& edited, const ProducerInfo& producer,
                                        const std::string& log_dirs) {
  const Progress progress("reading __transaction_state");
  Result<TransactionLogContents> read =
      read_transaction_log(edited.io.files(), data_dirs_of(edited, log_dirs));
  if (!read.ok()) {
    Error error = std::move(read).error();
    error.message += "; name the other data directories with --log-dirs, or use --force";
    return error;
  }
  const TransactionLogContents& state = *read;
  const auto status = state.status_of(edited.place.name, producer.producer_id, producer.epoch);
  const TransactionLogEntry* const entry = state.find(producer.producer_id);
  if (status == OpenTxnStatus::kHanging) return status;
  std::string reason;
  if (status == OpenTxnStatus::kPrepared ||
      (status == OpenTxnStatus::kRunning && entry->timeout_ms == INT32_MAX)) {
    reason = text(
        "the transaction of transactional id {} is {} and waits for its application; restart that, "
        "or end it in all its partitions with --two-phase",
        entry->transactional_id, to_string(status));
  } else if (entry != nullptr && status != OpenTxnStatus::kUnknown) {
    reason = text(
        "the coordinator holds the transaction of transactional id {} open ({}, {}), and "
        "ending it in one partition could split it; start the broker, which completes it or "
        "aborts it after its timeout of {} ms",
        entry->transactional_id, to_string(status),
        count_text(entry->partitions.size(), "partition"), entry->timeout_ms);
  } else if (entry != nullptr) {
    reason = text(
        "the local state of transactional id {} is out of date, so its transaction may be running",
        entry->transactional_id);
  } else if (!state.errors.empty()) {
    reason = text("cannot check whether the transaction is running: {}",
                  to_string(state.errors.front()));
  } else {
    return status;
  }
  return make_error(ErrorCode::kPolicyViolation, text("{}; --force overrides this check", reason));
}

Result<Ended> end_transaction(const EditedLog& edited, const AbortArguments& options) {
  Ended ended;
  ONCELOG_TRY_ASSIGN(const LogState state, edited.log.state());
  ONCELOG_TRY_ASSIGN(ended.producer, producer_of(state, options.first_offset));
  if (!options.force) {
    ONCELOG_TRY_ASSIGN(ended.status, check_coordinator(edited, ended.producer, options.log_dirs));
  }
  // A producer that never saw a marker knows no coordinator yet.
  ended.coordinator_epoch = std::max<CoordinatorEpoch>(ended.producer.coordinator_epoch, 0);
  const ControlType type = options.commit ? ControlType::kCommit : ControlType::kAbort;
  AppendOptions append;
  append.origin = AppendOrigin::kCoordinator;
  ONCELOG_TRY_ASSIGN(
      ended.marker,
      edited.log.append(
          make_end_txn_marker({ended.producer.producer_id, ended.producer.epoch},
                              {type, ended.coordinator_epoch}, edited.io.clock().wall_ms()),
          append));
  ONCELOG_TRY(edited.publish_appends());
  ended.offsets = edited.log.offsets();
  return ended;
}

void print(const AbortArguments& options, const Ended& ended) {
  const char* const marker = options.commit ? "COMMIT" : "ABORT";
  if (options.json) {
    options.print_json(Json::object({{"ok", true},
                                     {"directory", absolute_path(options.directory)},
                                     {"producerId", ended.producer.producer_id},
                                     {"producerEpoch", ended.producer.epoch},
                                     {"coordinatorEpoch", ended.coordinator_epoch},
                                     {"coordinatorStatus", to_string(ended.status)},
                                     {"firstOffset", options.first_offset},
                                     {"marker", marker},
                                     {"markerOffset", ended.marker.first_offset},
                                     {"lastStableOffset", ended.offsets.last_stable},
                                     {"highWatermark", ended.offsets.high_watermark}}));
    return;
  }
  print_line("{} at offset {}: producer {}, epoch {}, coordinator epoch {}", marker,
             ended.marker.first_offset, ended.producer.producer_id, ended.producer.epoch,
             ended.coordinator_epoch);
  print_line("last stable offset {}, high watermark {}", ended.offsets.last_stable,
             ended.offsets.high_watermark);
  if (ended.status == OpenTxnStatus::kUnknown && !options.force) {
    print_line(
        "no coordinator state was found for this producer; in a cluster, another broker may have "
        "it");
  }
}

struct TwoPhaseTarget {
  std::vector<std::string> data_dirs;
  TransactionLogEntry entry;
  CoordinatorOptions coordinator;
};

Result<TwoPhaseTarget> find_two_phase(const EditedLog& edited, const AbortArguments& options) {
  ONCELOG_TRY_ASSIGN(const LogState log, edited.log.state());
  ONCELOG_TRY_ASSIGN(const ProducerInfo producer, producer_of(log, options.first_offset));
  TwoPhaseTarget target;
  target.data_dirs = data_dirs_of(edited, options.log_dirs);
  ONCELOG_TRY_ASSIGN(const auto state, read_transaction_log(edited.io.files(), target.data_dirs));
  if (!state.errors.empty()) return state.errors.front();
  const auto status = state.status_of(edited.place.name, producer.producer_id, producer.epoch);
  const TransactionLogEntry* const entry = state.find(producer.producer_id);
  const bool may_end =
      status == OpenTxnStatus::kPrepared || (status == OpenTxnStatus::kRunning && !options.commit);
  if (!may_end || entry->timeout_ms != INT32_MAX || entry->producer_epoch != producer.epoch) {
    return make_error(ErrorCode::kPolicyViolation,
                      text("the transaction of producer {}, epoch {} is not prepared (status: {})",
                           producer.producer_id, producer.epoch, to_string(status)));
  }
  target.entry = *entry;
  // The coordinator also completes other transactions, and must not skip a missing log of theirs.
  std::vector<TopicPartition>& kept = target.coordinator.absent_partitions;
  for (const TransactionLogEntry& other : state.entries) {
    if (&other != entry) kept.insert(kept.end(), other.partitions.begin(), other.partitions.end());
  }
  return target;
}

Status end_two_phase(const std::shared_ptr<Store>& store, const TwoPhaseTarget& target,
                     bool commit) {
  const std::string& id = target.entry.transactional_id;
  const PreparedToken token{target.entry.producer_id, target.entry.producer_epoch};
  ONCELOG_TRY_ASSIGN(const auto coordinator,
                     TransactionCoordinator::open(store, target.coordinator));
  ONCELOG_TRY_ASSIGN(const TransactionInfo info, coordinator->describe(id));
  if (info.identity != token)
    return make_error(ErrorCode::kBusy, text("the transaction of {} has ended meanwhile", id));
  ONCELOG_TRY_ASSIGN(
      const auto producer,
      Producer::open({store, coordinator},
                     {.transactional_id = id, .delivery_timeout_ms = 0, .two_phase = true}));
  ONCELOG_TRY(producer->complete(commit ? token : PreparedToken()));
  return coordinator->close();
}

/// Ends the transaction through its coordinator, as its application would.
Status run_two_phase(const AbortArguments& options) {
  if (options.force) return make_error(ErrorCode::kInvalidArgument, "--two-phase excludes --force");
  TwoPhaseTarget target;
  ONCELOG_TRY(edit_log({.directory = options.directory, .dry_run = true},
                       [&](const EditedLog& edited) -> Status {
                         ONCELOG_TRY_ASSIGN(target, find_two_phase(edited, options));
                         return {};
                       }));
  ONCELOG_TRY_ASSIGN(const auto io, writer_io(options.dry_run));
  ONCELOG_TRY_ASSIGN(const auto store, open_store(target.data_dirs, io, false));
  const Status ended = end_two_phase(store, target, options.commit);
  const Status closed = store->close();
  ONCELOG_TRY(ended);
  ONCELOG_TRY(closed);
  const TransactionLogEntry& entry = target.entry;
  const char* const marker = options.commit ? "COMMIT" : "ABORT";
  if (options.json) {
    options.print_json(Json::object({{"ok", true},
                                     {"transactionalId", entry.transactional_id},
                                     {"producerId", entry.producer_id},
                                     {"producerEpoch", entry.producer_epoch},
                                     {"marker", marker},
                                     {"partitions", entry.partitions.size()}}));
  } else {
    print_line("{} in {}: transactional id {}, token {}:{}", marker,
               count_text(entry.partitions.size(), "partition"), entry.transactional_id,
               entry.producer_id, entry.producer_epoch);
  }
  return {};
}

int run(const AbortArguments& options) {
  options.announce();
  if (options.two_phase) {
    const Status status = run_two_phase(options);
    return status.ok() ? kExitFine : fail(status.error());
  }
  Ended ended;
  const Status status = edit_log({.directory = options.directory,
                                  .dry_run = options.dry_run,
                                  .cluster_alternative = "use `kafka-transactions.sh abort`"},
                                 [&](const EditedLog& edited) -> Status {
                                   ONCELOG_TRY_ASSIGN(ended, end_transaction(edited, options));
                                   return {};
                                 });
  if (!status.ok()) {
    Error error = status.error();
    if (!error.path.contains('/')) error.path = absolute_path(options.directory);
    return fail(error);
  }
  print(options, ended);
  warn_of_lagging_high_watermark(ended.offsets,
                                 "the marker takes effect when the broker advances it");
  return kExitFine;
}

}  // namespace

void add_abort_txn(Cli& cli) {
  const auto options = std::make_shared<AbortArguments>();
  Command command = cli.add(
      "abort-txn",
      "Abort a hanging transaction.\n"
      "Appends an ABORT marker for the transaction that `explain-lso` reports, so that\n"
      "read_committed consumers can continue. This modifies only the local replica. For\n"
      "a replicated partition, use kafka-transactions.sh, or abort on the replica that\n"
      "will become leader. Locks the data directory, so the broker must be stopped.\n"
      "Refuses a transaction that __transaction_state still holds open, unless --two-phase.",
      "oncelog abort-txn /var/lib/kafka/data/orders-0 1042");
  command.path("DIR", options->directory, "partition directory")
      .required_number("FIRST-OFFSET", options->first_offset,
                       "first offset of the transaction, from `explain-lso`", 0)
      .flag("--commit", options->commit,
            "append a COMMIT marker instead, to replace one that `repair --cut` removed")
      .flag("--two-phase", options->two_phase,
            "end a prepared transaction in all its partitions; add --commit if the application's "
            "database holds its token")
      .text("--log-dirs", options->log_dirs,
            "other data directories with __transaction_state, separated by commas")
      .flag("--force", options->force, "do not check __transaction_state");
  options->declare(command).action([options] { return run(*options); });
}

}  // namespace oncelog::tools
