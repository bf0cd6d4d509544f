// A job's state, which changes atomically with its output and its position.
//
//   auto counts = oncelog::Table::open(*producer, "counts");
//   producer->begin_with(*consumer);
//   (*counts)->put("apples", "3");
//   producer->commit();
//
// STABILITY  stable
#pragma once

#include <compare>
#include <concepts>
#include <cstddef>
#include <functional>
#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/producer.h"
#include "oncelog/result.h"

namespace oncelog {

class TableCore;

/// A copy of a table's value. It converts to `std::string`, and deliberately not to
/// `std::string_view`, which would dangle if the value were a temporary. Pass `str()` to a function
/// that takes a view.
class TableValue {
 public:
  // NOLINTBEGIN(google-explicit-constructor): for `value_or`, comparisons and assignments.
  template <std::convertible_to<std::string_view> Text>
  TableValue(const Text& text) : bytes_(std::string_view(text)) {}
  operator std::string() const { return bytes_; }
  // NOLINTEND(google-explicit-constructor)

  const std::string& str() const& { return bytes_; }
  const std::string& str() const&& = delete;  ///< keep the value in a variable first
  std::size_t size() const { return bytes_.size(); }
  bool empty() const { return bytes_.empty(); }

  friend bool operator==(const TableValue&, const TableValue&) = default;
  // NOLINTNEXTLINE(modernize-use-nullptr): the generated comparison has a literal 0.
  friend std::strong_ordering operator<=>(const TableValue&, const TableValue&) = default;
  template <class Traits>
  friend std::basic_ostream<char, Traits>& operator<<(std::basic_ostream<char, Traits>& out,
                                                      const TableValue& value) {
    return out << value.bytes_;
  }

 private:
  std::string bytes_;
};

/// A map of bytes in memory, whose changelog is a compacted topic of one partition. Its changes
/// belong to its producer's transaction: they are visible at once, and an abort undoes them.
/// Nothing else may change the topic while the table is open. See docs/reference/clients.md#tables.
///
/// THREADS  a call counts as a call of the producer. The two can be destroyed in any order, and on
/// different threads.
///
/// Errors common to all functions:
/// - kInvalidTxnState: the outcome of a commit or abort is unknown; repeat that call.
/// - kProducerFenced: the producer was fenced, or its transaction timed out; open both again.
/// - kNotOpen: the producer was destroyed or the log was closed; open the table again.
/// - The error that has failed the producer's transaction, until it is aborted.
class Table {
 public:
  /// Returns whether to continue.
  using Visitor = std::function<bool(std::string_view key, std::string_view value)>;

  /// Restores the committed state from `topic`, which it creates if necessary. May compact it.
  /// Errors:
  /// - kInvalidArgument: the producer has no transactional id, or the topic has other partitions.
  /// - kInvalidTopic: the topic is internal.
  /// - kPolicyViolation: its cleanup.policy is unknown, or is not exactly "compact".
  /// - kInvalidTxnState: the producer has an open or prepared transaction.
  /// - kConcurrentTransactions: another producer has one in the topic. The message names it.
  /// - kAlreadyExists: the topic has a table whose producer is not fenced.
  /// - kInvalidRecord: a record has no key.
  /// - kDamaged: the changelog has lost records or its directory, or was emptied. The message names
  ///   the loss, and the ways to continue.
  /// - Those of Store::open_log_with and Consumer::poll.
  static Result<std::unique_ptr<Table>> open(Producer& producer, const std::string& topic);
  explicit Table(std::shared_ptr<TableCore> core);
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;
  /// Uncommitted changes remain part of the producer's transaction.
  ~Table();

  /// Returns a copy of the value, or nothing if the key does not exist.
  Result<std::optional<TableValue>> get(std::string_view key) const;
  /// Errors: those of Producer::send.
  Status put(std::string_view key, std::string_view value);
  /// The key need not exist. Errors: those of Producer::send.
  Status erase(std::string_view key);
  /// Visits the entries in no particular order. A key is valid until it is erased, or an abort
  /// removes it, and a value until the next change or abort. `visit` may commit.
  /// Errors:
  /// - kInvalidArgument: `visit` changed the table, and returned true.
  Status for_each(const Visitor& visit) const;

 private:
  friend class TableCore;
  std::shared_ptr<TableCore> core_;
};

}  // namespace oncelog
