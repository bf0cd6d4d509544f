// Records the calls that make files and directories durable.
#include <sys/stat.h>

#include <cerrno>
#include <vector>

#include "tools/torture/crash_test/recorder/call.h"

namespace oncelog::crash_test {
namespace {

void note_outside_sync(const Call& call, const std::string& path) {
  const auto outside = call.state.seen.outside_files.find(path);
  if (outside != call.state.seen.outside_files.end()) outside->second.is_synced = true;
}

Result<CallPlan> observe_syncs(RecorderState& state, std::vector<Operation> syncs,
                               std::uint64_t sequence, const Origin& origin, bool is_exclusive) {
  for (Operation& sync : syncs) {
    sync.sequence = sequence;
    ONCELOG_TRY_ASSIGN(const bool fails,
                       state.faults.fails_sync({sync.file, sync.path}, sequence, origin));
    if (fails) return fail_with(EIO);
  }
  const auto add = [&builder = state.builder, syncs, origin](CallResult result) -> Status {
    if (result != 0) return {};
    for (const Operation& sync : syncs)
      ONCELOG_TRY(builder.add(sync, origin));
    return {};
  };
  return CallPlan{add, is_exclusive};
}

Result<CallPlan> plan_syncs(const Call& call, const std::vector<Operation>& syncs,
                            bool is_exclusive) {
  const Origin origin = call.origin();
  for (const Operation& sync : syncs) {
    // `begin_sync` skips a removed file, but a power loss may restore its name.
    if (!call.state.builder.has_name(sync.file))
      ONCELOG_TRY(call.state.builder.add_stores(sync.file));
  }
  return begin_sync(call, origin,
                    [&state = call.state, syncs, origin, is_exclusive](std::uint64_t sequence) {
                      return observe_syncs(state, syncs, sequence, origin, is_exclusive);
                    });
}

}  // namespace

Result<CallPlan> begin_sync(
    const Call& call, const Origin& origin,
    const std::function<Result<CallPlan>(std::uint64_t sequence_at_entry)>& plan) {
  TraceBuilder& builder = call.state.builder;
  // The kernel may write a mapped page of any file before this sync takes effect.
  ONCELOG_TRY(builder.add_all_stores());
  return call.state.slow_syncs.plan_sync(
      origin.stack,
      [&builder, plan, sequence = builder.last_sequence()](bool was_held) -> Result<CallPlan> {
        if (was_held) ONCELOG_TRY(builder.add_all_stores());
        return plan(sequence);
      });
}

Result<CallPlan> plan_sync(const Call& call) {
  const CallTarget target(call);
  if (!target.file) {
    note_outside_sync(call, target.path);
    return CallPlan();
  }
  const RecordedFile& file = *target.file;
  // Other threads continue during a file's sync, which does not cover their writes.
  return plan_syncs(call, {{OperationKind::kSync, file.id, file.path}},
                    S_ISDIR(file.status.st_mode));
}

Result<CallPlan> plan_sync_mapping(const Call& call) {
  std::vector<Operation> syncs;
  for (const MappedRange& range : call.shared_ranges()) {
    const auto mapping = call.state.mappings.find(range.inode);
    if (mapping == call.state.mappings.end()) continue;
    note_outside_sync(call, mapping->second.outside_path);
    if (const RecordedFile* const file = call.state.builder.mapped_file(mapping->second.file))
      syncs.push_back(
          {OperationKind::kSyncRange, file->id, file->path, {}, range.position, range.bytes});
  }
  if (syncs.empty()) return CallPlan();
  return plan_syncs(call, syncs, true);
}

Result<CallPlan> plan_sync_all(const Call& call) {
  RecorderState& state = call.state;
  const FileArguments& file = call.type().file;
  const bool is_syncfs = file.descriptor != kNoArgument;
  if (is_syncfs &&
      !state.builder.is_on_same_file_system(call.tracee.descriptor_link(call.descriptor(file))))
    return CallPlan();
  const Origin origin = call.origin();
  return begin_sync(
      call, origin, [&state, is_syncfs, origin](std::uint64_t sequence) -> Result<CallPlan> {
        if (is_syncfs) {  // sync cannot report an error
          ONCELOG_TRY_ASSIGN(const bool fails, state.faults.fails_sync({}, sequence, origin));
          if (fails) return fail_with(EIO);
        }
        ONCELOG_TRY(state.builder.add({OperationKind::kSyncAll}, origin));
        // The real call would wait for the dirty data of the whole machine.
        return CallPlan{.fixed_result = 0};
      });
}

}  // namespace oncelog::crash_test
