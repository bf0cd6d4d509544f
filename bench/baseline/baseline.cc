// Command lines, errors and quantiles of the programs that measure without oncelog.
#include "bench/baseline/baseline.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>

namespace oncelog::baseline {

void fail(const std::string& what) {
  const char* const why = errno == 0 ? "" : std::strerror(errno);
  std::fprintf(stderr, "%s: %s%s%s\n", program_invocation_short_name, what.c_str(),
               errno == 0 ? "" : ": ", why);
  std::exit(2);
}

std::int64_t now_ns() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

double quantile(std::vector<double>& values, double p) {
  const auto index = static_cast<std::size_t>(p * static_cast<double>(values.size() - 1));
  const auto at = values.begin() + static_cast<std::ptrdiff_t>(index);
  std::nth_element(values.begin(), at, values.end());
  return *at;
}

Arguments::Arguments(int count, char** words) {
  for (int i = 0; i + 1 < count; i += 2) {
    if (std::strncmp(words[i], "--", 2) != 0) {
      errno = EINVAL;
      fail(words[i]);
    }
    values_[words[i] + 2] = words[i + 1];
  }
  if (count % 2 != 0) {
    errno = EINVAL;
    fail(std::string(words[count - 1]) + " needs a value");
  }
}

std::string Arguments::text(const std::string& name) const {
  const auto found = values_.find(name);
  if (found != values_.end()) return found->second;
  errno = EINVAL;
  fail("--" + name + " is missing");
}

std::int64_t Arguments::number(const std::string& name, std::int64_t otherwise) const {
  const auto found = values_.find(name);
  if (found == values_.end()) return otherwise;
  char* end = nullptr;
  const long long value = std::strtoll(found->second.c_str(), &end, 10);
  if (end != found->second.c_str() && *end == '\0') return value;
  errno = EINVAL;
  fail("--" + name);
}

int run_mode(const std::vector<Mode>& modes, int argc, char** argv) {
  for (const Mode& mode : modes) {
    if (argc < 2 || std::strcmp(argv[1], mode.name) != 0) continue;
    // An ignored option would silently measure something else than the caller asked for.
    for (int i = 2; i < argc; i += 2) {
      if (std::strstr(mode.help, (std::string(argv[i]) + ' ').c_str()) != nullptr) continue;
      errno = 0;
      fail(std::string(mode.name) + " has no option " + argv[i]);
    }
    mode.run(Arguments(argc - 2, argv + 2));
    return 0;
  }
  std::fprintf(stderr, "usage: %s MODE [--name value]...\n", program_invocation_short_name);
  for (const Mode& mode : modes)
    std::fprintf(stderr, "  %-14s %s\n", mode.name, mode.help);
  return 2;
}

}  // namespace oncelog::baseline
