// One call of `Backend::append_atomically`, as a transaction under an id of `AtomicIds`.
//
// LIFETIME  keeps itself alive from `start` until it has reported. A shard's driver destroys it, so
// it holds no `Log`.
// THREADS  the caller's until `start`. Then the control shard's driver, except where marked.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/backend.h"

#include "txn/coordinator/atomic_ids.h"
#include "txn/coordinator/commit_receipt.h"
#include "txn/coordinator/first_batches.h"
#include "txn/coordinator/small_transaction.h"

namespace oncelog {

class AtomicCall : public std::enable_shared_from_this<AtomicCall> {
 public:
  using Reply = std::function<void(AtomicAppendResults)>;

  /// `count` is the number of calls of `add` that follow.
  AtomicCall(Shard& control, std::size_t count) : control_(control), batches_(control, count) {}

  /// Validates a transactional batch with sequence 0. Its producer is replaced later.
  Status add(const std::shared_ptr<LogCore>& log, Buffer batch, std::optional<Offset> expected);
  /// Counts the batches against the store's append queue, for a caller that does not block.
  /// After success, `start` must follow.
  Status reserve_memory();
  void start(const CoordinatorContext& context, AtomicIds& ids, Reply reply);

 private:
  using Step = void (AtomicCall::*)();

  void begin();
  void when_conditions_hold(Step next);
  void check_conditions(Step next);
  void wait_for_log(const std::shared_ptr<LogCore>& log, Step next);
  void try_one_frame();
  void after_one_frame();
  void list_partitions();
  void after_listing();
  void append_batches();
  void sync_batches();
  void commit();
  void after_commit();
  void abort();
  void after_abort();
  void end(bool commit, Step next);
  AtomicAppendResults committed_results() const;
  void finish(AtomicAppendResults results);
  void release_memory();

  // Any driver. After a failure, `abort` runs instead of `next`.
  void resume(Step next, const Status& status = {});
  /// Returns a function for `count` steps to call. The last one resumes with the first error.
  Then join(std::size_t count, Step next);

  Shard& control_;
  FirstBatches batches_;
  bool is_conditional_ = false;
  std::vector<std::pair<AppendBudget*, std::int64_t>> reserved_;

  std::shared_ptr<AtomicCall> self_;
  std::shared_ptr<void> coordinator_;  // owns the next two
  const CoordinatorContext* context_ = nullptr;
  AtomicIds* ids_ = nullptr;
  Reply reply_;
  AtomicId* id_ = nullptr;
  std::optional<SmallTransaction> small_;
  const std::shared_ptr<CommitReceipt> receipt_ = std::make_shared<CommitReceipt>();
  int waits_ = 0;            // for a log, before the conditions could be checked
  bool is_listed_ = false;   // the coordinator has begun the transaction
  bool is_id_clean_ = true;  // the next transaction can use the id's epoch
  bool is_aborted_ = false;  // durably
  Status failure_;
};

}  // namespace oncelog
