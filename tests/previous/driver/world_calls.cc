// The steps that are not one call: time, a full disk, the end of a process, and a look at the
// store.
#include <cstdint>
#include <string>
#include <utility>

#include "tests/previous/driver/calls.h"

namespace oncelog::driver {
namespace {

std::string all_records(const Log& log, Isolation isolation) {
  std::string records;
  FetchBuffer buffer;
  for (Offset offset = log.offsets().log_start;;) {
    const auto page = log.fetch({.offset = offset, .isolation = isolation}, buffer);
    if (!page.ok()) return records.append(to_string(page.error().code));
    records += describe_records(*page, offset);
    if (page->next_offset <= offset) return records;
    offset = page->next_offset;
  }
}

void observe_logs(Process& process) {
  for (const auto& log : process.logs()) {
    const std::string name = instance("log", log->name());
    process.out.add(instance("settings", log->name()), log->options());
    process.out.add(name, log->offsets());
    process.out.add(name, log->state());
    process.out.add(name + ".committed", all_records(*log, Isolation::kReadCommitted));
    process.out.add(name + ".uncommitted", all_records(*log, Isolation::kReadUncommitted));
  }
}

void observe_groups(Process& process) {
  if (!process.backend.offsets) return;
  const auto groups = process.offsets().groups();
  process.out.add("stored", groups.status());
  if (!groups.ok()) return;
  for (const std::string& group : *groups)
    process.out.add("stored[" + group + ']', process.offsets().offsets(group));
}

/// `behind_stored` distinguishes a stored offset at which a restart would skip records from one at
/// which it would repeat them, so that a reduction cannot turn the first into the second.
void observe_reader(Process& process, const std::string& name, const Reader& reader) {
  const std::vector<GroupOffset> positions = reader.consumer->positions();
  process.out.add(name, positions);
  if (reader.group.empty()) return;
  const auto stored = process.offsets().offsets(reader.group);
  if (!stored.ok()) return;
  for (const GroupOffset& position : positions) {
    bool is_behind = false;
    for (const GroupOffset& offset : *stored)
      is_behind =
          is_behind || (offset.partition == position.partition && position.offset < offset.offset);
    process.out.add(instance(name, position.partition) + ".behind_stored", is_behind);
  }
}

/// The clock jumps, so no work may be left over from before it.
void pass_time(Process& process, Step& step) {
  process.finish_background_work();
  process.machine.advance(step.get<std::int64_t>("ms"));
  process.finish_background_work();
}

/// Time passes while the log is never idle for long.
void steady_traffic(Process& process, Step& step) {
  constexpr std::int64_t kIntervalMs = 4'310;
  const auto log = process.log(step);
  for (int left = step.get("count", 1); left > 0; --left) {
    process.machine.advance(kIntervalMs);
    process.settle();
    RecordBatchBuilder batch;
    batch.add({.timestamp_ms = process.machine.now(), .key = "t", .value = "t"});
    process.out.result(log->append(std::move(batch).finish()).status());
    process.settle();
  }
  process.finish_background_work();
}

/// Otherwise the first failure would depend on which writes are still in memory.
void flush_all_logs(Process& process) {
  for (const LogSummary& summary : process.store().logs()) {
    if (const auto log = process.store().find_log(summary.name); log.ok())
      static_cast<void>((*log)->flush());
  }
  process.finish_background_work();
}

}  // namespace

void add_world_calls(Calls& calls) {
  calls["observe"] = [](Process& process, Step&) {
    observe_logs(process);
    observe_groups(process);
    for (const auto& [slot, reader] : process.readers)
      observe_reader(process, "position[" + std::to_string(slot) + ']', reader);
  };
  calls["wait"] = pass_time;
  calls["traffic"] = steady_traffic;
  calls["fill_disk"] = [](Process& process, Step&) {
    flush_all_logs(process);
    process.machine.set_full(true);
  };
  calls["free_disk"] = [](Process& process, Step&) {
    process.machine.set_full(false);
    process.finish_background_work();
  };
  calls["exit"] = [](Process& process, Step&) { process.kill(); };
}

}  // namespace oncelog::driver
