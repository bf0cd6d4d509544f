// Reads are rare on purpose, so that compaction removes markers and tombstones between two of them.
#include "tools/torture/txn/offsets_run.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/producer.h"
#include "oncelog/sim.h"

#include "storage/sim/random.h"
#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/txn/commit_settings.h"
#include "tools/torture/txn/txn_machine.h"

namespace oncelog::torture {
namespace {

constexpr std::size_t kOffsetProducers = 2;
constexpr std::uint64_t kInputPartitions = 4;
constexpr std::int64_t kPastDeleteRetentionMs = 25 * 3'600'000LL;
constexpr const char* kTortureGroup = "group";

std::string describe_offset(const GroupOffset& offset) {
  return to_string(offset.partition) + '=' + std::to_string(offset.offset) +
         (offset.pending ? "+pending " : " ");
}

/// Every write that was not aborted, in log order. The last decided write of a partition wins.
class OffsetsModel {
 public:
  /// With a producer, the write is pending until `end`.
  void write(const GroupOffset& offset, std::optional<std::size_t> producer = {}) {
    writes_.push_back({offset, producer});
  }

  /// Also deletes the pending writes.
  void remove(const TopicPartition& partition) {
    std::erase_if(writes_, [&](const Write& one) { return one.offset.partition == partition; });
  }

  void end(std::size_t producer, bool commit) {
    if (!commit) std::erase_if(writes_, [&](const Write& one) { return one.producer == producer; });
    for (Write& one : writes_) {
      if (one.producer == producer) one.producer.reset();
    }
  }

  void abort_all() {
    std::erase_if(writes_, [](const Write& one) { return one.producer.has_value(); });
  }

  std::string expected() const {
    std::map<TopicPartition, GroupOffset> latest;
    for (const Write& one : writes_) {
      GroupOffset& entry = latest[one.offset.partition];
      entry.partition = one.offset.partition;
      if (one.producer) {
        entry.pending = true;
      } else {
        entry.offset = one.offset.offset;
      }
    }
    std::string out;
    for (const auto& [partition, entry] : latest) {
      if (entry.pending || entry.offset != kNoOffset) out += describe_offset(entry);
    }
    return out;
  }

 private:
  struct Write {
    GroupOffset offset;
    std::optional<std::size_t> producer;
  };
  std::vector<Write> writes_;
};

class OffsetsRun {
 public:
  explicit OffsetsRun(const TxnRunOptions& options) : options_(options), random_(options.seed) {}

  TxnRunResult run() {
    Status status = open();
    for (int i = 0; i < options_.steps && status.ok() && result_.violations.empty(); ++i) {
      // A restart reloads the offsets, so frequent crashes would hide stale state.
      if (random_.below(400) < options_.crash_percent)
        machine_.stop_process_after(random_.below(200));
      const OffsetsModel before = model_;
      status = i + 1 == options_.steps ? check() : step();
      if (machine_.is_process_dead()) status = recover(status.ok() ? model_ : before);
    }
    if (!status.ok()) violated(Invariant::kUnexpectedError, to_string(status.error()));
    result_.trace_hash = machine_.trace_hash();
    return std::move(result_);
  }

 private:
  void note(const std::string& line) const {
    if (options_.trace) options_.trace("offsets: " + line);
  }
  void violated(Invariant invariant, std::string what) {
    result_.fail(options_, "offsets", {invariant, 0, std::move(what)});
  }

  Status open() {
    machine_.restart(random_.next());
    const StoreOptions store =
        machine_.draw_store_options(commit_strategy_of(options_.seed), random_);
    ONCELOG_TRY_ASSIGN(backend_.store, Store::open(store));
    LogOptions compacted;
    compacted.cleanup_delete = false;
    compacted.cleanup_compact = true;
    ONCELOG_TRY_ASSIGN(log_, backend_.store->open_log({"__consumer_offsets", 0}, compacted));
    ONCELOG_TRY_ASSIGN(backend_.offsets, OffsetStore::open(backend_.store));
    ONCELOG_TRY_ASSIGN(backend_.coordinator,
                       TransactionCoordinator::open(backend_.store, {.partitions = 1}));
    for (std::size_t i = 0; i < kOffsetProducers; ++i) {
      ONCELOG_TRY_ASSIGN(std::unique_ptr<Producer> producer,
                         Producer::open(backend_, {.transactional_id = std::to_string(i),
                                                   .delivery_timeout_ms = 0}));
      producers_.push_back(std::move(producer));
    }
    return {};
  }

  /// An interrupted step either took effect (`model_`) or did not (`alternative`).
  Status recover(OffsetsModel alternative) {
    note("crash");
    ++result_.crashes;
    SimCrash crash;
    if (!random_.percent(30))
      crash.power_loss = random_.percent(50) ? PowerCut::kSubset : PowerCut::kTorn;
    crash.seed = random_.next();
    crash.apply(machine_.disk());
    producers_.clear();
    in_transaction_.clear();
    log_ = nullptr;
    backend_ = {};
    ONCELOG_TRY(open());
    model_.abort_all();
    alternative.abort_all();
    ONCELOG_TRY_ASSIGN(const std::string found, read());
    if (found == alternative.expected()) model_ = std::move(alternative);
    return check();
  }

  Status step() {
    const std::uint64_t dice = random_.below(100);
    const std::size_t producer = random_.below(kOffsetProducers);
    const GroupOffset offset{
        .partition = {"in", static_cast<std::int32_t>(random_.below(kInputPartitions))},
        .offset = next_offset_++};
    if (dice < 12) return check();
    if (dice < 20) return compact();
    if (dice < 25) return remove(offset.partition);
    if (dice < 50) return send(producer, offset);
    if (dice < 90 && in_transaction_.contains(producer)) return end(producer, random_.percent(50));
    note("commit " + describe_offset(offset));
    model_.write(offset);
    return backend_.offsets->commit(kTortureGroup, {offset});
  }

  Status send(std::size_t producer, const GroupOffset& offset) {
    note("producer " + std::to_string(producer) + " sends " + describe_offset(offset));
    if (in_transaction_.insert(producer).second) {
      ++result_.transactions;
      ONCELOG_TRY(producers_[producer]->begin());
    }
    model_.write(offset, producer);
    return producers_[producer]->send_offsets(kTortureGroup, {offset});
  }

  Status end(std::size_t producer, bool commit) {
    note("producer " + std::to_string(producer) + (commit ? " commits" : " aborts"));
    in_transaction_.erase(producer);
    model_.end(producer, commit);
    if (!commit) return producers_[producer]->abort();
    ONCELOG_TRY(producers_[producer]->commit());
    ++result_.commits;
    return {};
  }

  Status remove(const TopicPartition& partition) {
    note("delete " + to_string(partition));
    model_.remove(partition);
    Status removed = backend_.offsets->remove(kTortureGroup, {partition});
    if (!removed.ok() && removed.error().code == ErrorCode::kNotFound) return {};
    return removed;
  }

  /// Removing a marker takes three passes: its data, the delete horizon, then the marker.
  Status compact() {
    const std::uint64_t passes = 1 + random_.below(4);
    note("compact " + std::to_string(passes) + " times");
    ONCELOG_TRY(log_->roll());
    for (std::uint64_t pass = 0; pass < passes; ++pass) {
      machine_.clock().advance_ms(kPastDeleteRetentionMs);
      if (random_.percent(50)) ONCELOG_TRY(log_->expire_producers());
      ONCELOG_TRY(log_->compact());
    }
    return {};
  }

  Result<std::string> read() const {
    ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> offsets,
                       backend_.offsets->offsets(kTortureGroup));
    std::string out;
    for (const GroupOffset& offset : offsets)
      out += describe_offset(offset);
    return out;
  }

  Status check() {
    ONCELOG_TRY_ASSIGN(const std::string found, read());
    note("read " + found);
    result_.checks.count(Invariant::kAcknowledgedLost);
    if (found != model_.expected())
      violated(Invariant::kAcknowledgedLost, "read " + found + "but expected " + model_.expected());
    return {};
  }

  const TxnRunOptions& options_;
  sim::Random random_;
  TxnMachine machine_;
  Backend backend_;
  std::shared_ptr<Log> log_;
  std::vector<std::unique_ptr<Producer>> producers_;
  std::set<std::size_t> in_transaction_;
  OffsetsModel model_;
  Offset next_offset_ = 0;
  TxnRunResult result_;
};

}  // namespace

TxnRunResult run_offsets_seed(const TxnRunOptions& options) {
  return OffsetsRun(options).run();
}

}  // namespace oncelog::torture
