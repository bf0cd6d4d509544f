// The fastest durable append: one write and one flush, into prewritten blocks.
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <string>
#include <vector>

#include <sched.h>

#include "bench/baseline/baseline.h"
#include "bench/baseline/written_file.h"

namespace oncelog::baseline {
namespace {

constexpr std::int64_t kMiB = 1 << 20;

/// One caller, one write at a time: the least that a durable append can take.
void append_one(const Arguments& arguments) {
  const std::int64_t bytes = arguments.number("bytes", kBlockBytes);
  const std::int64_t file_bytes = arguments.number("file-mib", 256) * kMiB;
  const int file = open_written(arguments.text("file"), file_bytes);
  const AlignedBytes block(bytes);
  const std::int64_t end = now_ns() + arguments.number("ms", 1000) * 1'000'000;
  std::vector<double> micros;
  std::int64_t position = 0;
  for (std::int64_t before = now_ns(); micros.empty() || before < end;) {
    iovec part{block.data(), static_cast<std::size_t>(bytes)};
    if (::pwritev2(file, &part, 1, position, RWF_DSYNC) != bytes) fail("pwritev2");
    position = position + 2 * bytes > file_bytes ? 0 : position + bytes;
    const std::int64_t after = now_ns();
    micros.push_back(static_cast<double>(after - before) / 1000);
    before = after;
  }
  const auto count = static_cast<double>(micros.size());
  const double p50 = quantile(micros, 0.5);
  std::printf("{\"p50_us\": %.3f, \"p99_us\": %.3f, \"writes\": %.0f}\n", p50,
              quantile(micros, 0.99), count);
}

/// Writes into the page cache, to a new file that goes afterwards.
void write_buffered(const Arguments& arguments) {
  const std::string path = arguments.text("file");
  const std::int64_t bytes = arguments.number("bytes", 10240);
  RecordValues values(bytes);
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (file < 0) fail(path);
  const std::int64_t begin = now_ns();
  const std::int64_t end = begin + arguments.number("ms", 1000) * 1'000'000;
  std::int64_t position = 0;
  for (; position == 0 || now_ns() < end; position += bytes) {
    if (::pwrite(file, values.next().data(), values.value_bytes(), position) < 0) fail(path);
  }
  const double seconds = static_cast<double>(now_ns() - begin) / 1e9;
  ::unlink(path.c_str());
  std::printf("{\"mb_per_second\": %.1f}\n", static_cast<double>(position) / 1e6 / seconds);
}

/// Keeps a processor busy, as an ordinary process whatever its parent is, and not longer than that.
void spin(const Arguments& arguments) {
  const sched_param ordinary{};
  if (::sched_setscheduler(0, SCHED_OTHER, &ordinary) != 0) fail("sched_setscheduler");
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) fail("prctl");
  const std::int64_t end = now_ns() + arguments.number("ms", 1000) * 1'000'000;
  while (now_ns() < end) {
  }
  std::printf("{}\n");
}

}  // namespace

std::vector<Mode> append_modes() {
  return {{"append-one", "--file F [--bytes 4096] [--ms 1000] [--file-mib 256]: p50_us, p99_us",
           append_one},
          {"write-buffered", "--file F [--bytes 10240] [--ms 1000]: mb_per_second", write_buffered},
          {"spin", "[--ms 1000]", spin}};
}

}  // namespace oncelog::baseline
