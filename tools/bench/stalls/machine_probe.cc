// Finds and parses the counters in /proc and /sys.
#include "tools/bench/stalls/machine_probe.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <utility>

#include "tools/bench/host/device_counters.h"
#include "tools/bench/host/disk_facts.h"
#include "tools/common/process/control_group.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// The word at `index` as a number, multiplied by `unit`.
std::optional<std::int64_t> scaled_field(std::string_view words, int index, std::int64_t unit) {
  std::size_t at = words.find_first_not_of(' ');
  for (int i = 0; i < index; ++i)
    at = words.find_first_not_of(' ', words.find(' ', at));
  if (at == std::string_view::npos) return std::nullopt;
  std::int64_t value = -1;
  std::from_chars(words.data() + at, words.data() + words.size(), value);
  if (value < 0 || value > INT64_MAX / 2 / unit) return std::nullopt;
  return value * unit;
}

std::optional<std::int64_t> parse_steal(std::string_view stat) {
  return scaled_field(stat.substr(0, stat.find('\n')), 8, 1'000'000'000 / ::sysconf(_SC_CLK_TCK));
}

std::optional<std::int64_t> parse_cpu_wait(std::string_view schedstat) {
  if (schedstat.starts_with("0 0 0")) return std::nullopt;  // the accounting is disabled
  return scaled_field(schedstat, 1, 1);
}

std::optional<std::int64_t> parse_throttled(std::string_view stat) {
  for (const auto& [key, unit] :
       {std::pair("\nthrottled_usec ", 1000), std::pair("\nthrottled_time ", 1)}) {
    const std::size_t at = stat.find(key);
    if (at != std::string_view::npos) return scaled_field(stat.substr(at), 1, unit);
  }
  return std::nullopt;
}

std::optional<std::int64_t> parse_written_bytes(std::string_view io) {
  return scaled_field(io.substr(std::min(io.find("wchar:"), io.size())), 1, 1);
}

/// The time of a flush is part of the write that asked for it.
std::optional<std::int64_t> parse_request_time(std::string_view stat) {
  const std::optional<std::int64_t> reads = scaled_field(stat, 3, 1'000'000);
  const std::optional<std::int64_t> writes = scaled_field(stat, 7, 1'000'000);
  return reads && writes ? std::optional(*reads + *writes) : std::nullopt;
}

}  // namespace

MachineProbe::Counter::Counter(const std::string& path, Parser parse)
    : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)), parse_(std::move(parse)) {
  growth();
}

std::int64_t MachineProbe::Counter::growth() {
  std::array<char, 8192> contents{};  // a control group's I/O counters have lines for each disk
  const ::ssize_t bytes =
      file_.valid() ? ::pread(file_.get(), contents.data(), contents.size(), 0) : 0;
  const std::optional<std::int64_t> before = last_;
  last_ = parse_({contents.data(), bytes > 0 ? static_cast<std::size_t>(bytes) : 0});
  return before && last_ ? std::max<std::int64_t>(*last_ - *before, 0) : 0;
}

MachineProbe::MachineProbe(const std::string& directory, std::string root)
    : root_(std::move(root)),
      steal_(root_ + "/proc/stat", parse_steal),
      device_(root_ + device_counters_path(directory), parse_request_time),
      own_wait_(root_ + "/proc/thread-self/schedstat", parse_cpu_wait),
      written_(root_ + "/proc/self/io", parse_written_bytes) {
  for (const std::string& group : group_directories(root_, "cpu")) {
    Counter throttled(group + "/cpu.stat", parse_throttled);
    if (throttled.exists()) control_groups_.push_back(std::move(throttled));
  }
  for (const GroupLimit& limit : find_group_limits(root_, device_number_of(directory))) {
    const auto parse = [line = limit.line, key = limit.key](std::string_view contents) {
      return scaled_field(group_field(contents, line, key), 0, 1);
    };
    limits_.push_back({limit, Counter(limit.path, parse)});
  }
}

void MachineProbe::find_threads() {
  // Each thread takes a descriptor, and the workload needs most of those.
  const std::size_t threads_max =
      std::min(kThreadsMax, static_cast<std::size_t>(::sysconf(_SC_OPEN_MAX)) / 16);
  std::erase_if(thread_waits_, [](const auto& thread) { return !thread.second.exists(); });
  const std::string own_id = std::to_string(::syscall(SYS_gettid));
  std::error_code error;
  for (std::filesystem::directory_iterator task(root_ + "/proc/self/task", error), end;
       !error && task != end && thread_waits_.size() < threads_max; task.increment(error)) {
    const std::string id = task->path().filename();
    if (id != own_id) thread_waits_.try_emplace(id, task->path() / "schedstat", parse_cpu_wait);
  }
}

void MachineProbe::sample(std::int64_t overdue_ns, Window& window) {
  const std::int64_t waited_ns = own_wait_.growth();
  if (own_wait_.exists()) window.paused_ns = std::max<std::int64_t>(overdue_ns - waited_ns, 0);
  window.written_bytes = written_.growth();
  window.stolen_ns = steal_.growth();
  if (device_.exists()) window.device_ns = device_.growth();
  for (Counter& group : control_groups_)
    window.throttled_ns = std::max(window.throttled_ns, group.growth());
  for (auto& [id, wait] : thread_waits_)
    window.cpu_wait_ns = std::max(window.cpu_wait_ns, wait.growth());
  sample_limits(window);
}

void MachineProbe::sample_limits(Window& window) {
  constexpr double kUsedNsMax = 1e15;  // so that sums over windows cannot overflow
  const bool is_measured = window.end_ns > 0;
  if (is_measured) measured_ns_ += window.end_ns - window.begin_ns;
  for (WatchedLimit& watched : limits_) {
    const double used_ns = std::min(
        static_cast<double>(watched.counter.growth()) * watched.limit.ns_per_count, kUsedNsMax);
    if (is_measured) watched.used_ns += used_ns;
    if (watched.limit.cause == kIoLimitCause)
      window.io_limit_ns = std::max(window.io_limit_ns, static_cast<std::int64_t>(used_ns));
  }
}

std::vector<ReachedLimit> MachineProbe::reached_limits() const {
  constexpr double kThrottledPeriodsMin = 0.25;
  std::vector<ReachedLimit> reached;
  for (const WatchedLimit& watched : limits_) {
    const GroupLimit& limit = watched.limit;
    const double share = watched.used_ns / std::max(static_cast<double>(measured_ns_), 1.0);
    if (share >= (limit.cause == kCpuLimitCause ? kThrottledPeriodsMin : kIoLimitReachedShare))
      reached.push_back({std::string(limit.cause), limit.value, std::min(share, 1.0)});
  }
  return reached;
}

std::vector<std::string> MachineProbe::unobserved() const {
  std::vector<std::string> names;
  if (!steal_.exists()) names.emplace_back("steal time");
  if (!own_wait_.exists()) names.emplace_back("pauses and waits for a CPU");
  if (control_groups_.empty()) names.emplace_back("the control group's CPU limit");
  if (!device_.exists()) names.emplace_back("the block device");
  if (!written_.exists()) names.emplace_back("unpaced writes");
  return names;
}

}  // namespace oncelog::tools::bench
