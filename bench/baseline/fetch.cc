// Reads from the page cache: sequential with a CRC, and random.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <random>
#include <string>
#include <vector>

#include <isa-l/crc.h>

#include "bench/baseline/baseline.h"
#include "bench/baseline/written_file.h"

namespace oncelog::baseline {
namespace {

struct OpenFile {
  int descriptor;
  std::int64_t size;
};

OpenFile open_file(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) fail(path);
  struct stat stat {};
  if (::fstat(file, &stat) != 0 || stat.st_size == 0) fail(path);
  return {file, stat.st_size};
}

/// Of this thread on a processor: what a read from the cache takes when nobody else computes.
double cpu_seconds() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

/// The whole file, each chunk read and then hashed.
void read_crc(const Arguments& arguments) {
  const OpenFile file = open_file(arguments.text("file"));
  const std::int64_t chunk = arguments.number("chunk", 256 << 10);
  const AlignedBytes memory(chunk);  // copies take two thirds of the time
  auto* const bytes = static_cast<unsigned char*>(memory.data());
  unsigned int crc = 0;
  const double begin = cpu_seconds();
  for (std::int64_t position = 0; position < file.size;) {
    const ssize_t got = ::pread(file.descriptor, bytes, static_cast<std::size_t>(chunk), position);
    if (got <= 0) fail("pread");
    crc ^= crc32_iscsi(bytes, static_cast<int>(got), ~0U);
    position += got;
  }
  std::printf("{\"mb_per_second\": %.1f, \"crc\": %u}\n",
              static_cast<double>(file.size) / 1e6 / (cpu_seconds() - begin), crc);
}

/// One block after the other, each anywhere in the file.
void read_one(const Arguments& arguments) {
  const OpenFile file = open_file(arguments.text("file"));
  const std::int64_t bytes = arguments.number("bytes", 4096);
  const AlignedBytes block(bytes);
  std::mt19937_64 random(1);
  std::uniform_int_distribution<std::int64_t> blocks(0, std::max(file.size / bytes - 1, {}));
  const std::int64_t end = now_ns() + arguments.number("ms", 1000) * 1'000'000;
  std::vector<double> micros;
  for (std::int64_t before = now_ns(); micros.empty() || before < end;) {
    if (::pread(file.descriptor, block.data(), static_cast<std::size_t>(bytes),
                blocks(random) * bytes) <= 0) {
      fail("pread");
    }
    const std::int64_t after = now_ns();
    micros.push_back(static_cast<double>(after - before) / 1000);
    before = after;
  }
  const double p50 = quantile(micros, 0.5);
  std::printf("{\"p50_us\": %.3f, \"p99_us\": %.3f}\n", p50, quantile(micros, 0.99));
}

}  // namespace

std::vector<Mode> fetch_modes() {
  return {{"read-crc", "--file F [--chunk 262144]: mb_per_second of CPU time, reading and hashing",
           read_crc},
          {"read-one", "--file F [--bytes 4096] [--ms 1000]: p50_us, p99_us of a random read",
           read_one}};
}

}  // namespace oncelog::baseline
