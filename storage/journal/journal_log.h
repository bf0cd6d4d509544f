// One log's place in the shared journal: which of its bytes only the journal makes durable.
#pragma once

#include <cstdint>

#include "oncelog/types.h"

#include "storage/journal/journal_format.h"

namespace oncelog {

/// What the journal asks of a log's segment writer. Called by the shard's driver.
class JournalClient {
 public:
  JournalClient() = default;
  JournalClient(const JournalClient&) = delete;
  JournalClient& operator=(const JournalClient&) = delete;
  virtual ~JournalClient() = default;
  /// The round ends: starts the group that is queued. `shared`: a small one through the journal.
  virtual void take_turn(bool shared) = 0;
  /// An entry's frame has ended; when it is not durable the log's own file has to be synced. `mark`
  /// is that of `JournalWriter::add`.
  virtual void on_frame_done(Offset end_offset, std::int64_t mark, bool durable) = 0;
  /// The journal wants its space back: syncs the log's file.
  virtual void sync_file() = 0;
  /// The log has failed: it syncs nothing before it is loaded anew.
  virtual bool has_failed() const = 0;
};

/// Made and kept by the journal, because entries outlive the log that wrote them.
class JournalLog {
 public:
  explicit JournalLog(JournalLogName name, std::uint32_t number)
      : name_(std::move(name)), number_(number) {}

  const JournalLogName& name() const { return name_; }
  /// Some of what the journal holds of the log is covered by no sync of its file.
  bool holds_entries() const { return first_frame_ != 0; }
  /// Where the log ended, of what was acknowledged, when it was last closed.
  Offset acknowledged_end() const { return acknowledged_end_; }

 private:
  friend class JournalWriter;
  JournalLogName name_;
  std::uint32_t number_;  // orders logs whose entries are equally old
  JournalClient* client_ = nullptr;
  Offset acknowledged_end_ = 0;
  // Numbers of frames, 0: none.
  std::uint64_t first_frame_ = 0;       // the oldest entry that no sync covers
  std::uint64_t first_since_sync_ = 0;  // of those added since the sync in flight began
  std::uint64_t last_frame_ = 0;        // the newest entry at all
  bool turn_wanted_ = false;
  bool is_committing_ = false;  // from its turn until its frame or its own file is synced
  bool sync_asked_ = false;
};

}  // namespace oncelog
