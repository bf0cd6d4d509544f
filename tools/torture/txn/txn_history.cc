// Transactions and their outcomes.
#include "tools/torture/txn/txn_history.h"

#include <array>
#include <sstream>
#include <utility>

namespace oncelog::torture {
namespace {

constexpr std::array<std::string_view, 4> kOutcomes{"open", "unknown", "committed", "aborted"};

std::string_view outcome_name(TxnOutcome outcome) {
  return kOutcomes.at(static_cast<std::size_t>(outcome));
}

}  // namespace

std::string to_string(const TxnEvent& event) {
  const std::string txn = "txn " + std::to_string(event.txn) + ' ';
  if (event.kind == TxnEvent::Kind::kBegun) return txn + "begun";
  if (event.kind == TxnEvent::Kind::kOutcome) return txn + std::string(outcome_name(event.outcome));
  return txn + "added " + std::to_string(event.log) + ' ' + event.value;
}

std::optional<TxnEvent> txn_event_of(std::string_view text) {
  std::istringstream in{std::string(text)};
  std::string word;
  std::string what;
  TxnEvent event;
  if (!(in >> word >> event.txn >> what) || word != "txn") return std::nullopt;
  if (what == "begun") return event;
  if (what == "added") {
    event.kind = TxnEvent::Kind::kAdded;
    if (in >> event.log >> event.value) return event;
    return std::nullopt;
  }
  event.kind = TxnEvent::Kind::kOutcome;
  for (std::size_t i = 0; i < kOutcomes.size(); ++i) {
    event.outcome = static_cast<TxnOutcome>(i);
    if (what == kOutcomes.at(i)) return event;
  }
  return std::nullopt;
}

void write_txn_event(HistoryWriter& history, const TxnEvent& event) {
  Json fields = Json::object({{"transaction", event.txn}});
  if (event.kind == TxnEvent::Kind::kAdded) {
    fields.set("event", "added");
    fields.set("log", event.log);
    fields.set("value", event.value);
  } else {
    fields.set("event",
               event.kind == TxnEvent::Kind::kBegun ? "begun" : outcome_name(event.outcome));
  }
  history.add("transaction", fields);
}

std::size_t TxnHistory::begin() {
  TxnEvent event;
  event.txn = txns_.size();
  notify(event);
  return event.txn;
}

void TxnHistory::add(std::size_t txn, std::size_t log, const std::string& value) {
  notify({TxnEvent::Kind::kAdded, txn, log, value, TxnOutcome::kOpen});
}

void TxnHistory::set_outcome(std::size_t txn, TxnOutcome outcome) {
  if (txns_[txn].outcome == TxnOutcome::kCommitted) return;
  notify({TxnEvent::Kind::kOutcome, txn, 0, {}, outcome});
}

void TxnHistory::notify(const TxnEvent& event) {
  if (listener_) listener_(event);
  record(event);
}

void TxnHistory::record(const TxnEvent& event) {
  switch (event.kind) {
    case TxnEvent::Kind::kBegun:
      txns_.emplace_back();
      break;
    case TxnEvent::Kind::kAdded:
      places_[event.value] = {event.txn, event.log, places_.size()};
      ++txns_.at(event.txn).values;
      break;
    case TxnEvent::Kind::kOutcome:
      txns_.at(event.txn).outcome = event.outcome;
      break;
  }
}

std::size_t TxnHistory::values() const {
  std::size_t count = 0;
  for (const Txn& txn : txns_)
    count += txn.outcome == TxnOutcome::kCommitted ? txn.values : 0;
  return count;
}

void TxnHistory::count_checks(const TxnValues& shown, CheckCounts& checks) const {
  for (const std::vector<std::string>& values : shown) {
    if (values.empty()) continue;
    checks.count(Invariant::kValueChanged);
    checks.count(Invariant::kSequenceTwice);
  }
  for (const Txn& txn : txns_) {
    if (txn.values == 0) continue;
    const bool may_be_visible =
        txn.outcome == TxnOutcome::kCommitted || txn.outcome == TxnOutcome::kUnknown;
    checks.count(may_be_visible ? Invariant::kTransactionSplit : Invariant::kAbortedVisible);
    if (txn.outcome == TxnOutcome::kCommitted) checks.count(Invariant::kAcknowledgedLost);
  }
}

std::vector<Violation> TxnHistory::see(const TxnValues& shown) {
  Comparison now = compare(shown, false);
  for (std::size_t txn = 0; txn < txns_.size(); ++txn) {
    if (now.seen[txn] > 0 && txns_[txn].outcome == TxnOutcome::kUnknown)
      set_outcome(txn, TxnOutcome::kCommitted);
  }
  return std::move(now.wrong);
}

void TxnHistory::settle(const TxnValues& shown) {
  const Comparison now = compare(shown, true);
  for (std::size_t txn = 0; txn < txns_.size(); ++txn) {
    if (txns_[txn].outcome != TxnOutcome::kUnknown) continue;
    set_outcome(txn, now.seen[txn] > 0 ? TxnOutcome::kCommitted : TxnOutcome::kAborted);
  }
}

TxnHistory::Comparison TxnHistory::compare(const TxnValues& shown, bool complete) const {
  Comparison out;
  out.seen.resize(txns_.size());
  for (std::size_t log = 0; log < shown.size(); ++log) {
    std::map<std::size_t, std::size_t> last;  // of each transaction
    for (const std::string& value : shown[log]) {
      const auto wrong = [&](Invariant invariant, const char* how) {
        out.wrong.push_back({invariant, static_cast<LogNumber>(log),
                             "log " + std::to_string(log) + " shows " + value + how});
      };
      const auto place = places_.find(value);
      if (place == places_.end() || place->second.log != log) {
        wrong(Invariant::kValueChanged, ", which was never acknowledged there");
        continue;
      }
      const std::size_t txn = place->second.txn;
      const auto before = last.find(txn);
      if (before != last.end() && before->second >= place->second.number)
        wrong(Invariant::kSequenceTwice, " twice or out of order");
      last[txn] = place->second.number;
      ++out.seen[txn];
    }
  }
  for (std::size_t txn = 0; txn < txns_.size(); ++txn) {
    const std::size_t values = txns_[txn].values;
    const std::size_t seen = out.seen[txn];
    const auto wrong = [&](Invariant invariant, const char* how) {
      out.wrong.push_back({invariant, 0,
                           "transaction " + std::to_string(txn) + ' ' + how + ": " +
                               std::to_string(seen) + " of " + std::to_string(values) + " values"});
    };
    switch (txns_[txn].outcome) {
      case TxnOutcome::kOpen:
        if (seen > 0) wrong(Invariant::kAbortedVisible, "is open and visible");
        break;
      case TxnOutcome::kAborted:
        if (seen > 0) wrong(Invariant::kAbortedVisible, "was aborted and is visible");
        break;
      case TxnOutcome::kCommitted:
        if (complete && seen != values) {
          wrong(seen == 0 ? Invariant::kAcknowledgedLost : Invariant::kTransactionSplit,
                "was committed and is not visible as a whole");
        }
        break;
      case TxnOutcome::kUnknown:
        if (complete && seen != 0 && seen != values)
          wrong(Invariant::kTransactionSplit, "is visible in part");
        break;
    }
  }
  return out;
}

}  // namespace oncelog::torture
