// The call stack of a recorded operation.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace oncelog::crash_test {

struct StackFrame {
  std::string module;  ///< the path of a program or shared library
  std::uint64_t module_begin = 0;
  std::uint64_t module_end = 0;
  std::uint64_t address = 0;
};

struct Stack {
  std::uint64_t hash = 0;  ///< independent of the addresses at which the modules were loaded
  std::vector<StackFrame> frames = {};
};

struct SymbolizedStack {
  std::vector<std::string> lines = {};      ///< such as "save (app.c:12)"
  std::vector<std::string> functions = {};  ///< unqualified, of the frames that have a symbol
};

/// The frames of the program's own code, innermost first, with inlined functions. Reads the
/// modules, and their debug information if it is installed.
SymbolizedStack symbolize(const Stack& stack);

}  // namespace oncelog::crash_test
