// Producers, zombies and late requests; after every crash the logs must tell what was answered.
//
// A run keeps for each transactional id its current producer. What an answer did not reach is asked
// again, as a client does. Producers that were replaced, and copies of requests, come back later:
// then they may change nothing.
#include "tools/torture/txn/txn_run.h"

#include <optional>
#include <utility>

#include "storage/sim/random.h"
#include "tools/torture/txn/commit_settings.h"
#include "tools/torture/txn/offsets_run.h"
#include "tools/torture/txn/producer_run.h"
#include "tools/torture/txn/sim_txn_world.h"

namespace oncelog::torture {
namespace {

using CallKind = TxnCall::Kind;

constexpr std::size_t kIds = 5;
constexpr std::int32_t kTimeoutMs = 10'000;
constexpr std::size_t kKeptMax = 10;  // late requests, and zombies

struct TxnClient {
  TransactionalProducer who;
  bool known = false;  ///< it has an identity that nobody has taken over, as far as was told
  std::optional<std::size_t> txn;
  std::vector<Sequence> next = std::vector<Sequence>(kTxnLogs);
  std::optional<TxnCall> unanswered;  ///< an append whose answer was lost
  std::optional<bool> ending;         ///< commit or abort, whose answer was lost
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
  TxnRun(const TxnRunOptions& options, TxnWorld& world, TxnHistory& history)
      : options_(options), random_(options.seed), world_(world), history_(history) {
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
      if (random_.percent(options_.crash_percent)) world_.crash_soon();
      step();
      live_again();
    }
    if (result_.violations.empty()) finish();
    result_.transactions = history_.size() - before;
    return std::move(result_);
  }

 private:
  void note(const std::string& line) {
    if (options_.trace) options_.trace(line);
  }
  void violated(const std::string& what) {
    note("VIOLATION: " + what);
    result_.violations.push_back(what);
  }
  /// An error is right only when the machine has died.
  bool must_work(const Status& status, const std::string& what) {
    if (!world_.dead()) result_.checks.count(Invariant::kUnexpectedError);
    if (status.ok()) return true;
    note(what + ": " + to_string(status.error()));
    if (!world_.dead()) violated(what + " was refused: " + to_string(status.error()));
    return false;
  }
  /// Nothing, too, when the machine died over it.
  std::optional<TxnAnswer> ask(const TxnCall& call, const std::string& what) {
    Result<TxnAnswer> answer = world_.ask(call);
    if (!must_work(answer.status(), what)) return std::nullopt;
    return std::move(answer).value();
  }

  bool open_world() {
    const bool opened = must_work(world_.open(), "opening");
    if (!world_.dead()) result_.checks.count(Invariant::kDoesNotOpen);
    return opened;
  }

  void open() {
    if (!open_world()) return live_again();
    check();
    notice_time_outs();
    live_again();
  }

  void live_again() {
    while (world_.dead() && result_.violations.empty()) {
      world_.bury();
      ++result_.crashes;
      note("crash");
      if (!open_world()) continue;
      check();
      notice_time_outs();
    }
  }

  /// With every marker in its place.
  void check() {
    if (!ask({.kind = CallKind::kComplete}, "completing")) return;
    const std::optional<TxnValues> shown = read();
    if (!shown) return;
    history_.count_checks(*shown, result_.checks);
    for (const std::string& broken : history_.check(*shown))
      violated(broken);
    static_cast<void>(history_.see(*shown));  // says nothing new
  }

  /// What readers see meanwhile binds as an answer does.
  void look() {
    note("readers look");
    const std::optional<TxnValues> shown = read();
    if (!shown) return;
    for (const std::string& broken : history_.see(*shown))
      violated(broken);
  }

  std::optional<TxnValues> read() {
    std::optional<TxnAnswer> answer = ask({.kind = CallKind::kRead}, "reading");
    if (!answer || world_.dead()) return std::nullopt;
    return std::move(answer->values);
  }

  void step() {
    TxnClient& producer = producers_[random_.below(kIds)];
    const std::uint64_t dice = random_.below(100);
    if (dice < 4) {
      pass_time();
    } else if (dice < 16) {
      disturb();
    } else if (dice < 18) {
      check();
    } else if (dice < 22) {
      look();
    } else if (dice < 23) {
      restart();
    } else if (dice < 29 || !producer.known) {
      take_over(producer);
    } else {
      go_on(producer, dice);
    }
  }

  void go_on(TxnClient& producer, std::uint64_t dice) {
    const bool writes_again =
        producer.unanswered && (producer.who.transaction_version == 1 || dice < 80);
    const bool ends = producer.ending || (producer.txn && dice < 49);
    if (ends && !writes_again) {
      end(producer, producer.ending.value_or(random_.percent(65)));
    } else {
      write(producer);
    }
  }

  void restart() {
    note("closed, and opened again");
    if (!ask({.kind = CallKind::kClose}, "closing")) return;
    if (!open_world()) return;
    check();
    notice_time_outs();
  }

  void take_over(TxnClient& producer) {
    note("init " + producer.who.transactional_id);
    TxnCall call = call_of(CallKind::kInit, producer.who);
    call.timeout_ms = kTimeoutMs;
    const std::optional<TxnAnswer> answer = ask(call, "init");
    if (!answer) {
      producer.known = false;  // perhaps it happened
      return;
    }
    if (producer.known) keep(zombies_, producer.who);
    forget_txn(producer, producer.ending == true ? TxnOutcome::kUnknown : TxnOutcome::kAborted);
    producer.who.identity = answer->identity;
    producer.known = true;
  }

  /// The producer begins anew; `outcome` is that of what it was doing.
  void forget_txn(TxnClient& producer, TxnOutcome outcome) {
    if (producer.txn) history_.set_outcome(*producer.txn, outcome);
    producer.txn.reset();
    producer.unanswered.reset();
    producer.ending.reset();
    producer.next.assign(kTxnLogs, 0);
  }

  void write(TxnClient& producer) {
    if (!producer.unanswered) {
      const std::size_t log = random_.below(kTxnLogs);
      producer.unanswered = call_of(CallKind::kAppend, producer.who, log);
      producer.unanswered->sequence = producer.next[log];
      producer.unanswered->value =
          std::to_string(options_.seed) + ':' + std::to_string(next_value_++);
    }
    TxnCall& append = *producer.unanswered;
    note(append.who.transactional_id + " writes " + append.value + " to t-" +
         std::to_string(append.log));
    if (!producer.txn) producer.txn = history_.begin();
    TxnCall call = append;
    call.kind = CallKind::kAddPartition;
    if (append.who.transaction_version == 1 && !ask(call, "add")) return;
    call.kind = CallKind::kBeginWrite;
    const std::optional<TxnAnswer> begun = ask(call, "begin_write");
    if (!begun) return;
    append.guard = begun->guard;
    if (append.who.transaction_version == 2 && random_.percent(10)) keep(late_writes_, append);
    if (!ask(append, "append")) return;
    if (random_.percent(10)) {
      const std::optional<TxnAnswer> again = ask(append, "append again");
      if (!again) return;
      result_.checks.count(Invariant::kSequenceTwice);
      if (!again->duplicate) violated("a batch that was sent again was appended again");
    }
    history_.add(*producer.txn, append.log, append.value);
    ++producer.next[append.log];
    producer.unanswered.reset();
  }

  void end(TxnClient& producer, bool commit) {
    // Nothing may be committed of which the producer does not know whether it was appended.
    if (producer.unanswered && !producer.ending) commit = false;
    note(producer.who.transactional_id + (commit ? " commits" : " aborts"));
    producer.ending = commit;
    if (commit && producer.txn) history_.set_outcome(*producer.txn, TxnOutcome::kUnknown);
    TxnCall call = call_of(CallKind::kEnd, producer.who);
    call.how.commit = commit;
    call.how.until_complete = random_.percent(50);
    const std::optional<TxnAnswer> ended = ask(call, "end");
    if (!ended) return;
    if (random_.percent(20)) {
      const std::optional<TxnAnswer> again = ask(call, "end again");
      if (again && !(again->identity == ended->identity)) {
        violated("an end that was asked for again was answered otherwise");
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

  /// Transactions whose time is over are aborted, and their producers fenced.
  void pass_time() {
    note("time passes");
    TxnCall call;
    call.kind = CallKind::kPassTime;
    call.pass_ms = static_cast<std::int64_t>(random_.below(6000));
    if (ask(call, "time-outs")) notice_time_outs();
  }

  /// A producer's own end raises its epoch by one, or not at all; a fence by one more.
  void notice_time_outs() {
    for (TxnClient& producer : producers_) {
      if (!producer.known || !producer.txn) continue;
      const std::optional<TxnAnswer> now =
          ask(call_of(CallKind::kDescribe, producer.who), "describe");
      if (!now) return;
      const int own = producer.who.transaction_version == 2 ? 1 : 0;
      if (now->identity.epoch <= producer.who.identity.epoch + own) continue;
      note(producer.who.transactional_id + " timed out");
      keep(zombies_, producer.who);
      forget_txn(producer, TxnOutcome::kAborted);
      producer.known = false;
    }
  }

  /// Something old comes back. None of it may do anything.
  void disturb() {
    const std::uint64_t which = random_.below(3);
    if (which == 0 && !zombies_.empty()) {
      disturb_as(zombies_[random_.below(zombies_.size())]);
    } else if (which == 1 && !late_writes_.empty()) {
      const TxnCall& write = late_writes_[random_.below(late_writes_.size())];
      note("late: " + write.value);
      // Where its transaction still is open it is the batch itself, or a copy. Else the value shows
      // up in a transaction that has not got it.
      static_cast<void>(world_.ask(write));
      ++result_.refused;
    } else if (which == 2 && !late_ends_.empty()) {
      // Either the answer of then, or a refusal. That it did nothing is seen by what follows.
      TxnCall end = call_of(CallKind::kEnd, late_ends_[random_.below(late_ends_.size())]);
      end.how.commit = random_.percent(50);
      note("late end of " + end.who.transactional_id);
      static_cast<void>(world_.ask(end));
      ++result_.refused;
    }
  }

  void disturb_as(const TransactionalProducer& zombie) {
    note("a zombie of " + zombie.transactional_id);
    TxnCall call = call_of(CallKind::kAppend, zombie, random_.below(kTxnLogs));
    call.value = "zombie";
    // A log that has heard of no later epoch may know the batch: then it is told where that one is.
    const Result<TxnAnswer> appended = world_.ask(call);
    if (!appended.ok() || !appended->duplicate) refuse(appended.status(), "append");
    call.kind = CallKind::kBeginWrite;
    refuse(world_.ask(call).status(), "write");
    call.kind = CallKind::kAddPartition;
    refuse(world_.ask(call).status(), "new partition");
    call.kind = CallKind::kEnd;
    call.how.commit = random_.percent(50);
    refuse(world_.ask(call).status(), "end");
  }

  void refuse(const Status& status, const std::string& what) {
    ++result_.refused;
    if (world_.dead()) return;
    result_.checks.count(Invariant::kFencedWrote);
    if (status.ok()) violated("a fenced producer's " + what + " was accepted");
  }

  /// Everybody begins anew: then nothing may be undecided.
  void finish() {
    for (TxnClient& producer : producers_) {
      do {
        live_again();
        take_over(producer);
      } while (world_.dead() && result_.violations.empty());
    }
    while (result_.violations.empty()) {
      check();
      const std::optional<TxnAnswer> answer = ask({.kind = CallKind::kIsSettled}, "looking");
      const std::optional<TxnValues> shown = read();
      if (answer && shown) {
        history_.settle(*shown);
        result_.checks.count(Invariant::kLsoWrong);
        if (!answer->settled) violated("a transaction stayed open");
        return;
      }
      live_again();
    }
  }

  template <class T>
  void keep(std::vector<T>& kept, const T& one) {
    if (kept.size() == kKeptMax) kept.erase(kept.begin());
    kept.push_back(one);
  }

  const TxnRunOptions& options_;
  sim::Random random_;
  TxnWorld& world_;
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

TxnRunResult run_txns(const TxnRunOptions& options, TxnWorld& world, TxnHistory& history) {
  return TxnRun(options, world, history).run();
}

TxnRunResult run_txn_seed(const TxnRunOptions& options) {
  const CommitStrategy commit = commit_strategy_of(options.seed);
  SimTxnWorld world(options.seed * 7919 + 1, commit);
  TxnHistory history(options.on_event);
  TxnRunResult result = run_txns(options, world, history);
  result.journal_seeds = commit == CommitStrategy::kSharedJournal ? 1 : 0;
  result.by_coordinator = world.journal_use();
  const TxnRunResult offsets = run_offsets_seed(options);
  result.add(offsets);
  const TxnRunResult producer = run_producer_seed(options);
  result.add(producer);
  result.trace_hash = world.trace_hash() ^ offsets.trace_hash ^ producer.trace_hash;
  return result;
}

void write_txn_history(std::uint64_t seed, std::ostream& out) {
  HistoryWriter history(out, "txn", seed);
  TxnRunOptions options;
  options.seed = seed;
  options.trace = [&history](const std::string& line) { history.note(line); };
  options.on_event = [&history](const TxnEvent& event) { write_txn_event(history, event); };
  const TxnRunResult result = run_txn_seed(options);
  for (const std::string& what : result.violations)
    history.add("violation", Json::object({{"what", what}}));
}

}  // namespace oncelog::torture
