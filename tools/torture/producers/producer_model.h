// Which producers a log must remember or forget, and which transactions it must hold open.
//
// The model has the acknowledged batches and the times of their appends, and shares no code with
// the engine. The rule for expiry gives each producer two times. Until the first is older than the
// limit, the log must know the producer. Once the second is, the log must forget it at its next
// opportunity. They are equal unless recovery had to estimate the time of an append.
//
// Recovery dates a replayed batch by its file, and a power loss can undo that file's modification
// time. The model then lowers the first time to the one that the file has kept, and counts the
// producers that the log forgets only for that reason.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "oncelog/batch_header.h"
#include "oncelog/log_state.h"

#include "tools/torture/check/violation.h"
#include "tools/torture/producers/kept_files.h"

namespace oncelog::torture {

class ProducerModel {
 public:
  struct Batch {
    BatchHeader header;
    std::vector<std::byte> bytes = {};
    TimestampMs append_ms = 0;
    bool is_settled = false;  ///< its transaction has no records left, and the log has ended it
    std::optional<TimestampMs> file_ms = {};  ///< set if a power loss has left an earlier time
  };
  /// Which producers the log has just had to expire.
  enum class Expiry : std::uint8_t { kNone, kSaved, kAll };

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
  /// The stored append times may be lost: those of all producers, or those since the last close.
  void lose_times(TimestampMs now_ms, bool of_all);
  /// The log may have lost what it knew of batches that are no longer in its segments.
  void lose_snapshots();
  void on_power_loss(const KeptFiles& files);
  void on_clean_close();
  /// The log has saved an expiry, so the producers that `state` lacks must not return.
  void on_expiry_saved(const LogState& state);
  void lose_sidecar();

  /// The producer's last batch, if the log must recognize its retry at this time.
  const Batch* retriable(ProducerId id, TimestampMs now_ms) const;
  ProducerEpoch epoch_of(ProducerId id) const;
  /// The expiry took place between `due_ms` and `now_ms`.
  std::optional<Violation> check(const LogState& state, TimestampMs now_ms, Expiry expiry,
                                 TimestampMs due_ms);
  /// How often the log has forgotten a producer early because a file had lost its time.
  std::uint64_t aged_producers() const { return aged_producers_; }

 private:
  struct Producer {
    TimestampMs active_ms_max = 0;  // the log cannot believe that it was active later
    ProducerEpoch epoch = 0;
    bool is_saved = false;      // by a clean close
    bool may_be_lost = false;   // a rebuilt state may lack its last batch
    bool is_forgotten = false;  // by a saved expiry
    bool is_aged = false;       // and counted in `aged_producers_`
  };

  const Batch* last_of(ProducerId id) const;
  /// By the true time of its last append.
  bool is_active(ProducerId id, TimestampMs now_ms) const;
  bool must_be_known(ProducerId id, TimestampMs now_ms) const;
  /// The batches of the producer's open transaction.
  std::vector<Batch*> open_transaction(ProducerId id);
  std::optional<Violation> check_transaction(ProducerId id, const ProducerInfo* actual,
                                             Offset log_start);

  std::int64_t expiration_ms_;
  std::vector<Batch> batches_;  // also those that were deleted or compacted
  std::map<ProducerId, Producer> producers_;
  Offset compacted_end_ = 0;
  std::uint64_t aged_producers_ = 0;
};

}  // namespace oncelog::torture
