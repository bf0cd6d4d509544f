// `oncelog bench slow-disk`: runs a command with its temporary files on a disk with limits.
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/io/os_error.h"
#include "tools/bench/commands.h"
#include "tools/bench/host/disk_options.h"
#include "tools/bench/host/slow_disk.h"
#include "tools/bench/measure/default_directory.h"
#include "tools/bench/peers/argument_vector.h"

namespace oncelog::tools {
namespace {

struct SlowDiskArguments {
  bench::DiskArguments disk;
  std::optional<std::int64_t> flush_us;
  std::int64_t size_mib = 2048;
  std::vector<std::string> command;
};

/// Returns only on failure.
int exec_on_slow_disk(SlowDiskArguments& arguments) {
  bench::SlowDiskOptions options = bench::disk_options_of(arguments.disk);
  options.size_mib = arguments.size_mib;
  const std::int64_t flush_us = arguments.flush_us.value_or(options.volatile_cache ? 2000 : 0);
  if (flush_us > 0) options.volatile_cache = true;
  const auto disk = bench::SlowDisk::create(options);
  if (!disk.ok()) return fail(disk.error());
  (*disk)->set_limited(true);
  (*disk)->set_flush_delay(std::chrono::microseconds(flush_us));
  for (const char* variable : {bench::kDirectoryVariable, "TMPDIR"}) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the process has one thread
    if (::setenv(variable, (*disk)->directory().c_str(), 1) != 0)
      return fail(os_error(errno, "cannot set the environment variable", variable));
  }
  std::signal(SIGPIPE, SIG_DFL);
  const std::vector<char*> words = bench::argument_vector(arguments.command);
  ::execvp(arguments.command.front().c_str(), words.data());
  return fail(os_error(errno, "cannot run the command", arguments.command.front()));
}

}  // namespace

void add_bench_slow_disk(Command& bench) {
  const auto arguments = std::make_shared<SlowDiskArguments>();
  Command command = bench.add(
      "slow-disk",
      "Run a command on a temporary disk with slow flushes or limited bandwidth and IOPS.\n"
      "The disk is a loop device in memory. Its path is in TMPDIR and in ONCELOG_BENCH_DIR,\n"
      "the default of --dir. It is discarded when the command and its children have exited.\n"
      "The preset slow-flush has 2 ms flushes and no other limit; the others have no volatile\n"
      "write cache. Requires root, FUSE, loop devices and the file system's mkfs.\n"
      "A disk without a write cache also requires a writable /sys, and xfs needs 300 MiB.\n"
      "Reads and writes share the limits. Flushes run one at a time, and block writes. The\n"
      "hard disk does not reorder requests, so a deep queue is slower than on a real drive.",
      "oncelog bench slow-disk --preset cloud -- oncelog bench append --rate 5000");
  add_disk_options(command, arguments->disk,
                   {bench::kSlowFlushPreset, bench::kCloudPreset, bench::kHardDiskPreset});
  command
      .number("--flush-us", arguments->flush_us,
              "delay of each flush in microseconds, in place of the preset's", 0, 10'000'000)
      .number("--size-mib", arguments->size_mib, "size of the disk, allocated in memory", 64,
              1 << 30)
      .paths("COMMAND", arguments->command, "the program and its arguments, after --")
      .action([arguments] { return exec_on_slow_disk(*arguments); });
}

}  // namespace oncelog::tools
