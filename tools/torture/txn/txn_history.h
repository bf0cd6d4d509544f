// What became of transactions as far as their producers were told, and whether logs show just that.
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
#include "tools/torture/txn/txn_call.h"

namespace oncelog::torture {

enum class TxnOutcome : std::uint8_t {
  kOpen,       ///< nobody has asked for its end
  kUnknown,    ///< its commit was asked for, and the answer was lost
  kCommitted,  ///< it was said so, or readers saw it
  kAborted,    ///< it was said so, or its producer was fenced before it could commit
};

/// One thing that became known. An outcome is told before the engine is asked for what could bring
/// another one, so that a history that is cut anywhere promises neither too little nor too much.
struct TxnEvent {
  enum class Kind : std::uint8_t {
    kBegun,
    kAdded,  ///< the value's append was answered: it belongs to the transaction
    kOutcome,
  };
  Kind kind = Kind::kBegun;
  std::size_t txn = 0;
  std::size_t log = 0;  ///< kAdded
  std::string value;    ///< kAdded: that no other record has, without spaces
  TxnOutcome outcome = TxnOutcome::kOpen;
  friend bool operator==(const TxnEvent&, const TxnEvent&) = default;
};
/// "txn 3 added 1 v57"
std::string to_string(const TxnEvent& event);
std::optional<TxnEvent> txn_event_of(std::string_view text);
void write_txn_event(HistoryWriter& history, const TxnEvent& event);

class TxnHistory {
 public:
  using Tell = std::function<void(const TxnEvent&)>;
  TxnHistory() = default;
  /// `tell` gets every event of the next three before it counts.
  explicit TxnHistory(Tell tell) : tell_(std::move(tell)) {}

  /// Returns the number of the new transaction.
  std::size_t begin();
  void add(std::size_t txn, std::size_t log, const std::string& value);
  /// What is committed stays so.
  void set_outcome(std::size_t txn, TxnOutcome outcome);

  /// Folds an event that another history told of.
  void record(const TxnEvent& event);
  TxnOutcome outcome(std::size_t txn) const { return txns_[txn].outcome; }
  std::size_t size() const { return txns_.size(); }
  /// Of committed transactions.
  std::size_t values() const;

  /// Compares with what logs show as committed once everything that was decided is complete. A
  /// sentence for each broken promise.
  std::vector<std::string> check(const TxnValues& shown) const {
    return compare(shown, true).wrong;
  }
  /// Adds the checks that `check` makes of `shown`.
  void count_checks(const TxnValues& shown, CheckCounts& checks) const;
  /// Readers saw this, perhaps before every log had its marker. What they saw a part of must be
  /// committed from now on, and was nothing else before.
  std::vector<std::string> see(const TxnValues& shown);
  /// Nobody will end anything of before any more: what logs show now decides what was unknown.
  void settle(const TxnValues& shown);

 private:
  struct Txn {
    TxnOutcome outcome = TxnOutcome::kOpen;
    std::size_t values = 0;
  };
  struct Place {
    std::size_t txn = 0;
    std::size_t log = 0;
    std::size_t number = 0;  ///< among all values, in the order of their answers
  };
  struct Comparison {
    std::vector<std::string> wrong;
    std::vector<std::size_t> seen;  ///< values, by transaction
  };
  Comparison compare(const TxnValues& shown, bool complete) const;
  void tell(const TxnEvent& event);

  Tell tell_;
  std::vector<Txn> txns_;
  std::map<std::string, Place> places_;
};

}  // namespace oncelog::torture
