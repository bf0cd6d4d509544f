// The cost of one crash state: copying a disk, simulating a power loss and opening a store.
//
// A program, not a test: it prints CPU microseconds per state and checks no limit. Machines share
// cores, so compare two builds with interleaved runs:
//   oncelog_bench_crash_states [STATES [SEED]]
#include <array>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"
#include "oncelog/sim.h"
#include "oncelog/store.h"

namespace oncelog {
namespace {

constexpr int kLogs = 3;
constexpr int kBatchesPerLog = 40;
constexpr const char* kRoot = "data";

[[noreturn]] void fail(const std::string& what, const Error& error) {
  std::fprintf(stderr, "%s: %s\n", what.c_str(), to_string(error).c_str());
  std::exit(2);
}

template <class T>
T value_of(const std::string& what, Result<T> result) {
  if (!result.ok()) fail(what, result.error());
  return std::move(result).value();
}

std::int64_t cpu_ns() {
  timespec now{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

TopicPartition name_of(int log) {
  return {"bench", log};
}

LogOptions log_options() {
  LogOptions options;
  options.segment_bytes = 1500;
  options.index_interval_bytes = 200;
  options.segment_index_bytes = 4096;
  options.file_delete_delay_ms = 0;
  options.retention_ms = -1;
  return options;
}

std::shared_ptr<Store> open_store(const std::shared_ptr<SimIo>& io) {
  StoreOptions options;
  options.data_dirs = {kRoot};
  options.io = io;
  options.driver = Driver::kCaller;
  options.background = false;
  options.recovery_threads = 1;
  return value_of("open the store", Store::open(options));
}

/// Three producers in turns; each ends its transaction after a few batches of two records.
void append(Log& log, int batch, TimestampMs now_ms) {
  const ProducerIdentity producer{100 + batch % 3, 0};
  const int round = batch / 3;
  AppendOptions options;
  if (round % 4 == 3) {
    options.origin = AppendOrigin::kCoordinator;
    const EndTxnMarker marker{batch % 2 == 0 ? ControlType::kCommit : ControlType::kAbort, 1};
    value_of("append", log.append(make_end_txn_marker(producer, marker, now_ms), options));
    return;
  }
  RecordBatchBuilder builder({.producer = producer,
                              .base_sequence = static_cast<Sequence>((round - round / 4) * 2),
                              .transactional = true});
  builder.add({.timestamp_ms = now_ms, .key = "key", .value = "the first value"});
  builder.add({.timestamp_ms = now_ms + 1, .key = "key", .value = "the second value"});
  value_of("append", log.append(std::move(builder).finish(), options));
}

/// The disk at each of its operations, from the time when all logs have a few segments.
std::vector<std::shared_ptr<SimDisk>> moments_of_a_run(std::uint64_t seed) {
  const auto disk = std::make_shared<SimDisk>();
  SimOptions sim_options;
  sim_options.seed = seed;
  const auto io = std::make_shared<SimIo>(disk, sim_options);
  const std::shared_ptr<Store> store = open_store(io);
  std::vector<std::shared_ptr<Log>> logs;
  for (int i = 0; i < kLogs; ++i)
    logs.push_back(value_of("open a log", store->open_log(name_of(i), log_options())));
  std::vector<std::shared_ptr<SimDisk>> moments;
  bool keep = false;
  io->on_operation([&](const SimOperation& operation) {
    const bool changes =
        operation.kind == SimOperationKind::kWrite || operation.kind == SimOperationKind::kSync ||
        operation.kind == SimOperationKind::kCreate || operation.kind == SimOperationKind::kRename;
    if (keep && changes) moments.push_back(disk->clone());
  });
  for (int batch = 0; batch < kBatchesPerLog; ++batch) {
    keep = batch >= kBatchesPerLog / 2;
    for (const std::shared_ptr<Log>& log : logs) {
      io->clock().advance_ms(5);
      append(*log, batch, io->clock().wall_ms());
      io->executor().run_pending();
    }
  }
  io->on_operation(nullptr);
  return moments;
}

struct Costs {
  std::int64_t clone_ns = 0;
  std::int64_t open_ns = 0;
  std::int64_t fetch_ns = 0;
  std::int64_t drop_ns = 0;
  std::int64_t batches = 0;
  std::int64_t operations = 0;
};

std::int64_t fetch_all(Log& log, FetchBuffer& buffer) {
  std::int64_t batches = 0;
  for (Offset offset = log.offsets().log_start; offset < log.offsets().log_end;) {
    const FetchRequest request{.offset = offset, .bytes_max = 1 << 20};
    const FetchPage page = value_of("fetch", log.fetch(request, buffer));
    batches += static_cast<std::int64_t>(page.batches().size());
    if (page.next_offset == offset) break;
    offset = page.next_offset;
  }
  return batches;
}

void measure(const SimDisk& disk, std::uint64_t seed, Costs& costs,
             std::map<std::string, std::int64_t>* kinds) {
  constexpr std::array<PowerCut, 4> kModes{PowerCut::kNoneKept, PowerCut::kPrefix,
                                           PowerCut::kSubset, PowerCut::kTorn};
  const std::int64_t begin = cpu_ns();
  std::shared_ptr<SimDisk> crashed = disk.clone();
  crashed->power_cut(kModes[seed % kModes.size()], seed);
  const std::int64_t cut = cpu_ns();
  SimOptions options;
  options.seed = seed;
  auto io = std::make_shared<SimIo>(crashed, options);
  if (kinds != nullptr) {
    io->on_operation([kinds](const SimOperation& operation) {
      ++(*kinds)[std::string(to_string(operation.kind))];
    });
  }
  std::shared_ptr<Store> store = open_store(io);
  std::vector<std::shared_ptr<Log>> logs;
  for (int i = 0; i < kLogs; ++i)
    logs.push_back(value_of("open a log", store->open_log(name_of(i), log_options())));
  const std::int64_t opened = cpu_ns();
  {
    FetchBuffer buffer;
    for (const std::shared_ptr<Log>& log : logs)
      costs.batches += fetch_all(*log, buffer);
  }
  const std::int64_t fetched = cpu_ns();
  costs.operations += static_cast<std::int64_t>(io->operation_count());
  logs.clear();
  store.reset();
  io.reset();
  crashed.reset();
  const std::int64_t dropped = cpu_ns();
  costs.clone_ns += cut - begin;
  costs.open_ns += opened - cut;
  costs.fetch_ns += fetched - opened;
  costs.drop_ns += dropped - fetched;
}

int run(std::int64_t states, std::uint64_t seed) {
  const std::vector<std::shared_ptr<SimDisk>> moments = moments_of_a_run(seed);
  Costs warm_up;
  std::map<std::string, std::int64_t> kinds;
  for (std::size_t i = 0; i < moments.size(); ++i)
    measure(*moments[i], seed + i, warm_up, &kinds);
  Costs costs;
  for (std::int64_t i = 0; i < states; ++i) {
    const auto index = static_cast<std::size_t>(i);
    measure(*moments[index % moments.size()], seed + index, costs, nullptr);
  }
  const auto per_state = [&](std::int64_t total) {
    return static_cast<double>(total) / static_cast<double>(states);
  };
  std::printf("%zu moments, %zu names on the first; %.1f batches and %.0f operations per state\n",
              moments.size(), moments.front()->paths().size(), per_state(costs.batches),
              per_state(costs.operations));
  std::printf("us CPU per state: clone+cut %.1f, open %.1f, fetch %.1f, drop %.1f\n",
              per_state(costs.clone_ns) / 1e3, per_state(costs.open_ns) / 1e3,
              per_state(costs.fetch_ns) / 1e3, per_state(costs.drop_ns) / 1e3);
  for (const auto& [kind, count] : kinds)
    std::printf("  %-16s %.1f\n", kind.c_str(),
                static_cast<double>(count) / static_cast<double>(moments.size()));
  return 0;
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  const std::int64_t states = argc > 1 ? std::strtoll(argv[1], nullptr, 10) : 2000;
  const std::uint64_t seed = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1;
  return oncelog::run(states < 1 ? 1 : states, seed);
}
