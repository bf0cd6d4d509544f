// The coordinator of one partition of the transaction log, for one term of leadership. It owns the
// parts that serve requests, and runs the sweeps over the partition's ids.
//
// THREADS  the control shard's driver, except for construction and `read_more`.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "txn/coordinator/coordinator_context.h"
#include "txn/coordinator/producer_requests.h"
#include "txn/coordinator/state_reader.h"
#include "txn/coordinator/state_writer.h"
#include "txn/coordinator/transaction_ender.h"
#include "txn/coordinator/transaction_table.h"
#include "txn/store/led_partitions.h"

namespace oncelog {

class PartitionCoordinator final : public LedState {
 public:
  /// `context` must stay valid until the partition is unloaded and its tracked work has ended.
  static std::shared_ptr<PartitionCoordinator> create(const CoordinatorContext& context,
                                                      const std::shared_ptr<LeaderLog>& log,
                                                      std::int32_t partition_count);
  PartitionCoordinator(const CoordinatorContext& context, const std::shared_ptr<LeaderLog>& log,
                       std::int32_t partition_count);

  Result<bool> read_more(Offset end) override { return reader_.read_page(end); }
  /// Without replication: reads the whole log, and notes the interrupted epochs. Blocks.
  Status read_after_restart();
  ProducerId last_producer_id() const { return reader_.last_producer_id(); }
  void on_loaded() override;
  void on_unloaded() override;
  bool has_failed() const override { return table_.has_failed(); }

  TransactionTable& table() { return table_; }
  StateWriter& writer() { return writer_; }
  TransactionEnder& ender() { return ender_; }
  ProducerRequests& requests() { return requests_; }

  // Each adds its operations to `pass`.
  void complete_decided(const std::shared_ptr<Pass>& pass);
  void complete_if_decided(TxnMetadata& txn, const std::shared_ptr<Pass>& pass);
  void abort_timed_out(const std::shared_ptr<Pass>& pass);
  /// Aborts the open transactions of abandoned ids, unless they are in doubt.
  void abort_abandoned(const std::shared_ptr<Pass>& pass);
  void expire_idle(const std::shared_ptr<Pass>& pass);

 private:
  void abort(TxnMetadata& txn, bool fences, const std::shared_ptr<Pass>& pass);
  void append_tombstones(Buffer tombstones, const std::vector<TxnMetadata*>& txns,
                         const std::shared_ptr<Pass>& pass);

  const CoordinatorContext& context_;
  TransactionTable table_;
  StateReader reader_;
  StateWriter writer_;
  TransactionEnder ender_;
  ProducerRequests requests_;
};

}  // namespace oncelog
