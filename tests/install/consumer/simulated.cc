// Uses the installed simulator as an outsider would: a store on a simulated disk whose power goes
// at each of its operations, whose space runs out and whose blocks go bad.
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <utility>
#include <vector>

#include <oncelog/fault_io.h>
#include <oncelog/sim.h>
#include <oncelog/store.h>

namespace {

struct Opened {
  std::shared_ptr<oncelog::Store> store;
  std::shared_ptr<oncelog::Log> log;
};

/// One life of a process on the disk; empty when it does not open.
Opened open_on(std::shared_ptr<oncelog::Io> io) {
  auto store = oncelog::Store::open({.data_dirs = {"data"}, .io = std::move(io)});
  if (!store.ok()) return {};
  auto log = (*store)->open_log({.topic = "orders", .partition = 0}, oncelog::LogOptions{});
  if (!log.ok()) return {};
  return {*store, *log};
}

oncelog::Result<oncelog::AppendResult> append(oncelog::Log& log) {
  oncelog::RecordBatchBuilder batch;
  batch.add({.timestamp_ms = oncelog::SimClock::kStartMs, .key = "k", .value = "v"});
  return log.append(std::move(batch).finish());
}

/// Every crash state of a run of ten appends keeps what was acknowledged until then.
bool survives_power_cuts() {
  struct Moment {
    std::shared_ptr<oncelog::SimDisk> disk;
    oncelog::Offset acknowledged;
  };
  const auto disk = std::make_shared<oncelog::SimDisk>();
  const auto io = std::make_shared<oncelog::SimIo>(disk);
  std::vector<Moment> moments;
  oncelog::Offset acknowledged = 0;
  io->on_operation([&](const oncelog::SimOperation&) {
    moments.push_back({disk->clone(), acknowledged});
  });
  const Opened run = open_on(io);
  if (!run.log) return false;
  while (acknowledged < 10 && append(*run.log).ok())
    ++acknowledged;
  std::uint64_t seed = 0;
  for (const Moment& moment : moments) {
    moment.disk->power_cut(oncelog::PowerCut::kSubset, ++seed);
    const Opened after = open_on(std::make_shared<oncelog::SimIo>(moment.disk));
    if (!after.log || after.log->offsets().log_end < moment.acknowledged) return false;
  }
  std::printf("crash states: %zu\n", moments.size());
  return acknowledged == 10;
}

/// The third write finds the disk full; the next one does not.
bool goes_on_after_a_full_disk() {
  const auto plan = std::make_shared<oncelog::FaultPlan>();
  const auto sim = std::make_shared<oncelog::SimIo>(std::make_shared<oncelog::SimDisk>());
  const Opened run = open_on(std::make_shared<oncelog::FaultIo>(sim, plan));
  if (!run.log) return false;
  oncelog::FaultRule rule;
  rule.file = "*.log";
  rule.nth = 3;
  rule.sys_errno = ENOSPC;
  if (!plan->add(rule).ok()) return false;
  if (!append(*run.log).ok() || !append(*run.log).ok()) return false;
  const auto refused = append(*run.log);
  if (refused.ok() || refused.error().code != oncelog::ErrorCode::kDiskFull) return false;
  // There is space again, which the store finds out by its clock.
  for (int i = 0; i < 100 && !append(*run.log).ok(); ++i) {
    sim->clock().advance_ms(100);
    run.store->poll();
  }
  return run.log->offsets().log_end == 3;
}

/// A bit of what was acknowledged flips while the machine is off.
bool says_so_when_a_bit_flips() {
  const auto disk = std::make_shared<oncelog::SimDisk>();
  {
    const Opened run = open_on(std::make_shared<oncelog::SimIo>(disk));
    for (int i = 0; i < 3; ++i) {
      if (!run.log || !append(*run.log).ok()) return false;
    }
    disk->power_cut(oncelog::PowerCut::kNoneKept, 1);
  }
  const auto bad = disk->damage(oncelog::BlockFault::kBitFlip, 7, "*.log");
  const Opened after = open_on(std::make_shared<oncelog::SimIo>(disk));
  if (!bad || !after.log) return false;
  const oncelog::RecoveryReport& report = after.log->recovery_report();
  std::printf("%s, byte %lld: %s\n", bad->path.c_str(), static_cast<long long>(bad->position),
              oncelog::to_string(report).c_str());
  return report.verdict != oncelog::Verdict::kNone;
}

}  // namespace

int main() {
  return survives_power_cuts() && goes_on_after_a_full_disk() && says_so_when_a_bit_flips() ? 0 : 1;
}
