// The first batch of a transaction for each of its logs. They are validated on the caller's thread,
// and appended with deferred syncs.
//
// LIFETIME  must outlive the appends.
// THREADS  `add` on the caller's thread. Then the control shard's driver, except where marked.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/transaction_coordinator.h"

#include "txn/log/append/append_op.h"
#include "txn/log/journal_order.h"

namespace oncelog {

class FirstBatches {
 public:
  /// `count` is the number of calls of `add` that follow.
  FirstBatches(Shard& control, std::size_t count);

  Status add(const std::shared_ptr<LogCore>& log, Buffer batch, const AppendOptions& options,
             bool checks_timestamps = true);
  /// For batches that were built before their producer was known.
  void set_producer(const ProducerIdentity& producer);
  /// `on_completed` runs on the control shard for each append that has its result.
  void set_listener(std::function<void()> on_completed) { on_completed_ = std::move(on_completed); }

  // On the shard of log `i`.
  Status start_verification(std::size_t i, const TransactionalProducer& producer);
  void append(std::size_t i) { logs_[i]->append(appends_[i]); }
  /// Completes the append without passing it to its log.
  void refuse(std::size_t i, Error error) { appends_[i].complete(std::move(error)); }
  /// Whether the log was reloaded since the append completed, which may have dropped the batch.
  bool may_be_dropped(std::size_t i) const { return logs_[i]->loads() != appends_[i].loads; }

  std::size_t size() const { return logs_.size(); }
  const LogCores& logs() const { return logs_; }
  const std::vector<TopicPartition>& partitions() const { return partitions_; }
  const AppendOp& op(std::size_t i) const { return appends_[i]; }
  /// The size of the batches in a journal frame.
  std::int64_t entries_bytes() const { return entries_bytes_; }
  /// Whether the log has given the batch its offsets. Its write may still fail.
  bool is_accepted(std::size_t i) const { return appends_[i].result.first_offset != kNoOffset; }
  /// REQUIRES: the append has completed.
  const Result<AppendResult>& result(std::size_t i) const { return appends_[i].outcome; }

 private:
  struct Append final : AppendOp {
    void complete(Result<AppendResult> appended) override;

    FirstBatches* owner = nullptr;
    const LogCore* log = nullptr;
    std::uint64_t loads = 0;  // of the log, at the completion
    Result<AppendResult> outcome = AppendResult();
  };

  Shard& control_;
  std::vector<Append> appends_;
  LogCores logs_;
  std::vector<TopicPartition> partitions_;
  std::int64_t entries_bytes_ = 0;
  std::function<void()> on_completed_;
};

}  // namespace oncelog
