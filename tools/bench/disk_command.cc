// `oncelog bench disk`: the write and flush latency of a disk and its file system.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"

#include "tools/bench/commands.h"
#include "tools/bench/host/disk_facts.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/report/environment.h"
#include "tools/common/cli.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct DiskArguments {
  std::string directory;
  std::int64_t run_ms = 3000;
  bool json = false;
};

/// The baseline's row for a file layout and I/O method; null if it could not be measured.
const Json& row_of(const Json& output, std::string_view layout, std::string_view io) {
  static const Json none;
  for (const Json& row : output["ways"].items()) {
    if (row["layout"].as_string() == layout && row["io"].as_string() == io) return row;
  }
  return none;
}

std::vector<std::string> flush_sentences(const bench::DiskFacts& facts, const Json& output) {
  const Json& flush = output["flush"];
  const Json& direct = row_of(output, "written", "direct");
  if (flush.is_null() || direct.is_null()) {
    return {"flushes cannot be assessed: this file system does not support O_DIRECT"};
  }
  return judge_flushes(facts, {.write_us = bench::number_in(direct, "write_us"),
                               .flush_us = bench::number_in(direct, "flush_us"),
                               .after_much_us = bench::number_in(flush, "much_us"),
                               .after_little_us = bench::number_in(flush, "little_us"),
                               .much_mib = bench::number_in(flush, "much_mib")});
}

/// Describes the engine's behaviour on this disk.
std::vector<std::string> settings(const Json& output) {
  const Result<std::shared_ptr<Io>> io = make_system_io();
  const double growing = bench::number_in(row_of(output, "growing", "buffered"), "p50_us");
  const double written = bench::number_in(row_of(output, "written", "buffered"), "p50_us");
  return {"I/O backend: " + (io.ok() ? (*io)->description() : to_string(io.error())),
          text("prewrites zeros past the end of a busy log: a durable write takes {:.0f} µs "
               "instead of {:.0f} µs in a growing file",
               written, growing)};
}

void print_disk(const Json& output) {
  print_line("{:<22} {:>10} {:>10} {:>10} {:>10}", "durable write of 4 KiB", "write, µs",
             "flush, µs", "p50, µs", "p99, µs");
  for (const Json& row : output["ways"].items()) {
    print_line("{:<10} {:<11} {:>9.1f} {:>9.1f} {:>9.1f} {:>9.1f}", row["layout"].as_string(),
               row["io"].as_string(), bench::number_in(row, "write_us"),
               bench::number_in(row, "flush_us"), bench::number_in(row, "p50_us"),
               bench::number_in(row, "p99_us"));
  }
}

int run_disk(const DiskArguments& arguments) {
  const Result<TemporaryDirectory> scratch =
      TemporaryDirectory::make_in(arguments.directory, "oncelog-bench");
  if (!scratch.ok()) return fail(scratch.error());
  const Result<Json> output =
      bench::run_program(bench::kBaselineProgram,
                         {"disk", "--dir", scratch->path(), "--ms", text("{}", arguments.run_ms)});
  if (!output.ok()) return fail(output.error());
  const bench::DiskFacts facts = bench::facts_of(scratch->path());
  const std::vector<std::string> flushes = flush_sentences(facts, *output);
  const std::vector<std::string> chosen = settings(*output);
  const auto environment = bench::Environment::of_directory(arguments.directory);
  if (arguments.json) {
    const Json summary = Json::object({{"command", "disk"},
                                       {"file_system", facts.file_system},
                                       {"options", facts.options},
                                       {"device", facts.device},
                                       {"write_cache", facts.write_cache},
                                       {"rotational", facts.rotational == "1"},
                                       {"ways", (*output)["ways"]},
                                       {"flush", (*output)["flush"]},
                                       {"flushes", Json::array_of(flushes)},
                                       {"settings", Json::array_of(chosen)}});
    print_line("{}", to_text(environment.added_to(summary)));
    return kExitFine;
  }
  environment.print();
  print_disk(*output);
  print_line("\nflushes:");
  for (const std::string& sentence : flushes)
    print_line("  {}", sentence);
  print_line("\noncelog on this disk:");
  for (const std::string& sentence : chosen)
    print_line("  {}", sentence);
  return kExitFine;
}

}  // namespace

void add_bench_disk(Command& bench) {
  const auto arguments = std::make_shared<DiskArguments>();
  bench
      .add("disk",
           "Measure the write and flush latency of a disk.\n"
           "Times durable writes to growing, preallocated and prewritten files, buffered and\n"
           "with O_DIRECT, and reports whether the device appears to honour flushes. Writes up\n"
           "to 400 MiB of temporary files.",
           "oncelog bench disk /var/lib/kafka")
      .path("DIR", arguments->directory, "a directory on the disk to measure")
      .number("--ms", arguments->run_ms, "time for the durable writes, milliseconds", 10, 3'600'000)
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run_disk(*arguments); });
}

}  // namespace oncelog::tools
