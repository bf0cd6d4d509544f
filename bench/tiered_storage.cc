// One step of tiered_storage.sh: oncelog-bench-tiered STEP DATA_DIR URL ENDPOINT MIB
//
//   fill       writes a log of MIB, in segments of 64 MiB
//   upload     uploads it, and prints MB/s
//   evict      deletes its local segments, and prints the keys of their objects
//   fetch      reads it from the bucket, and prints MB/s
//   readers    100 threads read a part each; prints the peak memory
//   latency    uploads it during durable appends to another log, and prints their latency
//   delete     deletes the log and its objects
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/s3.h"
#include "oncelog/store.h"

#include "tools/bench/workloads/record_values.h"

namespace oncelog {
namespace {

using Time = std::chrono::steady_clock;
constexpr double kMib = 1 << 20;

struct Bench {
  Store& store;
  Log& log;
  std::int64_t mib = 0;
};

double seconds_since(Time::time_point start) {
  return std::chrono::duration<double>(Time::now() - start).count();
}

double megabytes_per_second(std::uint64_t bytes, Time::time_point start) {
  return static_cast<double>(bytes) / 1e6 / seconds_since(start);
}

double peak_memory_mib() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>(usage.ru_maxrss) / 1024;
}

/// A batch of records of 1 KiB.
Buffer batch_of(int records) {
  static tools::bench::RecordValues values(1024);
  RecordBatchBuilder builder;
  for (int i = 0; i < records; ++i)
    builder.add({.timestamp_ms = 1, .value = values.next()});
  return std::move(builder).finish();
}

Status fill(const Bench& bench) {
  for (std::int64_t bytes = 0; bytes < bench.mib << 20;) {
    Buffer batch = batch_of(64);
    bytes += std::ssize(batch);
    ONCELOG_TRY(bench.log.append(std::move(batch), {.durability = Durability::kWritten}));
  }
  ONCELOG_TRY(bench.log.roll());
  return bench.log.flush();
}

Status upload(const Bench& bench) {
  const Time::time_point start = Time::now();
  while (bench.log.offsets().remote_end < bench.log.offsets().log_end)
    ONCELOG_TRY(bench.log.sync_remote());
  std::printf("%.0f\n", megabytes_per_second(bench.store.metrics().remote.uploaded_bytes, start));
  return {};
}

Status evict(const Bench& bench) {
  LogOptions options = bench.log.options();
  options.local_retention_bytes = 0;
  ONCELOG_TRY(bench.log.set_options(options));
  ONCELOG_TRY(bench.log.sync_remote());  // finds the objects of the segments that have now expired
  ONCELOG_TRY(bench.log.apply_retention());
  const auto manifest = bench.log.remote_state().manifest;
  for (const RemoteSegment& segment : manifest->segments) {
    std::printf("%s/%s/%s.log\n", to_string(manifest->log.name).c_str(),
                manifest->log.topic_id.c_str(), segment.name.c_str());
  }
  return {};
}

/// Returns the number of bytes.
Result<std::uint64_t> read_range(const Log& log, Offset offset, Offset end, FetchBuffer& buffer) {
  if (log.offsets().local_start < end)
    return make_error(ErrorCode::kInvalidArgument, "the log still has local records");
  std::uint64_t bytes = 0;
  while (offset < end) {
    ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch({.offset = offset}, buffer));
    offset = page.next_offset;
    bytes += static_cast<std::uint64_t>(page.bytes);
  }
  return bytes;
}

Status fetch(const Bench& bench) {
  FetchBuffer buffer;
  const Time::time_point start = Time::now();
  ONCELOG_TRY_ASSIGN(const auto bytes,
                     read_range(bench.log, 0, bench.log.offsets().log_end, buffer));
  std::printf("%.0f\n", megabytes_per_second(bytes, start));
  return {};
}

Status readers(const Bench& bench) {
  constexpr Offset kReaders = 100;
  const Offset end = bench.log.offsets().log_end;
  std::vector<FetchBuffer> buffers(kReaders);
  std::vector<std::future<Result<std::uint64_t>>> reads;
  reads.reserve(buffers.size());
  const double before_mib = peak_memory_mib();
  const Time::time_point start = Time::now();
  for (FetchBuffer& buffer : buffers) {
    const Offset part = std::ssize(reads);
    reads.push_back(std::async(std::launch::async, read_range, std::cref(bench.log),
                               end * part / kReaders, end * (part + 1) / kReaders,
                               std::ref(buffer)));
  }
  std::uint64_t bytes = 0;
  double buffers_mib = 0;
  for (std::size_t i = 0; i < reads.size(); ++i) {
    ONCELOG_TRY_ASSIGN(const std::uint64_t count, reads[i].get());
    bytes += count;
    buffers_mib += static_cast<double>(buffers[i].memory_bytes()) / kMib;
  }
  std::printf(
      "100 cold readers: peak memory %.0f MiB with a cache of %.0f MiB (%.0f MiB before the reads, "
      "%.0f MiB in the readers' buffers); read %.0f MiB at %.0f MB/s, downloaded %.0f MiB\n",
      peak_memory_mib(), static_cast<double>(RemoteOptions().cache_bytes) / kMib, before_mib,
      buffers_mib, static_cast<double>(bytes) / kMib, megabytes_per_second(bytes, start),
      static_cast<double>(bench.store.metrics().remote.downloaded_bytes) / kMib);
  return {};
}

/// Appends back to back for `seconds`, or until `is_done`.
Status time_appends(Log& log, const char* label, double seconds, const std::atomic<bool>& is_done) {
  std::vector<double> ms;
  const Time::time_point start = Time::now();
  while (ms.empty() || (!is_done && seconds_since(start) < seconds)) {
    Buffer batch = batch_of(1);
    const Time::time_point sent = Time::now();
    ONCELOG_TRY(log.append(std::move(batch)));
    ms.push_back(seconds_since(sent) * 1000);
  }
  std::sort(ms.begin(), ms.end());
  std::printf("%zu appends in %.1f s %s: p50 %.2f ms, p99 %.2f ms, max %.2f ms\n", ms.size(),
              seconds_since(start), label, ms[ms.size() / 2], ms[ms.size() * 99 / 100], ms.back());
  return {};
}

Status latency(const Bench& bench) {
  static std::atomic<bool> is_uploaded = false;
  ONCELOG_TRY_ASSIGN(const auto other, bench.store.open_log({"appends", 0}));
  ONCELOG_TRY(
      time_appends(*other, "without uploads", static_cast<double>(bench.mib) / 100, is_uploaded));
  const Time::time_point start = Time::now();
  bench.log.sync_remote([](const Status&) { is_uploaded = true; });
  ONCELOG_TRY(time_appends(*other, "during uploads", 25, is_uploaded));
  ONCELOG_TRY(bench.log.remote_state().last_sync);
  std::printf("uploads meanwhile: %.0f MB/s\n",
              megabytes_per_second(bench.store.metrics().remote.uploaded_bytes, start));
  return {};
}

Status delete_log(const Bench& bench) {
  const RemoteLogId id = bench.log.remote_state().manifest->log;
  ONCELOG_TRY(bench.store.delete_log(id.name));
  return bench.store.delete_remote(id);
}

Status run(const std::vector<std::string>& arguments) {
  const std::map<std::string, Status (*)(const Bench&)> steps{
      {"fill", fill},       {"upload", upload},   {"evict", evict},      {"fetch", fetch},
      {"readers", readers}, {"latency", latency}, {"delete", delete_log}};
  const std::int64_t mib =
      arguments.size() == 5 ? std::strtoll(arguments[4].c_str(), nullptr, 10) : 0;
  if (mib <= 0 || !steps.contains(arguments[0]) || arguments[3].empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "usage: oncelog-bench-tiered STEP DATA_DIR URL ENDPOINT MIB");
  }
  ONCELOG_TRY_ASSIGN(const auto bucket, make_object_store({arguments[2], arguments[3]}));
  ONCELOG_TRY_ASSIGN(
      const auto store,
      Store::open({.data_dirs = {arguments[1]},
                   .remote = {.store = bucket, .interval_ms = 0, .upload_wait_ms_max = -1}}));
  const OpenLogOptions options{.config = {{"remote.storage.enable", "true"},
                                          {"retention.ms", "-1"},
                                          {"segment.bytes", "67108864"},
                                          {"file.delete.delay.ms", "0"}}};
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log_with({"tiered", 0}, options));
  ONCELOG_TRY(steps.at(arguments[0])({*store, *log, mib}));
  return store->close();
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  const oncelog::Status status = oncelog::run({argv + 1, argv + argc});
  if (!status.ok()) std::fprintf(stderr, "%s\n", to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}
