// The model of transactions: their outcomes according to the responses, compared with the logs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/torture/check/history_writer.h"
#include "tools/torture/check/violation.h"
#include "tools/torture/txn/txn_call.h"

namespace oncelog::torture {

enum class TxnOutcome : std::uint8_t {
  kOpen,       ///< its end was not requested
  kUnknown,    ///< its commit was requested, and the response was lost
  kCommitted,  ///< acknowledged, or seen by readers
  kAborted,    ///< acknowledged, or its producer was fenced before a commit
};

/// An outcome is reported before any request that could change it, so every prefix of the events is
/// a correct model.
struct TxnEvent {
  enum class Kind : std::uint8_t {
    kBegun,
    kAdded,  ///< the value's append was acknowledged
    kOutcome,
  };
  Kind kind = Kind::kBegun;
  std::size_t txn = 0;
  std::size_t log = 0;  ///< kAdded
  std::string value;    ///< kAdded: unique, and without spaces
  TxnOutcome outcome = TxnOutcome::kOpen;
  friend bool operator==(const TxnEvent&, const TxnEvent&) = default;
};
/// "txn 3 added 1 v57"
std::string to_string(const TxnEvent& event);
std::optional<TxnEvent> txn_event_of(std::string_view text);
void write_txn_event(HistoryWriter& history, const TxnEvent& event);

class TxnHistory {
 public:
  using Listener = std::function<void(const TxnEvent&)>;
  TxnHistory() = default;
  /// `notify` gets each event of `begin`, `add` and `set_outcome` before it is applied.
  explicit TxnHistory(Listener notify) : listener_(std::move(notify)) {}

  /// Returns the number of the new transaction.
  std::size_t begin();
  void add(std::size_t txn, std::size_t log, const std::string& value);
  /// What is committed stays so.
  void set_outcome(std::size_t txn, TxnOutcome outcome);

  /// Applies an event of another history.
  void record(const TxnEvent& event);
  TxnOutcome outcome(std::size_t txn) const { return txns_[txn].outcome; }
  std::size_t size() const { return txns_.size(); }
  /// Of committed transactions.
  std::size_t values() const;

  /// Compares the model with the committed values of the logs, once all decided transactions are
  /// complete.
  std::vector<Violation> check(const TxnValues& shown) const { return compare(shown, true).wrong; }
  /// Adds the checks that `check` makes of `shown`.
  void count_checks(const TxnValues& shown, CheckCounts& checks) const;
  /// Checks values that readers saw, perhaps before every log had its marker. A transaction that is
  /// partly visible counts as committed from now on, and must not have been open or aborted.
  std::vector<Violation> see(const TxnValues& shown);
  /// Decides all unknown outcomes by the logs. REQUIRES: no earlier transaction can still be ended.
  void settle(const TxnValues& shown);

 private:
  struct Txn {
    TxnOutcome outcome = TxnOutcome::kOpen;
    std::size_t values = 0;
  };
  struct Place {
    std::size_t txn = 0;
    std::size_t log = 0;
    std::size_t number = 0;  ///< among all values, in the order of their responses
  };
  struct Comparison {
    std::vector<Violation> wrong;
    std::vector<std::size_t> seen;  ///< values, by transaction
  };
  Comparison compare(const TxnValues& shown, bool complete) const;
  void notify(const TxnEvent& event);

  Listener listener_;
  std::vector<Txn> txns_;
  std::map<std::string, Place> places_;
};

}  // namespace oncelog::torture
