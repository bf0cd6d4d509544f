// A job's state, which changes atomically with its output and its position.
//
//   auto counts = oncelog::Table::open(*producer, "counts");
//   producer->begin_with(*consumer);
//   (*counts)->put("apples", "3");
//   producer->commit();
//
// oncelog.h omits this header, so that a program can have its own `Table` under
// `using namespace oncelog`.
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
/// Nothing else may change the topic while the table is open.
/// See docs/guides/running-a-job.md#tables.
///
/// MEMORY  On x86-64, an entry takes its key plus 70 to 110 bytes. A value above 16 bytes adds its
/// size and about 16 bytes. A transaction also keeps the committed value of each key that it
/// changes. A compaction takes about 34 bytes for each key. If log.cleaner.dedupe.buffer.size is
/// explicitly set, it limits that memory, and more keys take more passes.
///
/// COMPACTION  A table creates its topic with a delete.retention.ms, file.delete.delay.ms and
/// min.compaction.lag.ms of 0, so another reader can miss tombstones. Each pass writes one more
/// copy of the state.
/// - Above 2 MiB and twice its compacted size, the changelog is compacted in the background.
/// - Above 3 MiB and three times that size, the end of a transaction waits for the compaction.
/// - With little free space, the table compacts earlier, and waits for each pass.
/// - On a full disk, an abort or `open` compacts with the spare part of the reserve. If the state
///   does not fit there, a warning says how much space to free for `oncelog compact`.
/// - Compaction is postponed during a backup, and while the log's indexes cannot be saved.
/// - A topic with a delete.retention.ms above 0 is compacted only on the store's usual schedule.
///   The table warns once when it exceeds three times its compacted size.
/// - If a pass leaves far more than the state, as with a min.compaction.lag.ms above 0, the table
///   warns once. The next pass then waits until the changelog has doubled.
///
/// THREADS  a call counts as a call of the producer. The two can be destroyed in any order, and on
/// different threads.
///
/// Errors common to all functions:
/// - kInvalidTxnState: the outcome of a commit or abort is unknown; repeat that call.
/// - kProducerFenced: the producer was fenced, or its transaction timed out; open both again.
/// - kNotOpen: the producer was destroyed or the log was closed, also by
///   ProducerOptions::reopen; open the table again.
/// - The error that has failed the producer's transaction, until it is aborted.
class Table {
 public:
  /// Returns whether to continue.
  using Visitor = std::function<bool(std::string_view key, std::string_view value)>;

  /// Restores the committed state from `topic`, which it creates if necessary. Finishes a
  /// compaction that is due. If no table has used the topic yet, as when it comes from Kafka, it
  /// accepts the present log start offset, and detects only later losses. It changes no setting of
  /// an existing topic.
  ///
  /// To replace a table whose calls fail, open a new one. If the old table's producer can still
  /// commit changes, end its transaction first.
  ///
  /// Errors:
  /// - kInvalidArgument: the producer has no transactional id, or the topic has other partitions.
  /// - kInvalidTopic: the topic is internal.
  /// - kPolicyViolation: its cleanup.policy is unknown, or is not exactly "compact".
  /// - kInvalidTxnState: the producer has an open or prepared transaction. With `two_phase`, call
  ///   Producer::complete first.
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
  /// Sends the whole entry, which must fit in the topic's max.message.bytes.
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
