// Planted faults: what the torture tool must find, each one marked line of the library.
//
// In the library every ONCELOG_MUTANT(...) is the constant false. The program oncelog-mutants
// compiles the marked files once more with ONCELOG_MUTANTS defined and switches one fault on. It is
// built with the tests and never installed.
#pragma once

#ifdef ONCELOG_MUTANTS

#include <cstdint>

namespace oncelog {

enum class Mutant : std::uint8_t {
  kNone,
  kAckBeforeSync,        ///< durable appends are answered once they are written
  kLengthOnly,           ///< a batch is taken for whole when its length fits
  kStaleTailKept,        ///< what recovery cuts stays behind the log end
  kTailServedUnsynced,   ///< what recovery read is served before it is synced
  kTxnsFromSnapshot,     ///< markers behind the snapshot end no transaction
  kEpochNotPersisted,    ///< a producer comes back with the epoch before its last
  kAbortedIndexLost,     ///< a roll saves no aborted-transaction index
  kDuplicateWindowLost,  ///< of a producer's batches only the last is remembered
  kRecoveryPointEarly,   ///< the recovery point passes segments whose indexes are not saved
  kFloorNotLowered,      ///< a truncation leaves the recovery point where it was
  kDeleteUnsaved,        ///< delete_records answers before its checkpoint is durable
  kFailedSyncRetried,    ///< a sync that failed counts, as if a second try had said yes
  kJournalVoidUnsaved,   ///< a log is cut before the journal says that its entries are void
  kNewestTaken,          ///< compaction takes the newest record of a key too
  kDeletionUnsynced,     ///< delete_log does not sync its rename
  kMoveIncomplete,       ///< a move omits its final pass
  kCopyUnsynced,         ///< a copy returns before its name is durable
  kHardLinkKept,         ///< appends reach a segment that a backup shares
  kWriteUnsplit,         ///< a write exceeds unsynced_bytes_max
  kMissingLogsDropped,   ///< the logs of a missing disk count as deleted
};

/// The fault that is switched on. THREADS  set once, before anything runs.
extern Mutant active_mutant;

}  // namespace oncelog

#define ONCELOG_MUTANT(fault) (::oncelog::active_mutant == ::oncelog::Mutant::fault)

#else

namespace oncelog {
inline constexpr bool kNoMutants = false;
}  // namespace oncelog

#define ONCELOG_MUTANT(fault) ::oncelog::kNoMutants

#endif
