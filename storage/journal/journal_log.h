// The journal's state for one log: which of its entries are not yet synced in its segments.
#pragma once

#include <cstdint>

#include "oncelog/types.h"

#include "storage/journal/journal_format.h"

namespace oncelog {

/// The journal's interface to a log's segment writer. Called by the shard's driver.
class JournalClient {
 public:
  JournalClient() = default;
  JournalClient(const JournalClient&) = delete;
  JournalClient& operator=(const JournalClient&) = delete;
  virtual ~JournalClient() = default;
  /// Called at the end of a round to start the queued group. If `shared`, a small group may be
  /// journaled.
  virtual void take_turn(bool shared) = 0;
  /// The frame with one of the log's entries has completed. If it is not `durable`, the log must
  /// sync its segment. `mark` is the value given to `JournalWriter::add`.
  virtual void on_frame_done(Offset end_offset, std::int64_t mark, bool durable) = 0;
  /// Syncs the log's segment, so that the journal can reclaim space.
  virtual void sync_file() = 0;
  /// True if the log has failed, and so will not sync until it is reloaded.
  virtual bool has_failed() const = 0;
};

/// Owned by the journal, because entries outlive the log that wrote them.
class JournalLog {
 public:
  explicit JournalLog(JournalLogName name, std::uint32_t number)
      : name_(std::move(name)), number_(number) {}

  const JournalLogName& name() const { return name_; }
  /// True if the journal has entries of this log that no segment sync covers.
  bool holds_entries() const { return first_frame_ != 0; }
  /// The log's acknowledged end offset when it was last closed.
  Offset acknowledged_end() const { return acknowledged_end_; }

 private:
  friend class JournalWriter;
  JournalLogName name_;
  std::uint32_t number_;  // orders logs whose entries are equally old
  JournalClient* client_ = nullptr;
  Offset acknowledged_end_ = 0;
  // Frame sequence numbers; 0 means none.
  std::uint64_t first_frame_ = 0;       // the oldest entry that no sync covers
  std::uint64_t first_since_sync_ = 0;  // the oldest entry added since the current sync began
  std::uint64_t last_frame_ = 0;        // the newest entry, synced or not
  bool turn_wanted_ = false;
  bool is_committing_ = false;  // from its turn until its frame or its segment is synced
  bool sync_requested_ = false;
};

}  // namespace oncelog
