// Group commit: the appends that blocking callers make during one write form the next write.
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstring>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "bench/baseline/baseline.h"
#include "bench/baseline/written_file.h"

namespace oncelog::baseline {
namespace {

constexpr std::int64_t kMiB = 1 << 20;

/// A log without format, checksum or index. Whoever finds no write under way does the next one, for
/// all that wait.
class GroupLog {
 public:
  GroupLog(int file, std::int64_t file_bytes, std::int64_t group_bytes_max)
      : file_(file),
        file_bytes_(file_bytes),
        filling_(group_bytes_max),
        writing_(group_bytes_max) {}

  /// Returns when the bytes are on the disk.
  void append(std::string_view bytes) {
    std::unique_lock lock(mutex_);
    std::memcpy(static_cast<char*>(filling_.data()) + filled_, bytes.data(), bytes.size());
    filled_ += bytes.size();
    const std::uint64_t group = group_;
    while (written_.load() < group) {
      if (leading_) {
        const std::uint64_t seen = written_.load();
        lock.unlock();
        if (seen < group) written_.wait(seen);
        if (written_.load() >= group) return;  // without taking the lock all at once
        lock.lock();
        continue;
      }
      lead(lock);
    }
  }

 private:
  void lead(std::unique_lock<std::mutex>& lock) {
    leading_ = true;
    std::swap(filling_, writing_);
    const std::uint64_t group = group_++;
    const auto bytes = static_cast<std::int64_t>(std::exchange(filled_, 0));
    lock.unlock();
    const std::int64_t padded = (bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
    if (position_ + padded > file_bytes_) position_ = 0;
    const iovec part{writing_.data(), static_cast<std::size_t>(padded)};
    if (::pwritev2(file_, &part, 1, position_, RWF_DSYNC) != padded) fail("pwritev2");
    position_ += padded;
    lock.lock();
    leading_ = false;
    written_ = group;
    written_.notify_all();
  }

  const int file_;
  const std::int64_t file_bytes_;
  std::mutex mutex_;
  AlignedBytes filling_;
  AlignedBytes writing_;  // the leader's
  std::size_t filled_ = 0;
  std::uint64_t group_ = 1;  // which `filling_` becomes
  std::atomic<std::uint64_t> written_{0};
  std::int64_t position_ = 0;  // the leader's
  bool leading_ = false;
};

void append_threads(const Arguments& arguments) {
  const std::int64_t bytes = arguments.number("bytes", 1024);
  const std::int64_t file_bytes = arguments.number("file-mib", 256) * kMiB;
  const auto threads = static_cast<std::size_t>(arguments.number("threads", 64));
  const int file = open_written(arguments.text("file"), file_bytes);
  GroupLog log(
      file, file_bytes,
      bytes * static_cast<std::int64_t>(threads) / kBlockBytes * kBlockBytes + kBlockBytes);
  const RecordValues generated(bytes);  // the callers share its text, so they start at once
  std::vector<std::vector<double>> micros(threads);
  const std::int64_t begin = now_ns();
  const std::int64_t end = begin + arguments.number("ms", 1000) * 1'000'000;
  std::vector<std::thread> callers;
  callers.reserve(threads);
  for (std::vector<double>& own : micros) {
    callers.emplace_back([&log, &own, end, values = RecordValues(bytes, callers.size())]() mutable {
      for (std::int64_t before = now_ns(); own.empty() || before < end;) {
        log.append(values.next());
        const std::int64_t after = now_ns();
        own.push_back(static_cast<double>(after - before) / 1000);
        before = after;
      }
    });
  }
  for (std::thread& caller : callers)
    caller.join();
  const double seconds = static_cast<double>(now_ns() - begin) / 1e9;
  ::close(file);
  std::vector<double> all;
  for (const std::vector<double>& own : micros)
    all.insert(all.end(), own.begin(), own.end());
  std::printf("{\"per_second\": %.1f, \"p50_us\": %.3f, \"p99_us\": %.3f}\n",
              static_cast<double>(all.size()) / seconds, quantile(all, 0.5), quantile(all, 0.99));
}

}  // namespace

std::vector<Mode> append_threads_modes() {
  return {{"append-threads",
           "--file F [--threads 64] [--bytes 1024] [--ms 1000] [--file-mib 256]: per_second, "
           "p50_us, p99_us",
           append_threads}};
}

}  // namespace oncelog::baseline
