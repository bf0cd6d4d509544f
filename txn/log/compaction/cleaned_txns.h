// Tracks transactions in log order during compaction, to find aborted data and obsolete markers.
//
// INVARIANTS
//   Aborted data is removed at once. A commit or abort marker, and its transaction index entry, is
//   retained if this pass saw a batch of its transaction. Otherwise the marker is "dead", and is
//   removed once its delete horizon has passed. After unreadable data no marker with a record is
//   dead, because its transaction may be in that data.
// THREADS  a value type.
#pragma once

#include <map>
#include <optional>
#include <unordered_map>
#include <unordered_set>

#include "oncelog/batch_header.h"
#include "oncelog/control_record.h"
#include "oncelog/types.h"

#include "index/txn_index.h"

namespace oncelog {

class CleanedTxns {
 public:
  /// Registers an aborted transaction. Call once for each, before its first batch.
  void add_aborted(const AbortedTxn& txn) { upcoming_.emplace(txn.first_offset, txn); }
  /// Records that some batches were kept without being read.
  void mark_unread() { unread_ = true; }

  /// Processes the next data batch, and returns whether it belongs to an aborted transaction.
  bool add_data(const BatchHeader& header);

  struct Marker {
    bool dead = false;
    std::optional<AbortedTxn> entry;  ///< to be kept in the transaction index
  };
  /// Processes the next control batch. `type` is its marker type, or empty if it has no record.
  Marker add_control(const BatchHeader& header, std::optional<ControlType> type);

 private:
  struct Aborted {
    AbortedTxn txn;
    bool has_data = false;
  };
  void begin_up_to(Offset offset);

  std::multimap<Offset, AbortedTxn> upcoming_;  // by first offset
  std::unordered_map<ProducerId, Aborted> aborted_;
  std::unordered_set<ProducerId> committed_;
  bool unread_ = false;
};

}  // namespace oncelog
