// Readable and stable names for the symbols of C, C++, Rust and Go.
#pragma once

#include <string>
#include <string_view>

namespace oncelog::crash_test {

/// Demangled, and without parameters, hashes or the suffix of an optimized copy. Runs c++filt for a
/// symbol of Rust, which stays mangled if that program is missing.
std::string function_name(std::string symbol);

/// A result of `function_name` without its scope, return type and template arguments. Debug
/// information may have only this name for an inlined function.
std::string unqualified_name(std::string_view function);

/// Whether a function belongs to a standard library or an interpreter. `module` is a file name, and
/// `source` a path or empty.
bool is_runtime_function(std::string_view function, std::string_view module,
                         std::string_view source);

}  // namespace oncelog::crash_test
