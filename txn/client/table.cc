// A table's entries, and the undo list of its transaction.
#include "oncelog/table.h"

#include <algorithm>
#include <unordered_map>
#include <utility>
#include <vector>

#include "txn/client/producer_core.h"
#include "txn/client/table_changelog.h"
#include "txn/client/table_compaction.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {

class TableCore final : public TransactionalState, public std::enable_shared_from_this<TableCore> {
 public:
  using Value = std::optional<std::string_view>;

  TableCore(ProducerCore& producer, std::shared_ptr<LogCore> log)
      : producer_(producer),
        store_(producer.session().store().shared_from_this()),
        log_(std::move(log)),
        compaction_(std::make_shared<TableCompaction>(store_->shard().io().files())) {}

  Status open() {
    ONCELOG_TRY_ASSIGN(claim_, TableClaim::acquire(producer_.session(), log_, weak_from_this()));
    ONCELOG_TRY(restore());
    // A short run may exit before a compaction in the background has finished.
    check_size(true);
    producer_.add_table(claim_);
    return check();
  }

  Result<Value> get(std::string_view key) const {
    ONCELOG_TRY(check());
    const auto found = entries_.find(key);
    return found == entries_.end() ? Value() : Value(found->second);
  }

  Status change(std::string_view key, Value value) {
    ONCELOG_TRY(check());
    if (is_changing_) {
      return make_error(ErrorCode::kInvalidArgument,
                        "a delivery callback cannot change the table during a put or erase");
    }
    Change next{std::string(key), Stored(value)};  // the arguments may point into an entry
    if (producer_.in_transaction()) claim_->on_change();
    // The send can run callbacks of other records, which may read the table.
    Status sent;
    modify([&] {
      sent = producer_.send(log_->name(), {.key = next.key, .value = next.value}, nullptr);
      if (!sent.ok()) return;
      unchecked_bytes_ += record_bytes(next.key, next.value);
      next.value = replace(next.key, std::move(next.value));
      if (next.value) unchecked_bytes_ += std::ssize(*next.value);
      undo_.push_back(std::move(next));
    });
    return sent;
  }

  Status for_each(const Table::Visitor& visit) const {
    ONCELOG_TRY(check());
    const std::uint64_t version = version_;
    for (const auto& [key, value] : entries_) {
      if (!visit(key, value)) break;
      if (version_ != version)
        return make_error(ErrorCode::kInvalidArgument, "the table was changed during for_each");
    }
    return check();
  }

  void on_ended(bool commit) override {
    constexpr std::int64_t kBytesPerCheck = 256 << 10;
    // A callback has ended the transaction, which may or may not include the current change.
    if (is_changing_) return claim_->revoke();
    modify([&] {
      for (; !commit && !undo_.empty(); undo_.pop_back())
        replace(undo_.back().key, std::move(undo_.back().value));
      undo_.clear();
    });
    unchecked_bytes_ += TableCompaction::kTransactionBytes;
    if (unchecked_bytes_ >= kBytesPerCheck && check().ok()) check_size(false);
  }

 private:
  using Stored = std::optional<std::string>;
  struct Change {
    std::string key;
    Stored value;
  };
  struct KeyHash {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard's name
    std::size_t operator()(std::string_view key) const {
      return std::hash<std::string_view>()(key);
    }
  };

  static std::int64_t record_bytes(std::string_view key, Value value) {
    constexpr std::int64_t kFramingBytes = 8;
    return kFramingBytes + std::ssize(key) + (value ? std::ssize(*value) : 0);
  }

  /// After an exception, the entries may no longer match the log.
  template <class Work>
  void modify(const Work& work) {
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
      return producer_.check_outcome_known();
    claim_->revoke();
    return claim_->check();
  }

  /// A generous estimate, because rehashing and long chains are the largest costs of a restore.
  static std::size_t expected_keys(const SegmentList& list) {
    constexpr std::int64_t kRecordBytesMin = 16;
    constexpr std::int64_t kKeysMax = 1 << 23;
    std::int64_t keys = 0;
    for (const auto& segment : list.segments)
      keys += std::min(segment->next_offset() - segment->base_offset(),
                       segment->size() / kRecordBytesMin);
    return static_cast<std::size_t>(std::clamp<std::int64_t>(keys, 0, kKeysMax));
  }

  /// A concurrent compaction can remove a tombstone after the key's old value was read, so the
  /// restore starts over if the segments have changed.
  Status restore() {
    while (true) {
      const auto segments = log_->view().segments();
      ONCELOG_TRY_ASSIGN(
          const Offset cleaned_to, run_and_wait<Offset>(log_->route(), [&] {
            return log_->is_closed() ? 0 : log_->data_dir().cleaned_to(log_->name()).value_or(0);
          }));
      if (segments != nullptr) entries_.reserve(expected_keys(*segments));
      TableCompaction::LiveState kept;
      const auto apply = [&](const RecordView& record) {
        const Value value = record.value ? Value(record.value_string()) : Value();
        replace(record.key_string(), Stored(value));
        if (record.offset >= cleaned_to) return;
        ++kept.keys;
        kept.bytes += record_bytes(record.key_string(), value);
      };
      ONCELOG_TRY(read_changelog(producer_.session().backend(), log_, apply));
      if (log_->view().segments() == segments) {
        if (entries_.size() < entries_.bucket_count() / 4) entries_.rehash(0);
        compaction_->on_restored(*log_, cleaned_to, kept);
        return {};
      }
      entries_.clear();
      live_bytes_ = 0;
    }
  }

  /// Returns the previous value.
  Stored replace(std::string_view key, Stored value) {
    ++version_;
    if (value) live_bytes_ += record_bytes(key, value);
    const auto found = entries_.find(key);
    if (found == entries_.end()) {
      if (value) entries_.emplace(key, std::move(*value));
      return std::nullopt;
    }
    live_bytes_ -= record_bytes(key, found->second);
    if (value) return std::exchange(found->second, std::move(*value));
    return std::move(entries_.extract(found).mapped());
  }

  void check_size(bool always_waits) {
    unchecked_bytes_ = 0;
    compaction_->check(*log_, {std::ssize(entries_), live_bytes_}, always_waits);
  }

  ProducerCore& producer_;                  // valid while the claim is
  const std::shared_ptr<StoreCore> store_;  // must outlive the log
  const std::shared_ptr<LogCore> log_;
  const std::shared_ptr<TableCompaction> compaction_;
  std::shared_ptr<TableClaim> claim_;
  std::unordered_map<std::string, std::string, KeyHash, std::equal_to<>> entries_;
  std::vector<Change> undo_;
  std::uint64_t version_ = 0;
  std::int64_t live_bytes_ = 0;
  std::int64_t unchecked_bytes_ = 0;  // written or made obsolete since `check_size`
  bool is_changing_ = false;
};

Result<std::unique_ptr<Table>> Table::open(Producer& producer, const std::string& topic) {
  ProducerCore& owner = ProducerCore::of(producer);
  ONCELOG_TRY(check_not_in_callback());
  ONCELOG_TRY(owner.check_can_open_table());
  ONCELOG_TRY_ASSIGN(auto log, open_changelog(*owner.session().backend().store, topic));
  auto core = std::make_shared<TableCore>(owner, std::move(log));
  ONCELOG_TRY(core->open());
  return std::make_unique<Table>(std::move(core));
}

Table::Table(std::shared_ptr<TableCore> core) : core_(std::move(core)) {}
Table::~Table() = default;

Result<std::optional<std::string_view>> Table::get(std::string_view key) const {
  return core_->get(key);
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
