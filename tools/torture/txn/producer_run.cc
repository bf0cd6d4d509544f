// Single logs are flushed at random, so that batches outlive the records that added their
// partitions.
#include "tools/torture/txn/producer_run.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/producer.h"
#include "oncelog/sim.h"
#include "oncelog/table.h"

#include "storage/sim/random.h"
#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/txn/commit_settings.h"
#include "tools/torture/txn/txn_machine.h"
#include "tools/torture/txn/txn_server.h"

namespace oncelog::torture {
namespace {

class ProducerRun {
 public:
  explicit ProducerRun(const TxnRunOptions& options)
      : options_(options),
        random_(options.seed),
        commit_(commit_strategy_of(options.seed)),
        has_written_log_(commit_ == CommitStrategy::kPerLog || random_.percent(35)),
        injects_faults_(random_.percent(50)),
        history_(options.on_event) {}

  TxnRunResult run() {
    Status status = replace_producer();
    for (int i = 0; i < options_.steps && status.ok() && result_.violations.empty(); ++i) {
      if (random_.percent(options_.crash_percent)) machine_.stop_process_after(random_.below(30));
      status = step();
      if (machine_.is_process_dead() || (!status.ok() && machine_.explains(status.error())))
        status = replace_producer();
    }
    if (!status.ok()) violated(Invariant::kUnexpectedError, to_string(status.error()));
    status = replace_producer();
    if (!status.ok()) violated(Invariant::kUnexpectedError, to_string(status.error()));
    if (status.ok() && history_.size() > 0) {
      const bool committed = history_.outcome(history_.size() - 1) == TxnOutcome::kCommitted;
      note(committed ? "the last transaction is committed" : "the last transaction is aborted");
    }
    result_.transactions = history_.size();
    result_.by_producer = machine_.journal_use();
    result_.trace_hash = machine_.trace_hash();
    return std::move(result_);
  }

 private:
  bool is_two_phase() const { return options_.seed % 3 == 0; }
  bool is_job() const { return options_.seed % 7 == 4; }
  /// A segment's write then often fails between two sends, so that the second one reloads its log.
  bool fails_between_sends() const { return options_.seed % 8 == 0; }
  void note(const std::string& line) const {
    if (options_.trace) options_.trace("producer: " + line);
  }
  void violated(Violation violation) { result_.fail(options_, "producer", std::move(violation)); }
  void violated(Invariant invariant, std::string what) {
    violated({invariant, 0, std::move(what)});
  }

  void crash() {
    note("crash");
    ++result_.crashes;
    SimCrash::draw(random_, 20, kLossyPowerCuts).apply(machine_.disk());
  }

  Status open_logs(std::uint64_t percent) {
    for (std::size_t i = 0; i < kTxnLogs; ++i) {
      if (logs_[i] || !random_.percent(percent)) continue;
      LogOptions small;
      small.segment_bytes = 4096;
      if (i == 0 && has_written_log_) small.durability = Durability::kWritten;
      ONCELOG_TRY_ASSIGN(logs_[i],
                         backend_.store->open_log({"t", static_cast<std::int32_t>(i)}, small));
    }
    return {};
  }

  StoreOptions restart_machine() {
    if (machine_.io()) crash();
    machine_.restart(random_.next());
    // Only now, so that the calls of their destructors do not count as journal failures.
    logs_ = {};
    backend_ = {};
    StoreOptions store = machine_.draw_store_options(commit_, random_);
    note(std::string(machine_.has_journal() ? "journal" : "per-log syncs") +
         ", shards: " + std::to_string(store.shards_per_directory));
    return store;
  }

  /// The transaction must end without a new producer.
  Status restart_with_backend() {
    const StoreOptions store = restart_machine();
    note("Backend::open");
    if (random_.percent(20)) machine_.stop_process_after(random_.below(500));
    ONCELOG_TRY_ASSIGN(backend_, Backend::open(store, {{"t", std::int32_t{kTxnLogs}}}));
    for (std::size_t i = 0; i < kTxnLogs; ++i) {
      ONCELOG_TRY_ASSIGN(logs_[i], backend_.store->find_log({"t", static_cast<std::int32_t>(i)}));
    }
    return check();
  }

  /// Leaves some logs closed.
  Status restart() {
    ONCELOG_TRY_ASSIGN(backend_.store, Store::open(restart_machine()));
    ONCELOG_TRY(open_logs(70));
    if (is_job()) ONCELOG_TRY(backend_.store->open_log_with({"in", 0}, {}));
    if (std::ranges::count(backend_.store->logs(), TopicPartition{"state", 0}, &LogSummary::name) >
        0)
      ONCELOG_TRY(backend_.store->open_log_with({"state", 0}, {}));
    if (random_.percent(20)) machine_.stop_process_after(random_.below(150));
    ONCELOG_TRY_ASSIGN(backend_.offsets, OffsetStore::open(backend_.store, {.partitions = 1}));
    ONCELOG_TRY_ASSIGN(backend_.coordinator,
                       TransactionCoordinator::open(backend_.store, {.partitions = 1}));
    return {};
  }

  Result<Backend> reopen(const Error& why) {
    note("retry after " + to_string(why));
    const bool has_failed = machine_.explains(why);
    if (has_failed && random_.percent(40)) return why;  // the producer retries on the failed store
    if (machine_.is_process_dead() || has_failed) ONCELOG_TRY(restart());
    ONCELOG_TRY(open_logs(100));
    return backend_;
  }

  Status try_to_replace_producer() {
    producer_ = nullptr;
    table_ = nullptr;
    txn_.reset();
    if (!is_two_phase() && result_.crashes % 6 == 5) ONCELOG_TRY(restart_with_backend());
    ONCELOG_TRY(restart());
    ProducerOptions producer{.transactional_id = "p", .retry_ms = 1, .delivery_timeout_ms = 0};
    producer.two_phase = is_two_phase();
    // Ends the open transaction without the closed logs, unless they hold up its markers.
    const Status early = Producer::open(backend_, producer).status();
    if (!early.ok() && early.error().code != ErrorCode::kConcurrentTransactions)
      return early.error();
    ONCELOG_TRY(open_logs(100));
    producer.defer_sync = random_.percent(85);
    if (options_.seed % 5 < 3) producer.batch_bytes = 1;  // each send then submits a batch
    if (random_.percent(50)) {
      producer.delivery_timeout_ms = 100;
      producer.reopen = [this](const Error& why) { return reopen(why); };
    }
    ONCELOG_TRY_ASSIGN(producer_, Producer::open(backend_, producer));
    if (is_two_phase()) ONCELOG_TRY(producer_->complete(stored_token_));
    for (const std::shared_ptr<Log>& log : logs_)
      ONCELOG_TRY(log->flush());
    return check();
  }

  Status replace_producer() {
    while (true) {
      Status replaced = try_to_replace_producer();
      if (!machine_.is_process_dead()) return replaced;
    }
  }

  void maybe_fail_journal(std::uint64_t percent) {
    if (!machine_.has_journal() || !injects_faults_ || !random_.percent(percent)) return;
    note("the journal will fail");
    fails_between_sends() ? machine_.fail_journal_and_next_write() : machine_.fail_journal(random_);
  }

  Status step() {
    maybe_fail_journal(fails_between_sends() ? 30 : 1);
    const std::uint64_t dice = random_.below(100);
    const std::size_t log = random_.below(fails_between_sends() ? 2 : kTxnLogs);
    if (!txn_) {
      if (is_job()) ONCELOG_TRY(check_table());
      ONCELOG_TRY(producer_->begin());
      txn_ = history_.begin();
      if (is_job())
        ONCELOG_TRY(*txn_ % 3 == 2 ? table_->erase("last")
                                   : table_->put("last", std::to_string(*txn_)));
      return send(log);
    }
    if (dice < 45) return send(log);
    if (dice < 55 && is_job()) return delete_input();
    if (dice < 65) return logs_[log]->flush();
    if (dice < 68) return producer_->flush();
    if (dice >= 78) return end(dice < 95);
    note("send offsets");
    with_offsets_.push_back(*txn_);
    return producer_->send_offsets("g", {{{"in", 0}, static_cast<Offset>(*txn_)}});
  }

  /// The group's offset is the number of a transaction, so the input gets a record for each.
  Status delete_input() {
    note("delete consumed input");
    ONCELOG_TRY_ASSIGN(const auto input, backend_.store->find_log({"in", 0}));
    while (input->offsets().log_end < static_cast<Offset>(history_.size())) {
      RecordBatchBuilder batch;
      batch.add({.timestamp_ms = machine_.clock().wall_ms()});
      ONCELOG_TRY(input->append(std::move(batch).finish()));
    }
    ONCELOG_TRY(input->roll());
    return backend_.delete_consumed("in", {"g"});
  }

  /// The table has the number of the last committed transaction, unless that has erased it.
  Status check_table() {
    if (table_ == nullptr || !table_->get("last").ok()) {  // `reopen` may have replaced its store
      ONCELOG_TRY_ASSIGN(table_, oncelog::Table::open(*producer_, "state"));
    }
    std::string expected;
    for (std::size_t txn = 0; txn < history_.size(); ++txn) {
      if (history_.outcome(txn) == TxnOutcome::kCommitted)
        expected = txn % 3 == 2 ? "" : std::to_string(txn);
    }
    ONCELOG_TRY_ASSIGN(const auto found, table_->get("last"));
    result_.checks.count(Invariant::kTransactionSplit);
    if (found.value_or("") != expected)
      violated(Invariant::kTransactionSplit, "the table's value is not \"" + expected + '"');
    return {};
  }

  Status check_job(Offset committed) {
    ONCELOG_TRY_ASSIGN(const auto input, backend_.store->find_log({"in", 0}));
    result_.checks.count(Invariant::kAcknowledgedLost);
    if (input->offsets().log_start > std::max<Offset>(committed, 0))
      violated(Invariant::kAcknowledgedLost,
               "input was deleted past the committed offset " + std::to_string(committed));
    return {};
  }

  Status send(std::size_t log) {
    const std::string value = std::to_string(next_value_++);
    const TopicPartition name = logs_[log]->name();
    note("send " + value + " to " + to_string(name));
    history_.add(*txn_, log, value);
    if (random_.percent(90)) return producer_->send(name, {.value = value});
    return producer_->send(name, {.value = value}, [](const Result<Offset>&) {});
  }

  Status end(bool commit) {
    note(commit ? "commit" : "abort");
    const std::size_t txn = *std::exchange(txn_, std::nullopt);
    if (is_two_phase() && random_.percent(80)) return end_in_two_phases(txn, commit);
    history_.set_outcome(txn, commit ? TxnOutcome::kUnknown : TxnOutcome::kAborted);
    maybe_fail_journal(15);
    if (!commit) return producer_->abort();
    const std::uint64_t crashes = result_.crashes;
    const std::uint64_t syncs = machine_.syncs();
    ONCELOG_TRY(producer_->commit());
    if (machine_.has_journal() && result_.crashes == crashes) machine_.count_commit(syncs);
    history_.set_outcome(txn, TxnOutcome::kCommitted);
    ++result_.commits;
    return random_.percent(20) ? check() : Status();
  }

  /// The outcome is never unknown: storing the token decides it.
  Status end_in_two_phases(std::size_t txn, bool commit) {
    note("prepare");
    maybe_fail_journal(15);
    ONCELOG_TRY_ASSIGN(const PreparedToken token, producer_->prepare());
    ++result_.prepared;
    history_.set_outcome(txn, commit ? TxnOutcome::kCommitted : TxnOutcome::kAborted);
    if (commit) {
      stored_token_ = token;
      ++result_.commits;
    }
    if (random_.percent(20)) {
      note("the longest timeout passes");
      const TimestampMs now_ms = machine_.clock().wall_ms();
      machine_.clock().advance_ms(2 * std::int64_t{INT32_MAX});
      const Status swept = backend_.coordinator->abort_timed_out().status();
      machine_.clock().set_wall_ms(now_ms);  // or records and group offsets would expire
      ONCELOG_TRY(swept);
    }
    if (random_.percent(25)) return replace_producer();
    note("complete");
    ONCELOG_TRY(producer_->complete(stored_token_));
    return random_.percent(20) ? check() : Status();
  }

  /// REQUIRES: the producer has no open transaction.
  Status check() {
    TxnValues shown;
    for (const std::shared_ptr<Log>& log : logs_) {
      ONCELOG_TRY_ASSIGN(std::vector<std::string> values, committed_values(*log));
      shown.push_back(std::move(values));
    }
    ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> offsets,
                       backend_.offsets->stable_offsets("g"));
    if (machine_.is_process_dead()) return {};
    for (const std::shared_ptr<Log>& log : logs_) {
      if (log->offsets().last_stable < log->offsets().high_watermark)
        violated(Invariant::kLsoWrong, "a transaction hangs in " + to_string(log->name()));
    }
    result_.checks.count(Invariant::kLsoWrong, logs_.size());
    history_.count_checks(shown, result_.checks);
    for (const Violation& violation : history_.check(shown))
      violated(violation);
    history_.settle(shown);
    Offset expected = kNoOffset;
    for (const std::size_t txn : with_offsets_) {
      if (history_.outcome(txn) == TxnOutcome::kCommitted) expected = static_cast<Offset>(txn);
    }
    const Offset found = offsets.empty() ? kNoOffset : offsets.front().offset;
    result_.checks.count(Invariant::kTransactionSplit);
    if (found != expected)
      violated(Invariant::kTransactionSplit, "the group's offset is " + std::to_string(found) +
                                                 ", not " + std::to_string(expected));
    return is_job() ? check_job(expected) : Status();
  }

  const TxnRunOptions& options_;
  sim::Random random_;
  CommitStrategy commit_;
  bool has_written_log_;  // t-0 is kWritten, so its transactions cannot commit in one frame
  bool injects_faults_;
  TxnMachine machine_;
  Backend backend_;
  std::array<std::shared_ptr<Log>, kTxnLogs> logs_;
  std::unique_ptr<Producer> producer_;
  std::unique_ptr<oncelog::Table> table_;
  PreparedToken stored_token_;  // the application's database
  TxnHistory history_;
  std::optional<std::size_t> txn_;
  std::vector<std::size_t> with_offsets_;  // transactions that sent their number as an offset
  std::uint64_t next_value_ = 0;
  TxnRunResult result_;
};

}  // namespace

TxnRunResult run_producer_seed(const TxnRunOptions& options) {
  return ProducerRun(options).run();
}

}  // namespace oncelog::torture
