// Looks up function names and source lines with libdw.
#include "tools/torture/crash_test/trace/stack.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string_view>

#include <dwarf.h>
#include <elfutils/libdwfl.h>

#include "tools/common/text.h"
#include "tools/torture/crash_test/trace/symbol_names.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kFramesShown = 10;

std::string_view file_name_of(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

/// A position in a function. Each part may be unknown.
struct SourceFrame {
  const char* symbol = nullptr;
  const char* source = nullptr;
  int line = 0;
};

/// Appends the inlined calls below `parent` that contain the address, outermost first.
bool find_inlined_calls(Dwarf_Die& parent, Dwarf_Addr address, std::vector<Dwarf_Die>& calls) {
  Dwarf_Die child{};
  for (int end = dwarf_child(&parent, &child); end == 0; end = dwarf_siblingof(&child, &child)) {
    const int tag = dwarf_tag(&child);
    if (dwarf_haspc(&child, address) > 0) {
      if (tag == DW_TAG_inlined_subroutine) calls.push_back(child);
      find_inlined_calls(child, address, calls);
      return true;
    }
    const bool is_scope = tag == DW_TAG_namespace || tag == DW_TAG_structure_type;
    if (is_scope && find_inlined_calls(child, address, calls)) return true;
  }
  return false;
}

const char* inlined_symbol(Dwarf_Die& call) {
  Dwarf_Attribute value{};
  const char* const symbol =
      dwarf_formstring(dwarf_attr_integrate(&call, DW_AT_linkage_name, &value));
  return symbol != nullptr ? symbol : dwarf_diename(&call);
}

SourceFrame position_of_call(Dwarf_Die* unit, Dwarf_Die& call) {
  Dwarf_Attribute value{};
  Dwarf_Word file = 0;
  Dwarf_Word line = 0;
  Dwarf_Files* files = nullptr;
  if (dwarf_formudata(dwarf_attr(&call, DW_AT_call_file, &value), &file) != 0 ||
      dwarf_formudata(dwarf_attr(&call, DW_AT_call_line, &value), &line) != 0 ||
      dwarf_getsrcfiles(unit, &files, nullptr) != 0)
    return {};
  return {nullptr, dwarf_filesrc(files, file, nullptr, nullptr), static_cast<int>(line)};
}

/// Innermost first. dwfl_module_getsrc would need .debug_aranges, which clang omits.
std::vector<SourceFrame> source_frames(Dwfl_Module* module, Dwarf_Addr address) {
  Dwarf_Addr bias = 0;
  Dwarf_Die* unit = dwfl_module_nextcu(module, nullptr, &bias);
  while (unit != nullptr && dwarf_haspc(unit, address - bias) <= 0)
    unit = dwfl_module_nextcu(module, unit, &bias);
  std::vector<SourceFrame> frames(1);
  if (unit != nullptr) {
    Dwarf_Line* const line = dwarf_getsrc_die(unit, address - bias);
    if (dwarf_lineno(line, &frames[0].line) == 0)
      frames[0].source = dwarf_linesrc(line, nullptr, nullptr);
    std::vector<Dwarf_Die> calls;
    find_inlined_calls(*unit, address - bias, calls);
    std::ranges::reverse(calls);
    for (Dwarf_Die& call : calls) {
      frames.back().symbol = inlined_symbol(call);
      frames.push_back(position_of_call(unit, call));
    }
  }
  frames.back().symbol = dwfl_module_addrname(module, address);
  return frames;
}

void add_own_frame(const StackFrame& frame, const SourceFrame& position, SymbolizedStack& out) {
  const std::string_view module = file_name_of(frame.module);
  const std::string_view source = position.source != nullptr ? position.source : "";
  if (out.lines.size() == kFramesShown || is_runtime_function({}, module, source)) return;
  const std::string function = position.symbol != nullptr
                                   ? function_name(position.symbol)
                                   : tools::text("{:#x}", frame.address - frame.module_begin);
  if (is_runtime_function(function, module, source)) return;
  out.lines.push_back(
      source.empty() ? tools::text("{} ({})", function, module)
                     : tools::text("{} ({}:{})", function, file_name_of(source), position.line));
  const std::string name = position.symbol != nullptr ? unqualified_name(function) : "";
  // A partly inlined function appears twice.
  if (!name.empty() && (out.functions.empty() || out.functions.back() != name))
    out.functions.push_back(name);
}

}  // namespace

SymbolizedStack symbolize(const Stack& stack) {
  // Unlike dwfl_standard_find_debuginfo, this lookup contacts no debuginfod server.
  static constexpr Dwfl_Callbacks kLocalFiles{dwfl_linux_proc_find_elf,
                                              dwfl_build_id_find_debuginfo, nullptr, nullptr};
  const std::unique_ptr<Dwfl, decltype(&dwfl_end)> session(dwfl_begin(&kLocalFiles), &dwfl_end);
  if (!session) return {};
  std::map<std::string, Dwfl_Module*> modules;
  for (const StackFrame& frame : stack.frames) {
    if (modules.contains(frame.module)) continue;
    modules[frame.module] = dwfl_report_module(session.get(), frame.module.c_str(),
                                               frame.module_begin, frame.module_end);
  }
  dwfl_report_end(session.get(), nullptr, nullptr);
  SymbolizedStack symbolized;
  for (const StackFrame& frame : stack.frames) {
    if (is_runtime_function({}, file_name_of(frame.module), {})) continue;  // saves reading it
    for (const SourceFrame& position : source_frames(modules[frame.module], frame.address))
      add_own_frame(frame, position, symbolized);
  }
  return symbolized;
}

}  // namespace oncelog::crash_test
