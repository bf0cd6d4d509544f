// The list of planted faults, and the wrappers among them.
#include "tools/torture/mutants/planted_faults.h"

#include <array>

#include "oncelog/fault_io.h"

#include "tools/torture/mutants/forgetful_io.h"

namespace oncelog::torture {
namespace {

constexpr std::array kFaults{
    PlantedFault{"lying-fsync", "the disk says that log files are synced and does nothing"},
    PlantedFault{"create-unsynced", "no directory fsync after a log file is created"},
    PlantedFault{"rename-unsynced", "no directory fsync after a rename"},
    PlantedFault{"snapshot-unsynced", "snapshots get their name before their data is synced"},
    PlantedFault{"cleaned-unsynced", "compacted segments replace others before they are synced"},
    PlantedFault{"ack-before-fsync", "durable appends are answered once they are written", true},
    PlantedFault{"length-only", "a batch counts as whole when its length fits", true},
    PlantedFault{"fsync-retried", "a failed fsync counts as if a second try had said yes", true},
    PlantedFault{"stale-tail", "what recovery cuts stays behind the log end", true},
    PlantedFault{"tail-unsynced", "what recovery read is served before it is synced", true},
    PlantedFault{"lso-from-snapshot", "markers behind the snapshot end no transaction", true},
    PlantedFault{"epoch-lost", "a producer comes back with the epoch before its last", true},
    PlantedFault{"aborted-index-lost", "a roll saves no aborted-transaction index", true},
    PlantedFault{"duplicate-window-lost", "only a producer's last batch is remembered", true},
    PlantedFault{"recovery-point-early", "the recovery point passes unsaved indexes", true},
    PlantedFault{"floor-not-lowered", "a cut leaves the recovery point where it was", true},
    PlantedFault{"void-unsaved", "a log is cut before the journal says so", true},
    PlantedFault{"delete-unsaved", "delete_records answers before its checkpoint is durable", true},
    PlantedFault{"newest-taken", "compaction takes the newest record of a key too", true},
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
    static_cast<void>(plan->add(lie));  // the rule makes sense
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
