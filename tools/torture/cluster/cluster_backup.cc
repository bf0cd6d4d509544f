// Reads the copy's segments from the disk, so that no recovery can repair or hide anything.
#include "tools/torture/cluster/cluster_backup.h"

#include <algorithm>
#include <string>
#include <vector>

#include "tools/torture/cluster/log_audit.h"

namespace oncelog::tools::broker::simulation {
namespace {

void audit_segment(RunContext& run, SimDisk& disk, const std::string& path, LogAudit& audit) {
  const std::vector<std::byte> bytes = disk.read_file(path).value();
  for (std::span<const std::byte> rest = bytes; !rest.empty();) {
    const Result<RecordBatchView> batch = RecordBatchView::parse(rest);
    const bool is_valid = batch.ok() && batch->crc_matches();
    run.check(Invariant::kDamageSilent, is_valid, [&] {
      return text("{} has an invalid batch at byte {}, but its log reports no corruption", path,
                  bytes.size() - rest.size());
    });
    if (!is_valid) return;
    audit.add(*batch);
    rest = rest.subspan(batch->bytes().size());
  }
}

}  // namespace

void back_up_replica(RunContext& run, Ledger& ledger, BrokerMachine& machine, Log& log) {
  const std::string data_dir = text("/backup{}", run.cluster().steps());
  const LogOffsets before = log.offsets();
  const Result<Offset> end = log.checkpoint_to(data_dir);
  run.trace().line("broker {}: backup of {}: {}", machine.id(), to_string(log.name()),
                   end.ok() ? text("ends at {}", *end) : to_string(end.error()));
  SimDisk& disk = machine.disk();
  std::vector<std::string> paths = machine.files();
  std::erase_if(paths, [&](const std::string& path) { return !path.starts_with(data_dir + '/'); });
  const bool is_current = run.cluster().log(machine.id(), log.name()).get() == &log;
  if (end.ok() && is_current && log.integrity().ok()) {
    run.note("backups_checked");
    // A follower may have restarted its log at a lower offset meanwhile.
    const Offset start = std::max(before.local_start, log.offsets().local_start);
    LogAudit audit(run, ledger, {log.name(), machine.id(), "backup", start, before.high_watermark},
                   Invariant::kBackupChanged);
    for (const std::string& path : paths) {
      if (path.ends_with(".log")) audit_segment(run, disk, path, audit);
    }
    audit.finish();
  }
  for (const std::string& path : paths)
    static_cast<void>(disk.remove_file(path));
}

}  // namespace oncelog::tools::broker::simulation
