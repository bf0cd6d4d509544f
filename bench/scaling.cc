// Prints the CPU time of operations at N and 10 N aborted transactions, producers, leader epochs,
// segments, transactional ids and group offsets. A ratio near 10 is linear; near 100, quadratic.
// The pause is the CPU time of the shard's longest iteration, for which appends would wait.
//
//   oncelog-scaling [N]     default 10000; logs are written under $TMPDIR
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <latch>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/backend.h"
#include "oncelog/control_record.h"
#include "oncelog/store.h"

#include "index/sidecar.h"
#include "recovery/inspect/verify.h"
#include "storage/io/os_error.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

struct Timing {
  const char* operation;
  double cpu_ms;
  double pause_ms;
};
using Timings = Result<std::vector<Timing>>;

struct Workload {
  const char* name = "";
  int percent = 0;  // of N
  Timings (*measure)(const Workload& workload, int count, const std::string& root) = nullptr;
  Status (*add)(Log& log, int i) = nullptr;
  bool merges = true;  // whether compaction may merge segments
};

/// Measures operations on a store with one shard.
struct Stopwatch {
  Shard& shard;
  std::vector<Timing> timings = {};

  template <class Work>
  Status operator()(const char* operation, const Work& work) {
    ONCELOG_TRY(shard.drain_callbacks());
    shard.stalls().reset();
    const std::clock_t begin = std::clock();
    ONCELOG_TRY(work());
    const double cpu_ms = 1e3 * static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC;
    ONCELOG_TRY(shard.drain_callbacks());  // a call can return before its last iteration ends
    timings.push_back({operation, cpu_ms, static_cast<double>(shard.stalls().longest_ns()) / 1e6});
    return {};
  }
};

/// Calls `start(i, done)` for each i below `count`, with up to `window` calls in flight.
template <class Start>
Status run_concurrently(Shard& shard, int count, int window, const Start& start) {
  Status outcome;
  for (int next = 0; next < count && outcome.ok();) {
    const int end = std::min(count, next + window);
    std::latch left(end - next);
    const auto done = [&](const auto& result) {
      if (!result.ok()) outcome = result.error();
      left.count_down();
    };
    for (; next < end; ++next)
      start(next, done);
    left.wait();
    ONCELOG_TRY(shard.drain_callbacks());  // the last one may still use `left`
  }
  return outcome;
}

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

Status fetch_all(const Log& log, FetchRequest request) {
  FetchBuffer buffer;
  request.isolation = Isolation::kReadCommitted;
  while (request.offset < log.offsets().last_stable) {
    ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch(request, buffer));
    request.offset = page.next_offset;
  }
  return {};
}

Timings measure_one_log(const Workload& workload, int count, const std::string& root) {
  LogOptions options;
  options.durability = Durability::kWritten;
  options.cleanup_compact = true;
  options.producer_expiration_ms = kUnlimited;
  if (!workload.merges) options.segment_bytes = 128;
  ONCELOG_TRY_ASSIGN(const auto io, make_system_io({}));
  ONCELOG_TRY_ASSIGN(const auto store,
                     Store::open({.data_dirs = {root}, .io = io, .compaction_interval_ms = 0}));
  Stopwatch timed{StoreCore::of(*store)->shard()};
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
  ONCELOG_TRY(timed("partial state", [&] { return log->partial_state(); }));
  ONCELOG_TRY(timed("metrics", [&] { return store->metrics_text(); }));
  ONCELOG_TRY(timed("expire producers", [&] { return log->expire_producers(); }));
  ONCELOG_TRY(timed("roll", [&] { return log->roll(); }));
  ONCELOG_TRY(timed("compact", [&] { return log->compact().status(); }));
  ONCELOG_TRY(log->close());
  ONCELOG_TRY(timed("verify compacted", verify));
  ONCELOG_TRY(store->close());
  return timed.timings;
}

Timings measure_ids(const Workload&, int count, const std::string& root) {
  // Without background work, the ids expire only when asked to.
  ONCELOG_TRY_ASSIGN(const Backend backend,
                     Backend::open({.data_dirs = {root}, .background = false}, {},
                                   {.coordinator = {.id_expiration_ms = 1}}));
  TransactionCoordinator& coordinator = *backend.coordinator;
  Stopwatch timed{StoreCore::of(*backend.store)->shard()};
  const auto init = [&](int i, const auto& done) {
    coordinator.init_producer({"orders-sink-" + std::to_string(i)}, done);
  };
  ONCELOG_TRY(timed("init", [&] { return run_concurrently(timed.shard, count, 500, init); }));
  ONCELOG_TRY(timed("metrics", [&] { return backend.store->metrics_text(); }));
  ONCELOG_TRY(timed("summarize", [&] { return coordinator.summarize(); }));
  ONCELOG_TRY(timed("timeouts", [&] { return coordinator.abort_timed_out(); }));
  ONCELOG_TRY(timed("list", [&] { return coordinator.list(); }));
  ONCELOG_TRY(timed("expire", [&] { return coordinator.expire_idle(); }));
  ONCELOG_TRY(backend.close());
  return timed.timings;
}

Timings measure_groups(const Workload&, int count, const std::string& root) {
  constexpr int kPartitions = 50;
  ONCELOG_TRY_ASSIGN(
      const Backend backend,
      Backend::open({.data_dirs = {root}, .background = false}, {{"t", kPartitions}}));
  OffsetStore& offsets = *backend.offsets;
  ONCELOG_TRY_ASSIGN(const auto log, backend.store->find_log({"__consumer_offsets", 0}));
  Stopwatch timed{StoreCore::of(*backend.store)->shard()};
  std::vector<GroupOffset> positions;
  positions.reserve(kPartitions);
  for (int i = 0; i < kPartitions; ++i)
    positions.push_back({.partition = {"t", i}, .offset = 0});
  const auto commit = [&](int i, const auto& done) {
    offsets.commit("reader-" + std::to_string(i / 2), positions, {}, done);
  };
  ONCELOG_TRY(
      timed("commit twice", [&] { return run_concurrently(timed.shard, 2 * count, 100, commit); }));
  ONCELOG_TRY(log->roll());
  ONCELOG_TRY(timed("compact", [&] { return log->compact(); }));
  ONCELOG_TRY(timed("next lookup", [&] { return offsets.offsets("reader-0"); }));
  ONCELOG_TRY(timed("metrics", [&] { return backend.store->metrics_text(); }));
  ONCELOG_TRY(timed("remove topic", [&] { return offsets.remove_topic("t"); }));
  ONCELOG_TRY(backend.close());
  return timed.timings;
}

Timings measure_waiting_calls(const Workload&, int count, const std::string& root) {
  ONCELOG_TRY_ASSIGN(const auto store, Store::open({.data_dirs = {root}, .background = false}));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"t", 0}, LogOptions()));
  ONCELOG_TRY(log->append(batch_of(0)));
  Stopwatch timed{StoreCore::of(*store)->shard()};
  const auto start = [&](int, const auto& done) { log->delete_records(1, done); };
  ONCELOG_TRY(
      timed("delete records", [&] { return run_concurrently(timed.shard, count, count, start); }));
  ONCELOG_TRY(store->close());
  return timed.timings;
}

constexpr std::array<Workload, 8> kWorkloads{{
    {"aborts", 100, measure_one_log, add_abort},
    {"producers", 1000, measure_one_log, add_producer},
    {"leader epochs", 10, measure_one_log, add_epoch},
    {"segments", 5, measure_one_log, add_segment},
    {"full segments", 5, measure_one_log, add_segment, false},
    {"txn ids", 600, measure_ids},
    {"groups of 50", 20, measure_groups},
    {"waiting calls", 8, measure_waiting_calls},
}};

Timings measure_in_temp(const Workload& workload, int count) {
  std::error_code ignored;
  std::string root =
      (std::filesystem::temp_directory_path(ignored) / "oncelog-scaling-XXXXXX").string();
  if (::mkdtemp(root.data()) == nullptr) return os_error(errno, "cannot create directory", root);
  Timings timings = workload.measure(workload, count, root);
  std::filesystem::remove_all(root, ignored);
  return timings;
}

Status print_table(int n) {
  std::printf("%-14s %7s  %-17s %9s %10s %6s %11s %14s\n", "workload", "N", "operation", "ms at N",
              "ms at 10 N", "ratio", "pause at N", "pause at 10 N");
  for (const Workload& workload : kWorkloads) {
    const int count = std::max(1, n * workload.percent / 100);
    ONCELOG_TRY_ASSIGN(const auto small, measure_in_temp(workload, count));
    ONCELOG_TRY_ASSIGN(const auto large, measure_in_temp(workload, 10 * count));
    for (std::size_t i = 0; i < small.size(); ++i) {
      std::printf("%-14s %7d  %-17s %9.1f %10.1f %6.1f %11.1f %14.1f\n", workload.name, count,
                  small[i].operation, small[i].cpu_ms, large[i].cpu_ms,
                  large[i].cpu_ms / small[i].cpu_ms, small[i].pause_ms, large[i].pause_ms);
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
