// A consumer's position in one log. Notices when the position no longer continues the records that
// were read, and then reports the loss or moves the position.
//
// THREADS  one at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/consumer.h"
#include "oncelog/log.h"

#include "txn/client/group_progress.h"
#include "txn/log/reload_watchers.h"
#include "txn/records/fingerprint.h"

namespace oncelog {

class AssignedPartition {
 public:
  /// Borrows `options`. `on_reload` is called on the log's shard, perhaps after the destructor.
  /// Call `seek` or `resume_at` next.
  AssignedPartition(std::shared_ptr<LogCore> core, std::shared_ptr<StoreCore> store,
                    const ConsumerOptions& options, std::function<void()> on_reload);

  const TopicPartition& name() const { return log_.name(); }
  Log& log() { return log_; }
  const std::shared_ptr<LogCore>& core() const { return core_; }
  Offset position() const { return position_.offset; }
  /// Makes the position the one that commits see, and returns whether that has changed. Until then,
  /// the records that were read count as prefetched.
  bool publish();
  GroupProgress::Position published() const {
    return {to_commit(published_), published_.returned_end};
  }
  /// As `Consumer::position_at`.
  Result<GroupOffset> to_commit_at(Offset offset) const;

  void seek(Offset offset);
  void seek(OffsetReset where);
  /// Moves to a committed offset, which the next `fetch` compares with the log.
  void resume_at(const GroupOffset& committed);
  /// Makes that comparison now. Empty if the log matches.
  Result<std::string> find_divergence() const;
  /// Forgets a loss or truncation that it has seen. The check after `resume_at` finds one that
  /// concerns the new position.
  void forget_losses();
  /// Moves back to the last `seek` or `resume_at`.
  void restart() { move_back(start_); }
  void return_to_published() {
    if (published_.offset != position()) move_back(published_);
  }

  /// Returns the page at the position. Without one, the position may have been reset.
  Result<std::optional<FetchPage>> fetch(std::int64_t bytes_max, FetchBuffer& buffer);
  /// Whether the last page may have batches that the log has lost since.
  bool was_reloaded() const { return reloads_->lowest_end != kUnlimited; }
  /// Whether the position was compared with the log as it is now.
  bool is_settled() const { return is_verified_ && !was_reloaded(); }
  /// Moves the position to `offset`, unless it is past that. `last` starts below `offset`.
  void advance(Offset offset, const BatchHeader* last);
  /// The record at `offset` is the last one for the application so far.
  void on_record(Offset offset) { position_.returned_end = offset + 1; }

 private:
  struct Position {
    Offset offset = 0;
    Fingerprint fingerprint = {};
    Offset returned_end = kNoOffset;
    friend bool operator==(const Position&, const Position&) = default;
  };

  GroupOffset to_commit(const Position& position) const;
  void move_back(const Position& position);
  Offset offset_of(OffsetReset where) const;
  Result<std::optional<BatchHeader>> find_batch(Offset offset) const;
  Position read_position(Offset offset) const;
  Status verify();
  Status on_fetch_error(const Error& error);
  Error loss_error(ErrorCode code, const std::string& message, Offset resume_at) const;
  Status on_loss(const Error& loss, Offset reset_to);

  const std::shared_ptr<LogCore> core_;
  Log log_;
  const ConsumerOptions& options_;
  const std::shared_ptr<ReloadWatchers::Watcher> reloads_;
  Position start_;
  Position position_;
  Position published_;
  bool is_verified_ = true;  // the log had the data below `position_`
  Status loss_;              // with `fail_on_data_loss`, until the position is moved
};

}  // namespace oncelog
