// Prints the CPU time of open, verify, fetch and compaction at N and 10 N aborted transactions,
// producers, leader epochs and segments. A ratio near 10 is linear; near 100, quadratic.
//
//   oncelog-scaling [N]     default 10000; logs are written under $TMPDIR
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/store.h"

#include "index/sidecar.h"
#include "recovery/inspect/verify.h"
#include "storage/io/os_error.h"

namespace oncelog {
namespace {

struct Workload {
  const char* name;
  int divisor;  // of N
  Status (*add)(Log& log, int i);
  bool merges;  // whether compaction may merge segments
};

/// Two records with the same key, so that compaction rewrites every batch.
Buffer batch_of(int i, const RecordBatchOptions& options = {}) {
  RecordBatchBuilder builder(options);
  const std::string key = std::to_string(i);
  builder.add({.timestamp_ms = 1, .key = key, .value = "old"});
  builder.add({.timestamp_ms = 1, .key = key, .value = "new"});
  return std::move(builder).finish();
}

Status add_abort(Log& log, int i) {
  ONCELOG_TRY(
      log.append(batch_of(i, {.producer = {1, 0}, .base_sequence = 2 * i, .transactional = true}))
          .status());
  return log
      .append(make_end_txn_marker({1, 0}, {ControlType::kAbort, 0}, 1),
              {.origin = AppendOrigin::kCoordinator})
      .status();
}

Status add_producer(Log& log, int i) {
  return log.append(batch_of(i, {.producer = {i, 0}, .base_sequence = 0})).status();
}

Status add_epoch(Log& log, int i) {
  ONCELOG_TRY(log.assign_leader_epoch(i + 1));
  return log.append(batch_of(i)).status();
}

Status add_segment(Log& log, int i) {
  ONCELOG_TRY(log.append(batch_of(i)).status());
  return log.roll().status();
}

constexpr std::array<Workload, 5> kWorkloads{{
    {"aborts", 1, add_abort, true},
    {"producers", 1, add_producer, true},
    {"leader epochs", 10, add_epoch, true},
    {"segments", 20, add_segment, true},
    {"full segments", 20, add_segment, false},
}};

Status fetch_all(const Log& log, FetchRequest request) {
  FetchBuffer buffer;
  request.isolation = Isolation::kReadCommitted;
  while (request.offset < log.offsets().last_stable) {
    ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch(request, buffer));
    request.offset = page.next_offset;
  }
  return {};
}

struct Timing {
  const char* operation;
  double cpu_ms;
};

Result<std::vector<Timing>> measure(const Workload& workload, int count, const std::string& root) {
  std::vector<Timing> timings;
  const auto timed = [&](const char* operation, const auto& work) {
    const std::clock_t begin = std::clock();
    Status status = work();
    timings.push_back(
        {operation, 1e3 * static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC});
    return status;
  };
  LogOptions options;
  options.durability = Durability::kWritten;
  options.cleanup_compact = true;
  options.producer_expiration_ms = kUnlimited;
  if (!workload.merges) options.segment_bytes = 128;
  ONCELOG_TRY_ASSIGN(const auto io, make_system_io({}));
  ONCELOG_TRY_ASSIGN(const auto store, Store::open({.data_dirs = {root}, .io = io}));
  std::shared_ptr<Log> log;
  const auto open = [&]() -> Status {
    ONCELOG_TRY_ASSIGN(log, store->open_log({"t", 0}, options));
    return {};
  };
  const auto verify = [&] {
    return verify_partition(io->files(), log->directory(), CheckpointedState{}).status();
  };
  ONCELOG_TRY(open());
  for (int i = 0; i < count; ++i)
    ONCELOG_TRY(workload.add(*log, i));
  ONCELOG_TRY(log->close());
  ONCELOG_TRY(timed("verify", verify));
  ONCELOG_TRY(timed("open", open));
  ONCELOG_TRY(log->close());
  ONCELOG_TRY(io->files().unlink(log->directory() + '/' + std::string(kSidecarFile)));
  ONCELOG_TRY(timed("open, no sidecar", open));
  ONCELOG_TRY(timed("fetch by batch", [&] { return fetch_all(*log, {.bytes_max = 1}); }));
  ONCELOG_TRY(timed("fetch, verdicts", [&] { return fetch_all(*log, {.verdicts = true}); }));
  ONCELOG_TRY(log->roll().status());
  ONCELOG_TRY(timed("compact", [&] { return log->compact().status(); }));
  ONCELOG_TRY(log->close());
  ONCELOG_TRY(timed("verify compacted", verify));
  ONCELOG_TRY(store->close());
  return timings;
}

Result<std::vector<Timing>> measure_in_temp(const Workload& workload, int count) {
  std::error_code ignored;
  std::string root =
      (std::filesystem::temp_directory_path(ignored) / "oncelog-scaling-XXXXXX").string();
  if (::mkdtemp(root.data()) == nullptr) return os_error(errno, "cannot create directory", root);
  Result<std::vector<Timing>> timings = measure(workload, count, root);
  std::filesystem::remove_all(root, ignored);
  return timings;
}

Status print_table(int n) {
  std::printf("%-14s %7s  %-17s %9s %10s %6s\n", "workload", "N", "operation", "ms at N",
              "ms at 10 N", "ratio");
  for (const Workload& workload : kWorkloads) {
    const int count = std::max(1, n / workload.divisor);
    ONCELOG_TRY_ASSIGN(const auto small, measure_in_temp(workload, count));
    ONCELOG_TRY_ASSIGN(const auto large, measure_in_temp(workload, 10 * count));
    for (std::size_t i = 0; i < small.size(); ++i) {
      std::printf("%-14s %7d  %-17s %9.1f %10.1f %6.1f\n", workload.name, count, small[i].operation,
                  small[i].cpu_ms, large[i].cpu_ms, large[i].cpu_ms / small[i].cpu_ms);
    }
  }
  return {};
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  char* end = nullptr;
  const auto n = argc > 1 ? std::strtol(argv[1], &end, 10) : 10'000;
  if (argc > 2 || (end != nullptr && *end != '\0') || n < 1 || n > 1'000'000) {
    std::fputs("usage: oncelog-scaling [N], with N from 1 to 1000000\n", stderr);
    return 2;
  }
  const oncelog::Status status = oncelog::print_table(static_cast<int>(n));
  if (!status.ok()) std::fprintf(stderr, "%s\n", to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}
