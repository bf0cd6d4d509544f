// Connects a table's entries to its producer and its changelog.
#include "oncelog/table.h"

#include <limits>
#include <utility>

#include "storage/base/assert.h"
#include "txn/client/producer_core.h"
#include "txn/client/table_borrow.h"
#include "txn/client/table_changelog.h"
#include "txn/client/table_entries.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {

class TableCore final : public TransactionalState, public std::enable_shared_from_this<TableCore> {
 public:
  using Value = std::optional<std::string_view>;

  TableCore(ProducerCore& producer, std::shared_ptr<LogCore> log)
      : producer_(producer),
        store_(producer.session().store().shared_from_this()),
        log_(std::move(log)) {}

  static const TableCore& of(const Table& table) { return *table.core_; }

  Status open() {
    ONCELOG_ASSERT(claim_ == nullptr);
    ONCELOG_TRY_ASSIGN(claim_, TableClaim::acquire(producer_.session(), log_, weak_from_this()));
    ONCELOG_TRY(restore());
    // A short run may exit before a compaction in the background has finished.
    check_size(true);
    producer_.add_table(claim_);
    return check();
  }

  Result<Value> get(std::string_view key) const {
    ONCELOG_TRY(check());
    return entries_.find(key);
  }

  Status change(std::string_view key, Value value) {
    ONCELOG_TRY(check());
    if (is_changing_) {
      return make_error(ErrorCode::kInvalidArgument,
                        "a delivery callback cannot change the table during a put or erase");
    }
    if (TableEntry::record_bytes(key, value) > std::numeric_limits<std::int32_t>::max())
      return make_error(ErrorCode::kMessageTooLarge, "the entry exceeds any max.message.bytes");
    TableEntry next(key, value);  // the arguments may point into an entry
    if (producer_.transaction().is_open) claim_->on_change();
    // The send can run callbacks of other records, which may read the table.
    Status sent;
    modify([&] {
      sent = producer_.records().send(log_->name(), {.key = next.key(), .value = next.value()},
                                      nullptr);
      if (!sent.ok()) return;
      ++version_;
      unchecked_bytes_ += TableEntry::record_bytes(next.key(), next.value());
      unchecked_bytes_ += entries_.change(std::move(next));
    });
    return sent;
  }

  Status for_each(const Table::Visitor& visit) const {
    ONCELOG_TRY(check());
    const std::uint64_t version = version_;
    bool continues = true;
    const Scan scan(scans_);
    entries_.for_each([&](std::string_view key, std::string_view value) {
      continues = visit(key, value);
      return continues && version_ == version;
    });
    if (continues && version_ != version)
      return make_error(ErrorCode::kInvalidArgument, "the table was changed during for_each");
    return check();
  }

  void on_ended(bool commit) override {
    constexpr std::int64_t kBytesPerCheck = 256 << 10;
    // A callback has ended the transaction, which may or may not include the current change.
    if (is_changing_) return claim_->revoke();
    if (!commit && entries_.has_changes()) ++version_;
    modify([&] {
      entries_.end_transaction(commit);
      if (scans_ == 0) entries_.free_slots();  // a visitor may commit
    });
    unchecked_bytes_ += LogShrinker::kTransactionBytes;
    // An abort may follow a full disk, which only a compaction can end.
    if ((unchecked_bytes_ >= kBytesPerCheck || !commit) && check().ok()) check_size(false);
  }

 private:
  /// Counts a `for_each` until it returns, or its visitor throws.
  class Scan {
   public:
    explicit Scan(int& count) : count_(++count) {}
    Scan(const Scan&) = delete;
    Scan& operator=(const Scan&) = delete;
    ~Scan() { --count_; }

   private:
    int& count_;
  };

  /// After an exception, the entries may no longer match the log.
  template <class Work>
  void modify(const Work& work) {
    ONCELOG_ASSERT(!is_changing_);
    is_changing_ = true;
    try {
      work();
    } catch (...) {
      claim_->revoke();
      throw;
    }
    is_changing_ = false;
  }

  Status check() const {
    ONCELOG_TRY(claim_->check());
    if (!log_->is_closed() && claim_->belongs_to(producer_.session()))
      return producer_.transaction().check_outcome_known();
    claim_->revoke();
    Status revoked = claim_->check();
    ONCELOG_ASSERT(!revoked.ok());  // or the caller would use `producer_`
    return revoked;
  }

  /// A concurrent compaction can remove a tombstone after the key's old value was read, so the
  /// restore starts over if the segments have changed.
  Status restore() {
    ONCELOG_ASSERT(claim_ != nullptr && version_ == 0 && scans_ == 0);
    LogShrinker& shrinker = log_->shrinker();
    while (true) {
      const auto segments = log_->view().segments();
      ONCELOG_TRY_ASSIGN(const Offset compacted_end, run_and_wait<Offset>(log_->route(), [&] {
                           return shrinker.compacted_end();
                         }));
      entries_ = TableEntries();
      LiveState kept;
      const auto apply = [&](std::span<const ConsumedRecord> changes) {
        entries_.restore(changes);
        for (const auto& [partition, record] : changes) {
          if (record.offset >= compacted_end) break;
          ++kept.keys;
          kept.bytes += TableEntry::record_bytes(record.key_string(), record.value_string());
        }
      };
      ONCELOG_TRY(read_changelog(producer_.session().backend(), log_, apply));
      if (log_->view().segments() != segments) continue;
      entries_.free_slots();
      return wait_for_status(log_->route(), [&](const Done& done) {
        shrinker.on_restored(compacted_end, kept);
        done({});
      });
    }
  }

  void check_size(bool always_waits) {
    ONCELOG_ASSERT(!is_changing_);
    unchecked_bytes_ = 0;
    const Result<std::int64_t> free = store_->shard().io().files().free_bytes(log_->directory());
    const LogShrinker::Hint hint{
        {entries_.keys(), entries_.bytes()}, free.ok() ? *free : kUnlimited, always_waits};
    // This fails only inside a callback, and a later check then does the work.
    static_cast<void>(wait_for_status(
        log_->route(), [&](const Done& resume) { log_->shrinker().keep_pace(hint, resume); }));
  }

  ProducerCore& producer_;                  // valid while the claim is
  const std::shared_ptr<StoreCore> store_;  // must outlive the log
  const std::shared_ptr<LogCore> log_;
  std::shared_ptr<TableClaim> claim_;
  TableEntries entries_;
  mutable int scans_ = 0;
  std::uint64_t version_ = 0;
  std::int64_t unchecked_bytes_ = 0;  // written or made obsolete since `check_size`
  bool is_changing_ = false;
};

Result<std::unique_ptr<Table>> Table::open(Producer& producer, const std::string& topic) {
  ProducerCore& owner = ProducerCore::of(producer);
  ONCELOG_TRY(check_not_in_callback());
  ONCELOG_TRY(owner.transaction().check_can_open_table(owner.session()));
  ONCELOG_TRY_ASSIGN(auto log, open_changelog(*owner.session().backend().store, topic));
  auto core = std::make_shared<TableCore>(owner, std::move(log));
  ONCELOG_TRY(core->open());
  return std::make_unique<Table>(std::move(core));
}

Table::Table(std::shared_ptr<TableCore> core) : core_(std::move(core)) {}
Table::~Table() = default;

Result<std::optional<std::string_view>> borrow_value(const Table& table, std::string_view key) {
  return TableCore::of(table).get(key);
}

Result<std::optional<TableValue>> Table::get(std::string_view key) const {
  ONCELOG_TRY_ASSIGN(const TableCore::Value value, core_->get(key));
  return value ? std::optional(TableValue(*value)) : std::nullopt;
}
Status Table::put(std::string_view key, std::string_view value) {
  return core_->change(key, value);
}
Status Table::erase(std::string_view key) {
  return core_->change(key, std::nullopt);
}
Status Table::for_each(const Visitor& visit) const {
  return core_->for_each(visit);
}

}  // namespace oncelog
