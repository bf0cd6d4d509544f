// Planted faults: what the torture tool must find, each one marked line of the library.
//
// In the library every ONCELOG_MUTANT(...) is the constant false. The program oncelog-mutants
// compiles the marked files once more with ONCELOG_MUTANTS defined and switches one fault on.
// `torture self-test` runs that program.
#pragma once

#ifdef ONCELOG_MUTANTS

#include <cstdint>

namespace oncelog {

enum class Mutant : std::uint8_t {
  kNone,
  kAckBeforeSync,         ///< durable appends are acknowledged once they are written
  kLengthOnly,            ///< a batch counts as valid when its length fits
  kStaleTailKept,         ///< truncated bytes stay after the log end
  kTailServedUnsynced,    ///< the recovered tail is served before it is synced
  kTxnsFromSnapshot,      ///< markers after the snapshot end no transaction
  kEpochNotPersisted,     ///< a producer comes back with the epoch before its last
  kAbortedIndexLost,      ///< a roll saves no aborted-transaction index
  kDuplicateWindowLost,   ///< of a producer's batches only the last is remembered
  kRecoveryPointEarly,    ///< the recovery point passes segments whose indexes are not saved
  kFloorNotLowered,       ///< a truncation leaves the recovery point where it was
  kDeleteUnsaved,         ///< delete_records returns before its checkpoint is durable
  kFailedSyncRetried,     ///< a failed sync counts as successful
  kJournalVoidUnsaved,    ///< a log is truncated before its void entry is durable
  kNewestTaken,           ///< compaction removes the newest record of a key too
  kDeletionUnsynced,      ///< delete_log does not sync its rename
  kMoveIncomplete,        ///< a move omits its final pass
  kCopyUnsynced,          ///< a copy returns before its name is durable
  kRewriteUnnoticed,      ///< a reader continues in a segment that was truncated or replaced
  kHardLinkKept,          ///< appends reach a segment that a backup shares
  kWriteUnsplit,          ///< a write exceeds unsynced_bytes_max
  kMissingLogsDropped,    ///< the logs of a missing disk count as deleted
  kTailNotPinned,         ///< a sync frees journal entries whose batches are only in memory
  kTailWrittenEarly,      ///< batches reach their segment before their frame is durable
  kRolledSegmentLost,     ///< replay does not create a segment that only the journal names
  kFenceIgnored,          ///< after a journal failure, logs sync in any order
  kDirectGroupOvertaken,  ///< a decision is journaled before a direct group is durable
  kUnacknowledgedShown,   ///< the acknowledged end is the written end
  kJournalShrunkEarly,    ///< a journal shrinks before its second header records the new size
  kOldEpochAccepted,      ///< the coordinator accepts a fenced producer epoch
  kMarkerBeforeDecision,  ///< markers are sent before the decision is durable
  kMarkerSkipped,         ///< a transaction completes although a marker failed
  kDeposedLeaderAcks,     ///< a deposed leader acknowledges its pending appends
  kWatermarkUnderMinIsr,  ///< the high watermark advances below the minimum ISR
  kWatermarkSkipsJoiner,  ///< the high watermark ignores a proposed ISR member
  kLogStartTrusted,       ///< a replica accepts a log start that nothing has set
  kSurveySkipped,         ///< an elected replica leads although another has more records
  kDamagedLeaderStays,    ///< a damaged replica keeps its leadership
  kPreparedTimesOut,      ///< a prepared transaction is aborted after 2^31 ms
  kCorruptionSkipped,     ///< a corrupt batch counts as the end of its segment
  kSummaryIgnored,        ///< a segment is not compared with its summary
  kFindingUnreported,     ///< compaction does not report a corrupt segment
  kKnownCorruptionSent,   ///< a cached batch is sent although it is known to be corrupt
  kMovedPathsKept,        ///< after a failed load, a moved log reads its old directory
  kMarkerRetriedForEver,  ///< a marker retries while the reserve is refilled
  kHiddenAbortIgnored,    ///< a truncation shows records whose abort marker it hides
  kDiscardKeepsEpoch,     ///< a leader continues its epoch after it has discarded a fetched batch
  kWatermarkSkipsLeader,  ///< the high watermark ignores the leader's own flush
  kSearchSkipped,         ///< a retry that has left the producer's window is rejected
  kUndecidedUploaded,     ///< segments past the last stable offset are uploaded
  kLaterAbortsOmitted,    ///< an upload lists only the aborts of its own markers
  kUploadUnconfirmed,     ///< an acknowledged object is assumed to exist
  kUnuploadedDeleted,     ///< local retention passes the end of the manifest's copy
  kTiersCountedTwice,     ///< retention.bytes counts a segment in both tiers
  kAgreementSkipped,      ///< a manifest is copied although its last batch differs
  kSweepTooWide,          ///< a sweep deletes a later manifest's objects
  kBlockUnverified,       ///< a downloaded block is not compared with its hash
  kRemoteEpochsOmitted,   ///< epoch queries ignore the manifest's epochs
  kRestartWithoutProducers,  ///< a restart from the bucket omits the producers
  kRestoredAbortCommits,     ///< a restart commits every open transaction
  kRemoteRecordsCopied,      ///< a leader sends a follower the records that are only in the bucket
  kBucketIgnored,            ///< an incomplete replica leads without reading the manifest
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
