// `oncelog bench values`: prints the benchmarks' record values for other load generators.
#include <cstdio>
#include <memory>
#include <optional>

#include "tools/bench/commands.h"
#include "tools/bench/workloads/record_values.h"
#include "tools/common/terminal.h"

namespace oncelog::tools {
namespace {

struct ValuesArguments {
  std::int64_t record_bytes = 1024;
  std::optional<std::int64_t> count;
};

int print_record_values(const ValuesArguments& arguments) {
  bench::RecordValues values(arguments.record_bytes);
  const auto cycle = static_cast<std::int64_t>(bench::values_per_cycle(values.value_bytes()));
  for (std::int64_t left = arguments.count.value_or(cycle); left > 0 && std::ferror(stdout) == 0;
       --left)
    write_line(stdout, values.next());
  return kExitFine;
}

}  // namespace

void add_bench_values(Command& bench) {
  const auto arguments = std::make_shared<ValuesArguments>();
  bench
      .add("values",
           "Print the record values that the benchmarks use, one per line.\n"
           "They compress by a factor of 2 to 3, and repeat after 3.3 MiB. Use them as the input\n"
           "of kcat -P, or as the --payload-file of kafka-producer-perf-test.sh.",
           "oncelog bench values --record-bytes 100 --count 3")
      .number("--record-bytes", arguments->record_bytes, "size of each value", 1, 1 << 20)
      .number("--count", arguments->count, "number of values (default: 3.3 MiB of them)", 1,
              std::int64_t{1} << 40)
      .action([arguments] { return print_record_values(*arguments); });
}

}  // namespace oncelog::tools
