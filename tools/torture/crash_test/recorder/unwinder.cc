// Unwinds with libdw. Symbols are looked up later, and only for the stacks that a report shows.
#include "tools/torture/crash_test/recorder/unwinder.h"

#include <optional>
#include <utility>

#include <elfutils/libdwfl.h>

#include "tools/torture/crash_test/trace/trace.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kFramesMax = 24;
constexpr std::size_t kProcessesMax = 16;  // each holds a descriptor for each of its modules
constexpr std::uint64_t kRegionBytes = 1 << 16;

struct StackWalk {
  Dwfl* modules = nullptr;
  Stack stack = {};
  std::optional<std::uint64_t> region_without_module = {};
};

int add_frame(Dwfl_Frame* state, void* argument) {
  StackWalk& walk = *static_cast<StackWalk*>(argument);
  StackFrame frame;
  if (!dwfl_frame_pc(state, &frame.address, nullptr)) return DWARF_CB_ABORT;
  --frame.address;  // from the return address into the call instruction
  const char* const module =
      dwfl_module_info(dwfl_addrmodule(walk.modules, frame.address), nullptr, &frame.module_begin,
                       &frame.module_end, nullptr, nullptr, nullptr, nullptr);
  if (module == nullptr || frame.address >= frame.module_end) {
    walk.region_without_module = frame.address / kRegionBytes;
    return DWARF_CB_ABORT;
  }
  frame.module = module;
  walk.stack.hash = combine_hashes(combine_hashes(walk.stack.hash, hash_of(frame.module)),
                                   frame.address - frame.module_begin);
  walk.stack.frames.push_back(std::move(frame));
  return walk.stack.frames.size() < kFramesMax ? DWARF_CB_OK : DWARF_CB_ABORT;
}

StackWalk walk_stack(Dwfl* modules, pid_t thread) {
  StackWalk walk{modules};
  if (modules != nullptr) dwfl_getthread_frames(modules, thread, add_frame, &walk);
  return walk;
}

std::shared_ptr<Dwfl> load_modules(pid_t thread) {
  static constexpr Dwfl_Callbacks kMappedFiles{dwfl_linux_proc_find_elf,
                                               dwfl_build_id_find_debuginfo, nullptr, nullptr};
  std::shared_ptr<Dwfl> modules(dwfl_begin(&kMappedFiles), &dwfl_end);
  const bool is_loaded = modules && dwfl_linux_proc_report(modules.get(), thread) == 0 &&
                         dwfl_report_end(modules.get(), nullptr, nullptr) == 0 &&
                         dwfl_linux_proc_attach(modules.get(), thread, true) == 0;
  return is_loaded ? modules : nullptr;
}

}  // namespace

Stack Unwinder::unwind(const Tracee& tracee) {
  const pid_t thread = tracee.thread();
  if (!process_of_thread_.contains(thread))
    process_of_thread_[thread] = tracee.process().value_or(thread);
  const pid_t id = process_of_thread_[thread];
  if (!processes_.contains(id)) {
    if (processes_.size() == kProcessesMax) processes_.erase(processes_.begin());
    processes_[id].modules = load_modules(thread);
  }
  Process& process = processes_[id];
  StackWalk walk = walk_stack(process.modules.get(), thread);
  if (walk.region_without_module &&
      process.regions_without_module.insert(*walk.region_without_module).second) {
    process.modules = load_modules(thread);  // it may have loaded a library
    walk = walk_stack(process.modules.get(), thread);
  }
  return std::move(walk.stack);
}

void Unwinder::forget(pid_t thread) {
  process_of_thread_.erase(thread);
  processes_.erase(thread);
}

}  // namespace oncelog::crash_test
