// `oncelog bench slow-disk`: runs a command with its temporary files on a disk with slow flushes.
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "storage/io/os_error.h"
#include "tools/bench/commands.h"
#include "tools/bench/host/slow_disk.h"
#include "tools/bench/measure/default_directory.h"
#include "tools/bench/peers/argument_vector.h"

namespace oncelog::tools {
namespace {

struct SlowDiskArguments {
  std::int64_t flush_us = 2000;
  std::int64_t size_mib = 2048;
  std::vector<std::string> command;
};

/// Returns only on failure.
int exec_on_slow_disk(SlowDiskArguments& arguments) {
  const auto disk = bench::SlowDisk::create(arguments.size_mib);
  if (!disk.ok()) return fail(disk.error());
  (*disk)->set_flush_delay(std::chrono::microseconds(arguments.flush_us));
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
  bench
      .add("slow-disk",
           "Run a command on a temporary disk with slow flushes.\n"
           "The disk is ext4 on a loop device in memory. Its path is in TMPDIR and in\n"
           "ONCELOG_BENCH_DIR, the default of --dir. It is discarded when the command and its\n"
           "children have exited. Requires root, FUSE, loop devices and mkfs.ext4.",
           "oncelog bench slow-disk --flush-us 2000 -- oncelog bench compare --threads 64")
      .number("--flush-us", arguments->flush_us, "delay of each flush, microseconds", 0, 10'000'000)
      .number("--size-mib", arguments->size_mib, "size of the disk, allocated in memory", 64,
              1 << 30)
      .paths("COMMAND", arguments->command, "the program and its arguments, after --")
      .action([arguments] { return exec_on_slow_disk(*arguments); });
}

}  // namespace oncelog::tools
