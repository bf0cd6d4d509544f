// The C++ runtime demangles C++. Rust has two schemes, and binutils knows both.
#include "tools/torture/crash_test/trace/symbol_names.h"

#include <algorithm>
#include <cstdlib>
#include <initializer_list>
#include <memory>

#include <cxxabi.h>

#include "tools/torture/crash_test/process/shell_job.h"

namespace oncelog::crash_test {
namespace {

bool starts_with_any(std::string_view text, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes,
                             [&](std::string_view prefix) { return text.starts_with(prefix); });
}

bool is_rust_symbol(std::string_view symbol) {
  constexpr std::size_t kHashBytes = 20;  // "17h", 16 digits and "E"
  return symbol.starts_with("_R") || (symbol.starts_with("_ZN") && symbol.size() > kHashBytes &&
                                      symbol.substr(symbol.size() - kHashBytes).starts_with("17h"));
}

std::string demangle_rust(const std::string& symbol) {
  constexpr double kSecondsMax = 60;
  const Result<OutputFile> out = OutputFile::make();
  if (!out.ok()) return symbol;
  const auto job = ShellJob::start({"exec c++filt --no-verbose", "/", symbol + '\n'}, *out, *out);
  if (!job.ok() || (*job)->wait(deadline_after(kSecondsMax)) != 0) return symbol;
  const std::string line = out->read();
  return line.substr(0, line.find('\n'));
}

std::string demangle_cpp(const std::string& symbol) {
  const std::unique_ptr<char, decltype(&std::free)> demangled(
      abi::__cxa_demangle(symbol.c_str(), nullptr, nullptr, nullptr), &std::free);
  std::string name = demangled ? demangled.get() : symbol;
  constexpr std::string_view kAnonymous = "(anonymous namespace)::";
  for (std::size_t at = name.find(kAnonymous); at != std::string::npos; at = name.find(kAnonymous))
    name.erase(at, kAnonymous.size());
  return name.substr(0, name.find('('));
}

}  // namespace

std::string function_name(std::string symbol) {
  for (const char* suffix : {".constprop.", ".isra.", ".part.", ".lto_priv.", ".llvm.", "@"})
    symbol.resize(std::min(symbol.size(), symbol.find(suffix)));
  if (symbol.ends_with(".cold")) symbol.resize(symbol.rfind('.'));
  if (is_rust_symbol(symbol)) return demangle_rust(symbol);
  return symbol.starts_with("_Z") ? demangle_cpp(symbol) : symbol;
}

std::string unqualified_name(std::string_view function) {
  std::string name;
  int depth = 0;
  for (const char c : function) {
    if (c == '<' || c == '{' || c == '[') ++depth;
    if (depth == 0) name += c;
    if ((c == '>' || c == '}' || c == ']') && depth > 0) --depth;
  }
  name.resize(name.find_last_not_of(": ") + 1);
  return name.substr(name.find_last_of(": ") + 1);
}

bool is_runtime_function(std::string_view function, std::string_view module,
                         std::string_view source) {
  const std::string_view stem = module.substr(0, module.find_first_of(".0123456789"));
  for (const std::string_view runtime :
       {"libc", "libpthread", "libstdc++", "libc++", "python", "libpython", "node", "libnode",
        "ruby", "libruby-", "perl", "libperl", "bash", "dash", "libjvm", "libjava", "libnio"}) {
    if (stem == runtime) return true;
  }
  if (source.ends_with(".go") || source.ends_with(".s")) {
    return starts_with_any(function, {"runtime.", "runtime/", "internal/", "syscall.", "os.", "io.",
                                      "io/", "bufio.", "fmt.", "net.", "encoding/"});
  }
  function.remove_prefix(std::min(function.size(), function.find_first_not_of("<&")));
  return function == "_start" ||
         starts_with_any(source, {"/rustc/", "library/core/", "library/std/", "library/alloc/",
                                  "/usr/include/"}) ||
         starts_with_any(function, {"std::", "core::", "alloc::", "__", "_IO_"});
}

}  // namespace oncelog::crash_test
