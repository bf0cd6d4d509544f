// Producers, zombies and delayed requests. After every crash the logs must match the responses.
//
// A run has one current producer per transactional id, which retries requests whose responses were
// lost. Replaced producers and copies of old requests return later, and must change nothing.
#include "tools/torture/txn/txn_run.h"

#include <optional>
#include <utility>

#include "storage/sim/random.h"
#include "tools/torture/txn/commit_settings.h"
#include "tools/torture/txn/offsets_run.h"
#include "tools/torture/txn/producer_run.h"
#include "tools/torture/txn/sim_txn_host.h"

namespace oncelog::torture {
namespace {

using CallKind = TxnCall::Kind;

constexpr std::size_t kIds = 5;
constexpr std::int32_t kTimeoutMs = 10'000;
constexpr std::size_t kKeptMax = 10;  // late requests, and zombies

struct TxnClient {
  TransactionalProducer who;
  bool known = false;  ///< it has an identity and is not known to be fenced
  std::optional<std::size_t> txn;
  std::vector<Sequence> next = std::vector<Sequence>(kTxnLogs);
  std::optional<TxnCall> pending;  ///< an append whose response was lost
  std::optional<bool> ending;      ///< a commit or abort whose response was lost
};

TxnCall call_of(CallKind kind, const TransactionalProducer& who, std::size_t log = 0) {
  TxnCall call;
  call.kind = kind;
  call.who = who;
  call.log = log;
  return call;
}

class TxnRun {
 public:
  TxnRun(const TxnRunOptions& options, TxnHost& host, TxnHistory& history)
      : options_(options), random_(options.seed), host_(host), history_(history) {
    for (std::size_t i = 0; i < kIds; ++i) {
      TxnClient producer;
      producer.who.transactional_id = "id" + std::to_string(i);
      // Version 1 keeps its epoch, so a late request of it can reach the next transaction: that is
      // why there is version 2. It is fenced all the same.
      producer.who.transaction_version = i == 0 ? 1 : 2;
      producers_.push_back(std::move(producer));
    }
  }

  TxnRunResult run() {
    const std::size_t before = history_.size();
    open();
    for (int i = 0; i < options_.steps && result_.violations.empty(); ++i) {
      if (random_.percent(options_.crash_percent)) host_.crash_soon();
      step();
      restart_if_crashed();
    }
    if (result_.violations.empty()) finish();
    result_.transactions = history_.size() - before;
    return std::move(result_);
  }

 private:
  void note(const std::string& line) {
    if (options_.trace) options_.trace(line);
  }
  void violated(Violation violation) {
    result_.fail(options_, "coordinator", std::move(violation));
  }
  void violated(Invariant invariant, std::string what) {
    violated({invariant, 0, std::move(what)});
  }
  /// An error is a violation unless the host has crashed.
  bool expect_success(const Status& status, const std::string& what,
                      Invariant invariant = Invariant::kUnexpectedError) {
    if (!host_.has_crashed()) result_.checks.count(invariant);
    if (status.ok()) return true;
    note(what + ": " + to_string(status.error()));
    if (!host_.has_crashed())
      violated(invariant, what + " was refused: " + to_string(status.error()));
    return false;
  }
  /// Returns nothing after an error or a crash.
  std::optional<TxnResponse> request(const TxnCall& call, const std::string& what) {
    Result<TxnResponse> response = host_.request(call);
    if (!expect_success(response.status(), what)) return std::nullopt;
    return std::move(response).value();
  }

  bool open_host() { return expect_success(host_.open(), "opening", Invariant::kDoesNotOpen); }

  void open() {
    if (!open_host()) return restart_if_crashed();
    check();
    notice_time_outs();
    restart_if_crashed();
  }

  void restart_if_crashed() {
    while (host_.has_crashed() && result_.violations.empty()) {
      host_.end_process();
      ++result_.crashes;
      note("crash");
      if (!open_host()) continue;
      check();
      notice_time_outs();
    }
  }

  /// Waits for all markers first.
  void check() {
    if (!request({.kind = CallKind::kComplete}, "completing")) return;
    const std::optional<TxnValues> shown = read();
    if (!shown) return;
    history_.count_checks(*shown, result_.checks);
    for (const Violation& violation : history_.check(*shown))
      violated(violation);
    static_cast<void>(history_.see(*shown));  // finds no further violations
  }

  /// Whatever readers see is as binding as an acknowledgement.
  void check_concurrent_read() {
    note("concurrent read");
    const std::optional<TxnValues> shown = read();
    if (!shown) return;
    for (const Violation& violation : history_.see(*shown))
      violated(violation);
  }

  std::optional<TxnValues> read() {
    std::optional<TxnResponse> response = request({.kind = CallKind::kRead}, "reading");
    if (!response || host_.has_crashed()) return std::nullopt;
    return std::move(response->values);
  }

  void step() {
    TxnClient& producer = producers_[random_.below(kIds)];
    const std::uint64_t dice = random_.below(100);
    if (dice < 4) {
      pass_time();
    } else if (dice < 16) {
      send_stale_request();
    } else if (dice < 18) {
      check();
    } else if (dice < 22) {
      check_concurrent_read();
    } else if (dice < 23) {
      restart();
    } else if (dice < 29 || !producer.known) {
      init_producer(producer);
    } else {
      continue_transaction(producer, dice);
    }
  }

  void continue_transaction(TxnClient& producer, std::uint64_t dice) {
    const bool writes_again =
        producer.pending && (producer.who.transaction_version == 1 || dice < 80);
    const bool ends = producer.ending || (producer.txn && dice < 49);
    if (ends && !writes_again) {
      end(producer, producer.ending.value_or(random_.percent(65)));
    } else {
      write(producer);
    }
  }

  void restart() {
    note("closed, and opened again");
    if (!request({.kind = CallKind::kClose}, "closing")) return;
    if (!open_host()) return;
    check();
    notice_time_outs();
  }

  void init_producer(TxnClient& producer) {
    note("init " + producer.who.transactional_id);
    TxnCall call = call_of(CallKind::kInit, producer.who);
    call.timeout_ms = kTimeoutMs;
    const std::optional<TxnResponse> response = request(call, "init");
    if (!response) {
      producer.known = false;  // perhaps it happened
      return;
    }
    if (producer.known) keep(zombies_, producer.who);
    forget_txn(producer, producer.ending == true ? TxnOutcome::kUnknown : TxnOutcome::kAborted);
    producer.who.identity = response->identity;
    producer.known = true;
  }

  /// Resets the producer. `outcome` is that of its current transaction.
  void forget_txn(TxnClient& producer, TxnOutcome outcome) {
    if (producer.txn) history_.set_outcome(*producer.txn, outcome);
    producer.txn.reset();
    producer.pending.reset();
    producer.ending.reset();
    producer.next.assign(kTxnLogs, 0);
  }

  void write(TxnClient& producer) {
    if (!producer.pending) {
      const std::size_t log = random_.below(kTxnLogs);
      producer.pending = call_of(CallKind::kAppend, producer.who, log);
      producer.pending->sequence = producer.next[log];
      producer.pending->value = std::to_string(options_.seed) + ':' + std::to_string(next_value_++);
    }
    TxnCall& append = *producer.pending;
    note(append.who.transactional_id + " writes " + append.value + " to t-" +
         std::to_string(append.log));
    if (!producer.txn) producer.txn = history_.begin();
    TxnCall call = append;
    call.kind = CallKind::kAddPartition;
    if (append.who.transaction_version == 1 && !request(call, "add")) return;
    call.kind = CallKind::kBeginWrite;
    const std::optional<TxnResponse> begun = request(call, "begin_write");
    if (!begun) return;
    append.guard = begun->guard;
    if (append.who.transaction_version == 2 && random_.percent(10)) keep(late_writes_, append);
    if (!request(append, "append")) return;
    if (random_.percent(10)) {
      const std::optional<TxnResponse> again = request(append, "append again");
      if (!again) return;
      result_.checks.count(Invariant::kSequenceTwice);
      if (!again->duplicate)
        violated(Invariant::kSequenceTwice, "a batch that was sent again was appended again");
    }
    history_.add(*producer.txn, append.log, append.value);
    ++producer.next[append.log];
    producer.pending.reset();
  }

  void end(TxnClient& producer, bool commit) {
    // A producer must not commit while the outcome of an append is unknown.
    if (producer.pending && !producer.ending) commit = false;
    note(producer.who.transactional_id + (commit ? " commits" : " aborts"));
    producer.ending = commit;
    if (commit && producer.txn) history_.set_outcome(*producer.txn, TxnOutcome::kUnknown);
    TxnCall call = call_of(CallKind::kEnd, producer.who);
    call.how.commit = commit;
    call.how.until_complete = random_.percent(50);
    const std::optional<TxnResponse> ended = request(call, "end");
    if (!ended) return;
    if (random_.percent(20)) {
      const std::optional<TxnResponse> again = request(call, "end again");
      if (again && !(again->identity == ended->identity)) {
        violated(Invariant::kUnexpectedError,
                 "a retried end of a transaction got a different response");
      }
    }
    if (producer.who.transaction_version == 2 && random_.percent(20))
      keep(late_ends_, producer.who);
    if (commit) ++result_.commits;
    const std::vector<Sequence> next = producer.next;
    forget_txn(producer, commit ? TxnOutcome::kCommitted : TxnOutcome::kAborted);
    producer.who.identity = ended->identity;
    if (producer.who.transaction_version == 1) producer.next = next;
  }

  /// Expired transactions are aborted, and their producers fenced.
  void pass_time() {
    note("time passes");
    TxnCall call;
    call.kind = CallKind::kPassTime;
    call.pass_ms = static_cast<std::int64_t>(random_.below(6000));
    if (request(call, "time-outs")) notice_time_outs();
  }

  /// A producer's own end raises its epoch by one, or not at all; a fence by one more.
  void notice_time_outs() {
    for (TxnClient& producer : producers_) {
      if (!producer.known || !producer.txn) continue;
      const std::optional<TxnResponse> now =
          request(call_of(CallKind::kDescribe, producer.who), "describe");
      if (!now) return;
      const int own = producer.who.transaction_version == 2 ? 1 : 0;
      if (now->identity.epoch <= producer.who.identity.epoch + own) continue;
      note(producer.who.transactional_id + " timed out");
      keep(zombies_, producer.who);
      forget_txn(producer, TxnOutcome::kAborted);
      producer.known = false;
    }
  }

  /// Sends a request of a zombie, or a delayed one. It must have no effect.
  void send_stale_request() {
    const std::uint64_t which = random_.below(3);
    if (which == 0 && !zombies_.empty()) {
      act_as_zombie(zombies_[random_.below(zombies_.size())]);
    } else if (which == 1 && !late_writes_.empty()) {
      const TxnCall& write = late_writes_[random_.below(late_writes_.size())];
      note("late: " + write.value);
      // If its transaction is still open, this is the batch itself or a duplicate. Otherwise
      // storing it would put the value into another transaction.
      static_cast<void>(host_.request(write));
      ++result_.refused;
    } else if (which == 2 && !late_ends_.empty()) {
      // It gets its original response or an error. Later checks show that it had no effect.
      TxnCall end = call_of(CallKind::kEnd, late_ends_[random_.below(late_ends_.size())]);
      end.how.commit = random_.percent(50);
      note("late end of " + end.who.transactional_id);
      static_cast<void>(host_.request(end));
      ++result_.refused;
    }
  }

  void act_as_zombie(const TransactionalProducer& zombie) {
    note("a zombie of " + zombie.transactional_id);
    TxnCall call = call_of(CallKind::kAppend, zombie, random_.below(kTxnLogs));
    call.value = "zombie";
    // A log that has seen no later epoch may acknowledge the batch as a duplicate.
    const Result<TxnResponse> appended = host_.request(call);
    if (!appended.ok() || !appended->duplicate) refuse(appended.status(), "append");
    call.kind = CallKind::kBeginWrite;
    refuse(host_.request(call).status(), "write");
    call.kind = CallKind::kAddPartition;
    refuse(host_.request(call).status(), "new partition");
    call.kind = CallKind::kEnd;
    call.how.commit = random_.percent(50);
    refuse(host_.request(call).status(), "end");
  }

  void refuse(const Status& status, const std::string& what) {
    ++result_.refused;
    if (host_.has_crashed()) return;
    result_.checks.count(Invariant::kFencedWrote);
    if (status.ok())
      violated(Invariant::kFencedWrote, "a fenced producer's " + what + " was accepted");
  }

  /// Replaces all producers. No transaction may be open after that.
  void finish() {
    for (TxnClient& producer : producers_) {
      do {
        restart_if_crashed();
        init_producer(producer);
      } while (host_.has_crashed() && result_.violations.empty());
    }
    while (result_.violations.empty()) {
      check();
      const std::optional<TxnResponse> response =
          request({.kind = CallKind::kIsSettled}, "checking for open transactions");
      const std::optional<TxnValues> shown = read();
      if (response && shown) {
        history_.settle(*shown);
        result_.checks.count(Invariant::kLsoWrong);
        if (!response->settled) violated(Invariant::kLsoWrong, "a transaction stayed open");
        return;
      }
      restart_if_crashed();
    }
  }

  template <class T>
  void keep(std::vector<T>& kept, const T& one) {
    if (kept.size() == kKeptMax) kept.erase(kept.begin());
    kept.push_back(one);
  }

  const TxnRunOptions& options_;
  sim::Random random_;
  TxnHost& host_;
  TxnHistory& history_;
  std::uint64_t next_value_ = 0;
  std::vector<TxnClient> producers_;
  std::vector<TransactionalProducer> zombies_;
  std::vector<TxnCall> late_writes_;
  std::vector<TransactionalProducer> late_ends_;
  TxnRunResult result_;
};

}  // namespace

void TxnRunResult::add(const TxnRunResult& other) {
  transactions += other.transactions;
  prepared += other.prepared;
  commits += other.commits;
  crashes += other.crashes;
  refused += other.refused;
  checks.add(other.checks);
  journal_seeds += other.journal_seeds;
  by_coordinator.add(other.by_coordinator);
  by_producer.add(other.by_producer);
  violations.insert(violations.end(), other.violations.begin(), other.violations.end());
}

void TxnRunResult::fail(const TxnRunOptions& options, std::string_view part, Violation violation) {
  if (options.trace) options.trace(std::string(part) + ": VIOLATION: " + violation.what);
  violations.push_back({options.seed, crashes, std::string(part), std::move(violation)});
}

TxnRunResult run_txns(const TxnRunOptions& options, TxnHost& host, TxnHistory& history) {
  return TxnRun(options, host, history).run();
}

TxnRunResult run_txn_seed(const TxnRunOptions& options) {
  const CommitStrategy commit = commit_strategy_of(options.seed);
  SimTxnHost host(options.seed * 7919 + 1, commit);
  TxnHistory history(options.on_event);
  TxnRunResult result = run_txns(options, host, history);
  result.journal_seeds = commit == CommitStrategy::kSharedJournal ? 1 : 0;
  result.by_coordinator = host.machine().journal_use();
  const TxnRunResult offsets = run_offsets_seed(options);
  result.add(offsets);
  const TxnRunResult producer = run_producer_seed(options);
  result.add(producer);
  result.trace_hash = host.machine().trace_hash() ^ offsets.trace_hash ^ producer.trace_hash;
  return result;
}

void write_txn_history(std::uint64_t seed, std::ostream& out) {
  HistoryWriter history(out, "txn", seed);
  TxnRunOptions options;
  options.seed = seed;
  options.trace = [&history](const std::string& line) { history.note(line); };
  options.on_event = [&history](const TxnEvent& event) { write_txn_event(history, event); };
  const TxnRunResult result = run_txn_seed(options);
  for (const Failure& failure : result.violations)
    history.violation(failure.violation, failure.how);
}

}  // namespace oncelog::torture
