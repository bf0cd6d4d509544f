// The list of planted faults, and the wrappers among them.
#include "tools/torture/mutants/planted_faults.h"

#include <array>

#include "oncelog/fault_io.h"

#include "tools/torture/mutants/forgetful_io.h"

namespace oncelog::torture {
namespace {

constexpr std::array kFaults{
    PlantedFault{"lying-fsync", "the disk ignores syncs of segment files"},
    PlantedFault{"create-unsynced", "no directory fsync after a log file is created"},
    PlantedFault{"rename-unsynced", "no directory fsync after a rename"},
    PlantedFault{"snapshot-unsynced", "snapshots are renamed before their data is synced"},
    PlantedFault{"cleaned-unsynced", "compacted segments replace others before they are synced"},
    PlantedFault{"settings-unsynced", "a log's settings are not synced", false, Workloads::kStore},
    PlantedFault{"ack-before-fsync", "durable appends are acknowledged before they are synced",
                 true},
    PlantedFault{"length-only", "a batch is accepted without a CRC check", true},
    PlantedFault{"fsync-retried", "a failed fsync is treated as successful", true},
    PlantedFault{"stale-tail", "recovery leaves a torn tail in the file", true},
    PlantedFault{"tail-unsynced", "recovered data is served before it is synced", true},
    PlantedFault{"lso-from-snapshot", "markers after the snapshot are ignored", true},
    PlantedFault{"epoch-lost", "a producer is recovered with its previous epoch", true},
    PlantedFault{"aborted-index-lost", "a roll saves no aborted-transaction index", true},
    PlantedFault{"duplicate-window-lost", "only a producer's last batch is remembered", true},
    PlantedFault{"recovery-point-early", "the recovery point passes unsaved indexes", true},
    PlantedFault{"floor-not-lowered", "truncation does not lower the recovery point", true},
    PlantedFault{"aborts-unsaved", "a sidecar is saved before the aborts that it counts", true},
    PlantedFault{"void-unsaved", "a log is truncated before its void entry is durable", true},
    PlantedFault{"delete-unsaved", "delete_records returns before its checkpoint is durable", true},
    PlantedFault{"newest-taken", "compaction deletes the newest record of a key too", true},
    PlantedFault{"deletion-unsynced", "delete_log does not sync its rename", true,
                 Workloads::kStore},
    PlantedFault{"move-incomplete", "a move omits its final pass", true, Workloads::kStore},
    PlantedFault{"copy-unsynced", "a copy returns before its name is durable", true,
                 Workloads::kStore},
    PlantedFault{"rewrite-unnoticed", "a reader continues in a truncated or replaced segment", true,
                 Workloads::kStore},
    PlantedFault{"hard-link-kept", "appends reach a segment that a backup shares", true,
                 Workloads::kStore},
    PlantedFault{"instant-per-log", "a backup of the store copies each log at another time", true,
                 Workloads::kStore},
    PlantedFault{"transactions-unguarded", "a tool lets Kafka start with an unlisted transaction",
                 true, Workloads::kStore},
    PlantedFault{"write-unsplit", "a write exceeds unsynced_bytes_max", true, Workloads::kStore},
    PlantedFault{"missing-logs-dropped", "the logs of a missing disk count as deleted", true,
                 Workloads::kStore},
    PlantedFault{"tail-unpinned", "a sync frees journal entries that are only in memory", true},
    PlantedFault{"tail-early", "batches reach their segment before their frame is durable", true,
                 Workloads::kStore},
    PlantedFault{"rolled-segment-lost", "replay creates no segment for a deferred roll", true},
    PlantedFault{"unextended-size-trusted",
                 "recovery also skips the truncation of a segment that replay has not extended",
                 true, Workloads::kStore},
    PlantedFault{"fence-ignored", "after a journal failure, logs sync in any order", true,
                 Workloads::kStore},
    PlantedFault{"direct-group-overtaken",
                 "a decision is journaled before a direct group is durable", true,
                 Workloads::kStore},
    PlantedFault{"frame-partly-synced", "the flush of a frame covers only its first block", true,
                 Workloads::kStore},
    PlantedFault{"unstaged-batch-decided",
                 "a small transaction is decided although a batch is not in its frame", true,
                 Workloads::kStore},
    PlantedFault{"condition-ignores-queue",
                 "an expected offset may miss the appends that are not yet acknowledged", true,
                 Workloads::kStore},
    PlantedFault{"atomic-batch-unsynced",
                 "an atomic append commits when only its first batch is durable", true,
                 Workloads::kStore},
    PlantedFault{"journal-shrunk-early", "a journal shrinks before both headers record it", true,
                 Workloads::kStore},
    PlantedFault{"unacknowledged-shown", "followers read batches that can still be lost", true,
                 Workloads::kStore},
    PlantedFault{"security-unsynced", "the file of ACLs is renamed before it is synced", false,
                 Workloads::kSecurity},
    PlantedFault{"security-name-unsynced", "no directory fsync after the file of ACLs is replaced",
                 false, Workloads::kSecurity},
    PlantedFault{"open-expires-nothing", "an open keeps the producers that have expired", true,
                 Workloads::kProducers},
    PlantedFault{"append-time-ignored", "a producer expires by its timestamp alone", true,
                 Workloads::kProducers},
    PlantedFault{"downtime-expires-producers",
                 "an open after a crash expires producers by the clock", true,
                 Workloads::kProducers},
    PlantedFault{"maintenance-hides-crash",
                 "an offline command lets the next open expire by the clock", true,
                 Workloads::kProducers},
    PlantedFault{"crash-renews-all", "an open after a crash gives every producer the current time",
                 true, Workloads::kProducers},
    PlantedFault{"records-not-compared", "a batch is a duplicate by its sequences alone", true,
                 Workloads::kProducers},
    PlantedFault{"expired-sequences-trusted",
                 "an expired producer's batch is a duplicate of a deleted one", true,
                 Workloads::kProducers},
    PlantedFault{"deleted-retry-refused", "a retry is refused because its original is gone", true,
                 Workloads::kProducers},
    PlantedFault{"compacted-txn-reopened", "a rebuild reopens a compacted transaction", true,
                 Workloads::kProducers},
    PlantedFault{"deleted-before-saved", "a segment is deleted before its producers are saved",
                 true, Workloads::kProducers},
    PlantedFault{"start-raised-before-saved", "the log start passes the batches without a snapshot",
                 true, Workloads::kProducers},
    PlantedFault{"refusal-not-noted", "a new producer's batch overtakes one that was refused", true,
                 Workloads::kProducers},
    PlantedFault{"corruption-skipped", "a corrupt batch counts as the end of its segment", true,
                 Workloads::kCorruption},
    PlantedFault{"summary-ignored", "a segment is not compared with its summary", true,
                 Workloads::kCorruption},
    PlantedFault{"finding-unreported", "compaction does not report a corrupt segment", true,
                 Workloads::kCorruption},
    PlantedFault{"known-corruption-sent",
                 "a cached batch is sent although it is known to be corrupt", true,
                 Workloads::kCorruption},
    PlantedFault{"moved-paths-kept", "after a failed load, a moved log reads its old directory",
                 true, Workloads::kCorruption},
    PlantedFault{"marker-retried-for-ever", "a marker retries while the reserve is refilled", true,
                 Workloads::kCorruption},
    PlantedFault{"hidden-abort-ignored", "a truncation shows records whose abort marker it hides",
                 true, Workloads::kCorruption},
    PlantedFault{"undecided-uploaded", "segments past the last stable offset are uploaded", true,
                 Workloads::kTiered},
    PlantedFault{"later-aborts-omitted", "an upload lists only the aborts of its own markers", true,
                 Workloads::kTiered},
    PlantedFault{"upload-unconfirmed", "an acknowledged object is assumed to exist", true,
                 Workloads::kTiered},
    PlantedFault{"unuploaded-deleted", "local retention passes the end of the manifest's copy",
                 true, Workloads::kTiered},
    PlantedFault{"tiers-counted-twice", "retention.bytes counts a segment in both tiers", true,
                 Workloads::kTiered},
    PlantedFault{"tail-dated-by-file",
                 "batches in the journal expire by their segment's file time",
                 true,
                 Workloads::kTiered,
                 TortureMode::kSim,
                 {},
                 true},
    PlantedFault{"agreement-skipped", "a manifest is copied although its last batch differs", true,
                 Workloads::kTiered},
    PlantedFault{"sweep-too-wide", "a sweep deletes a later manifest's objects", true,
                 Workloads::kTiered},
    PlantedFault{"block-unverified", "a downloaded block is not compared with its hash", true,
                 Workloads::kTiered},
    PlantedFault{"remote-epochs-omitted", "epoch queries ignore the manifest's epochs", true,
                 Workloads::kTiered},
    PlantedFault{"restart-without-producers", "a restart from the bucket omits the producers", true,
                 Workloads::kTiered},
    PlantedFault{"restored-abort-commits", "a restart commits every open transaction", true,
                 Workloads::kTiered},
    PlantedFault{"old-epoch-accepted",
                 "the coordinator accepts a fenced producer epoch",
                 true,
                 {},
                 TortureMode::kTxn},
    PlantedFault{"marker-before-decision",
                 "markers are sent before the decision is durable",
                 true,
                 {},
                 TortureMode::kTxn},
    PlantedFault{"marker-skipped",
                 "a transaction completes although a marker failed",
                 true,
                 {},
                 TortureMode::kTxn},
    PlantedFault{"prepared-times-out",
                 "a prepared transaction is aborted after 2^31 ms",
                 true,
                 {},
                 TortureMode::kTxn},
    PlantedFault{"reload-not-resent",
                 "a producer without retries fails if its own call reloads a log",
                 true,
                 {},
                 TortureMode::kTxn},
    PlantedFault{"deposed-leader-acks",
                 "a deposed leader acknowledges its pending appends",
                 true,
                 {},
                 TortureMode::kCluster},
    PlantedFault{"watermark-under-min",
                 "the high watermark advances below the minimum ISR",
                 true,
                 {},
                 TortureMode::kCluster},
    PlantedFault{"watermark-skips-joiner",
                 "the high watermark ignores a proposed ISR member",
                 true,
                 {},
                 TortureMode::kCluster},
    PlantedFault{"log-start-trusted",
                 "a replica accepts a log start that nothing has set",
                 true,
                 {},
                 TortureMode::kCluster,
                 "false_log_start"},
    PlantedFault{"survey-skipped",
                 "an elected replica leads although another has more records",
                 true,
                 {},
                 TortureMode::kCluster},
    PlantedFault{"damaged-leader-stays",
                 "a damaged replica keeps its leadership",
                 true,
                 {},
                 TortureMode::kCluster},
    PlantedFault{"discard-keeps-epoch",
                 "a leader continues its epoch after it has discarded a fetched batch",
                 true,
                 {},
                 TortureMode::kCluster,
                 "refused_writes"},
    PlantedFault{"watermark-skips-leader",
                 "the high watermark ignores the leader's own flush",
                 true,
                 {},
                 TortureMode::kCluster},
    PlantedFault{"remote-records-copied",
                 "a leader sends a follower the records that are only in the bucket",
                 true,
                 {},
                 TortureMode::kCluster},
    PlantedFault{"bucket-ignored",
                 "an incomplete replica leads without reading the manifest",
                 true,
                 {},
                 TortureMode::kCluster},
    PlantedFault{"search-skipped",
                 "a retry that has left the producer's window is rejected",
                 true,
                 {},
                 TortureMode::kCluster},
};

EngineSwitch& the_switch() {
  static EngineSwitch turn_on = nullptr;
  return turn_on;
}

WrapIo lying_about(std::string_view files) {
  return [files = std::string(files)](std::shared_ptr<Io> io) -> std::shared_ptr<Io> {
    FaultRule lie;
    lie.on = FaultPoint::kFsync;
    lie.file = files;
    lie.times = -1;
    lie.lie = true;
    auto plan = std::make_shared<FaultPlan>();
    static_cast<void>(plan->add(lie));  // the rule is valid
    return std::make_shared<FaultIo>(std::move(io), std::move(plan));
  };
}

WrapIo forgetting(ForgottenSync what) {
  return [what](std::shared_ptr<Io> io) -> std::shared_ptr<Io> {
    return std::make_shared<ForgetfulIo>(std::move(io), what);
  };
}

}  // namespace

std::span<const PlantedFault> planted_faults() {
  return kFaults;
}

WrapIo wrapper_of(std::string_view fault) {
  if (fault == "lying-fsync") return lying_about("*.log");
  if (fault == "cleaned-unsynced") return lying_about("*.cleaned");
  if (fault == "snapshot-unsynced") return lying_about("oncelog.tmp.*.snapshot.part");
  if (fault == "settings-unsynced") return lying_about("*oncelog.settings*");
  if (fault == "security-unsynced") return lying_about("oncelog.tmp.oncelog.security");
  if (fault == "security-name-unsynced") return forgetting(ForgottenSync::kSyncAfterRename);
  if (fault == "create-unsynced") return forgetting(ForgottenSync::kSyncAfterCreate);
  if (fault == "rename-unsynced") return forgetting(ForgottenSync::kSyncAfterRename);
  return nullptr;
}

void set_engine_switch(EngineSwitch turn_on) {
  the_switch() = turn_on;
}

EngineSwitch engine_switch() {
  return the_switch();
}

}  // namespace oncelog::torture
