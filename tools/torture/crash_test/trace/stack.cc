// Looks up function names and source lines with libdw.
#include "tools/torture/crash_test/trace/stack.h"

#include <cstdlib>
#include <map>
#include <memory>
#include <string_view>

#include <cxxabi.h>
#include <elfutils/libdwfl.h>

#include "tools/common/text.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kFramesShown = 10;

std::string_view file_name_of(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

/// Demangled, and without its parameters.
std::string function_name(const char* symbol) {
  if (!std::string_view(symbol).starts_with("_Z")) return symbol;
  const std::unique_ptr<char, decltype(&std::free)> demangled(
      abi::__cxa_demangle(symbol, nullptr, nullptr, nullptr), &std::free);
  std::string name = demangled ? demangled.get() : symbol;
  constexpr std::string_view kAnonymous = "(anonymous namespace)::";
  for (std::size_t at = name.find(kAnonymous); at != std::string::npos; at = name.find(kAnonymous))
    name.erase(at, kAnonymous.size());
  return name.substr(0, name.find('('));
}

/// Null if there is none. dwfl_module_getsrc would need .debug_aranges, which clang omits.
Dwarf_Line* find_source_line(Dwfl_Module* module, Dwarf_Addr address) {
  Dwarf_Addr bias = 0;
  for (Dwarf_Die* unit = dwfl_module_nextcu(module, nullptr, &bias); unit != nullptr;
       unit = dwfl_module_nextcu(module, unit, &bias)) {
    if (dwarf_haspc(unit, address - bias) > 0) return dwarf_getsrc_die(unit, address - bias);
  }
  return nullptr;
}

std::string frame_text(Dwfl_Module* module, const StackFrame& frame, const char* symbol) {
  const std::string function = symbol != nullptr
                                   ? function_name(symbol)
                                   : tools::text("{:#x}", frame.address - frame.module_begin);
  Dwarf_Line* const line = find_source_line(module, frame.address);
  const char* const source = dwarf_linesrc(line, nullptr, nullptr);
  int number = 0;
  if (source == nullptr || dwarf_lineno(line, &number) != 0)
    return tools::text("{} ({})", function, file_name_of(frame.module));
  return tools::text("{} ({}:{})", function, file_name_of(source), number);
}

}  // namespace

std::vector<std::string> symbolize(const Stack& stack) {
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
  std::vector<std::string> lines;
  for (const StackFrame& frame : stack.frames) {
    if (file_name_of(frame.module).starts_with("libc.so")) continue;
    Dwfl_Module* const module = modules[frame.module];
    const char* const symbol = dwfl_module_addrname(module, frame.address);
    if (symbol != nullptr && std::string_view(symbol) == "_start") continue;
    lines.push_back(frame_text(module, frame, symbol));
    if (lines.size() == kFramesShown) break;
  }
  return lines;
}

}  // namespace oncelog::crash_test
