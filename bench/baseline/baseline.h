// The modes of oncelog-baseline: bare I/O with system calls, no code of the engine.
//
// Each mode prints one JSON object as its last line, e.g. {"p50_us": 42.1, "per_second": 20100}.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tools/bench/workloads/record_values.h"

namespace oncelog::baseline {

using tools::bench::RecordValues;

/// `--name value` pairs. Ends the program with exit code 2 on what is missing or no number.
class Arguments {
 public:
  Arguments(int count, char** words);
  std::string text(const std::string& name) const;
  std::int64_t number(const std::string& name, std::int64_t otherwise) const;

 private:
  std::map<std::string, std::string> values_;
};

/// Prints what failed, with errno's text unless that is 0, and ends the program with exit code 2.
[[noreturn]] void fail(const std::string& what);

std::int64_t now_ns();

/// The p-th part (0..1) of values in any order. REQUIRES: not empty.
double quantile(std::vector<double>& values, double p);

struct Mode {
  const char* name;
  const char* help;  ///< every option that it accepts, and the figures that it prints
  void (*run)(const Arguments& arguments);
};

/// Runs the mode that the first argument names; returns the exit code.
int run_mode(const std::vector<Mode>& modes, int argc, char** argv);

// One function per area, each in a file of its own.
std::vector<Mode> append_modes();
std::vector<Mode> append_threads_modes();
std::vector<Mode> disk_modes();
std::vector<Mode> fetch_modes();
std::vector<Mode> journal_modes();
std::vector<Mode> journal_limit_modes();
std::vector<Mode> open_modes();

}  // namespace oncelog::baseline
