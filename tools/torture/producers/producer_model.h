// Which producers a log must remember or forget, which transactions it must hold open, and how it
// must answer a batch with the sequences of an earlier one.
//
// The model has the acknowledged batches and the times of their appends, and shares no code with
// the engine. Each producer has two times. Until its last append is older than the limit, the log
// must know it. The second time is later if a recovery may have given the producer the current
// time. Once that one is older than the limit, the log must forget it at its next opportunity.
//
// A producer may be forgotten early only as "Limits of recovery" in the manual says: its last batch
// was deleted or compacted, and then a truncation ran or the saved state was lost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "oncelog/batch_header.h"
#include "oncelog/log_state.h"

#include "tools/torture/check/violation.h"

namespace oncelog::torture {

class ProducerModel {
 public:
  struct Batch {
    BatchHeader header;
    std::vector<std::byte> bytes = {};
    TimestampMs append_ms = 0;
    bool is_settled = false;  ///< its transaction has no records left, and the log has ended it
  };
  /// The times against which the log has measured idle producers.
  struct Expiry {
    TimestampMs latest_ms = 0;               ///< it cannot have used a later one
    std::optional<TimestampMs> due_ms = {};  ///< it has just had to use this one, or a later one
  };
  /// A batch that repeats the producer id, epoch and sequences of `original`.
  struct Reuse {
    const Batch* original = nullptr;
    bool has_same_records = false;
    bool is_original_stored = false;  ///< a fetch still returns all of it
    TimestampMs begin_ms = 0;         ///< of the append
    TimestampMs end_ms = 0;
  };

  explicit ProducerModel(std::int64_t expiration_ms) : expiration_ms_(expiration_ms) {}

  /// Call before the append, with the offset that the batch will get.
  void append(Batch batch);
  /// The log has read its clock for the last append by now.
  void append_returned(ProducerId id, TimestampMs now_ms);
  /// The log ends at `end`, after a truncation or an append whose outcome was unknown.
  void end_at(Offset end);
  /// Call before a truncation, which rebuilds the state from the batches that are left.
  void begin_truncation(TimestampMs now_ms);
  /// The log has dropped all batches and producers.
  void clear();
  /// Compaction may remove any batch below `end`.
  void allow_compaction(Offset end) { compacted_end_ = end; }
  /// Any producer may have got the current time, or may get it at the next open.
  void lose_times(TimestampMs now_ms);
  /// The log may have lost what it knew of batches that are no longer in its segments.
  void lose_snapshots();
  /// An open has given the current time to the producers that had no saved one.
  void on_open(TimestampMs now_ms);
  /// An open or a clean close has saved the time of every producer.
  void on_times_saved();
  /// A time that the sidecar must have for some producer.
  std::optional<TimestampMs> newest_saved_ms();

  /// The producer's last batch, if the log must recognize its retry at this time.
  const Batch* retriable(ProducerId id, TimestampMs now_ms) const;
  /// The data batch that ends at this offset, or null.
  const Batch* find(Offset last_offset) const;
  ProducerEpoch epoch_of(ProducerId id) const;
  std::optional<Violation> check(const LogState& state, const Expiry& expiry);
  /// The log knew the original's sequences, and has either acknowledged the batch as its duplicate
  /// or refused it.
  std::optional<Violation> check(const Reuse& reuse, bool is_duplicate);

 private:
  struct Producer {
    TimestampMs active_ms_max = 0;  // the log cannot believe that it was active later
    ProducerEpoch epoch = 0;
    bool is_saved = false;     // with its time, and it has not appended since
    bool may_be_lost = false;  // if its last batch is no longer in the log
  };

  const Batch* last_of(ProducerId id) const;
  bool may_be_removed(const Batch& batch) const;
  bool must_be_known(ProducerId id, TimestampMs now_ms) const;
  /// The batches of the producer's open transaction.
  std::vector<Batch*> open_transaction(ProducerId id);
  std::optional<Violation> check_transaction(ProducerId id, const ProducerInfo* actual);

  std::int64_t expiration_ms_;
  std::vector<Batch> batches_;  // also those that were deleted or compacted
  std::map<ProducerId, Producer> producers_;
  Offset log_start_ = 0;  // at the last check
  Offset compacted_end_ = 0;
};

}  // namespace oncelog::torture
