// The switch of the planted faults of the engine; part of the program oncelog-mutants alone.
#include <string_view>

#include "storage/base/mutant.h"
#include "tools/torture/mutants/planted_faults.h"

namespace oncelog {

Mutant active_mutant = Mutant::kNone;

namespace torture {
namespace {

struct Named {
  std::string_view name;
  Mutant mutant;
};
constexpr Named kMutants[] = {
    {"ack-before-fsync", Mutant::kAckBeforeSync},
    {"length-only", Mutant::kLengthOnly},
    {"fsync-retried", Mutant::kFailedSyncRetried},
    {"stale-tail", Mutant::kStaleTailKept},
    {"tail-unsynced", Mutant::kTailServedUnsynced},
    {"lso-from-snapshot", Mutant::kTxnsFromSnapshot},
    {"epoch-lost", Mutant::kEpochNotPersisted},
    {"aborted-index-lost", Mutant::kAbortedIndexLost},
    {"duplicate-window-lost", Mutant::kDuplicateWindowLost},
    {"recovery-point-early", Mutant::kRecoveryPointEarly},
    {"floor-not-lowered", Mutant::kFloorNotLowered},
    {"void-unsaved", Mutant::kJournalVoidUnsaved},
    {"delete-unsaved", Mutant::kDeleteUnsaved},
    {"newest-taken", Mutant::kNewestTaken},
    {"deletion-unsynced", Mutant::kDeletionUnsynced},
    {"move-incomplete", Mutant::kMoveIncomplete},
    {"copy-unsynced", Mutant::kCopyUnsynced},
    {"rewrite-unnoticed", Mutant::kRewriteUnnoticed},
    {"hard-link-kept", Mutant::kHardLinkKept},
    {"write-unsplit", Mutant::kWriteUnsplit},
    {"missing-logs-dropped", Mutant::kMissingLogsDropped},
    {"tail-unpinned", Mutant::kTailNotPinned},
    {"tail-early", Mutant::kTailWrittenEarly},
    {"rolled-segment-lost", Mutant::kRolledSegmentLost},
    {"fence-ignored", Mutant::kFenceIgnored},
    {"direct-group-overtaken", Mutant::kDirectGroupOvertaken},
    {"journal-shrunk-early", Mutant::kJournalShrunkEarly},
    {"unacknowledged-shown", Mutant::kUnacknowledgedShown},
    {"corruption-skipped", Mutant::kCorruptionSkipped},
    {"summary-ignored", Mutant::kSummaryIgnored},
    {"finding-unreported", Mutant::kFindingUnreported},
    {"known-corruption-sent", Mutant::kKnownCorruptionSent},
    {"moved-paths-kept", Mutant::kMovedPathsKept},
    {"marker-retried-for-ever", Mutant::kMarkerRetriedForEver},
    {"hidden-abort-ignored", Mutant::kHiddenAbortIgnored},
    {"undecided-uploaded", Mutant::kUndecidedUploaded},
    {"later-aborts-omitted", Mutant::kLaterAbortsOmitted},
    {"upload-unconfirmed", Mutant::kUploadUnconfirmed},
    {"unuploaded-deleted", Mutant::kUnuploadedDeleted},
    {"tiers-counted-twice", Mutant::kTiersCountedTwice},
    {"agreement-skipped", Mutant::kAgreementSkipped},
    {"sweep-too-wide", Mutant::kSweepTooWide},
    {"block-unverified", Mutant::kBlockUnverified},
    {"remote-epochs-omitted", Mutant::kRemoteEpochsOmitted},
    {"restart-without-producers", Mutant::kRestartWithoutProducers},
    {"restored-abort-commits", Mutant::kRestoredAbortCommits},
    {"old-epoch-accepted", Mutant::kOldEpochAccepted},
    {"marker-before-decision", Mutant::kMarkerBeforeDecision},
    {"marker-skipped", Mutant::kMarkerSkipped},
    {"prepared-times-out", Mutant::kPreparedTimesOut},
    {"deposed-leader-acks", Mutant::kDeposedLeaderAcks},
    {"watermark-under-min", Mutant::kWatermarkUnderMinIsr},
    {"watermark-skips-joiner", Mutant::kWatermarkSkipsJoiner},
    {"log-start-trusted", Mutant::kLogStartTrusted},
    {"survey-skipped", Mutant::kSurveySkipped},
    {"damaged-leader-stays", Mutant::kDamagedLeaderStays},
    {"discard-keeps-epoch", Mutant::kDiscardKeepsEpoch},
    {"watermark-skips-leader", Mutant::kWatermarkSkipsLeader},
    {"search-skipped", Mutant::kSearchSkipped},
    {"remote-records-copied", Mutant::kRemoteRecordsCopied},
    {"bucket-ignored", Mutant::kBucketIgnored},
};

bool turn_on(std::string_view fault) {
  for (const Named& named : kMutants) {
    if (named.name != fault) continue;
    active_mutant = named.mutant;
    return true;
  }
  return false;
}

/// Registers the switch before main. Otherwise this is the ordinary program.
struct Registered {
  Registered() { set_engine_switch(turn_on); }
} const kRegistered;

}  // namespace
}  // namespace torture
}  // namespace oncelog
