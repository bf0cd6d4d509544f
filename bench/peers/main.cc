// oncelog-peers ENGINE [--name value]...: threads that make blocking, durable commits.
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <thread>
#include <utility>
#include <vector>

#include "bench/baseline/baseline.h"
#include "bench/peers/peers.h"

namespace oncelog::peers {
namespace {

using baseline::Arguments;
using baseline::now_ns;

/// Runs the load and prints the commits per second and what they took.
void measure(Engine& engine, const Arguments& arguments) {
  const auto threads = static_cast<std::size_t>(arguments.number("threads", 1));
  const auto records = static_cast<int>(arguments.number("records", 1));
  std::vector<RecordValues> values;
  values.reserve(threads);
  for (std::size_t i = 0; i < threads; ++i)
    values.emplace_back(arguments.number("record-bytes", 1024), i);
  const std::int64_t begin = now_ns();
  const std::int64_t end = begin + arguments.number("ms", 1000) * 1'000'000;
  std::atomic<std::uint64_t> next_key{0};
  std::vector<std::vector<double>> micros(threads);
  const auto caller = [&](std::vector<double>& own, RecordValues own_values) {
    for (std::int64_t before = now_ns(); own.empty() || before < end;) {
      engine.commit(next_key.fetch_add(static_cast<std::uint64_t>(records)), records, own_values);
      const std::int64_t after = now_ns();
      own.push_back(static_cast<double>(after - before) / 1000);
      before = after;
    }
  };
  std::vector<std::thread> running;
  for (std::vector<double>& own : micros)
    running.emplace_back(caller, std::ref(own), values[running.size()]);
  for (std::thread& thread : running)
    thread.join();
  const double seconds = static_cast<double>(now_ns() - begin) / 1e9;
  std::vector<double> all;
  for (const std::vector<double>& own : micros)
    all.insert(all.end(), own.begin(), own.end());
  std::printf("{\"per_second\": %.1f, \"p50_us\": %.3f, \"p99_us\": %.3f}\n",
              static_cast<double>(all.size()) / seconds, baseline::quantile(all, 0.5),
              baseline::quantile(all, 0.99));
}

template <std::unique_ptr<Engine> (*kOpen)(const std::string&)>
void run(const Arguments& arguments) {
  measure(*kOpen(arguments.text("dir")), arguments);
}

[[maybe_unused]] constexpr const char* kHelp =
    "--dir D [--threads 1] [--record-bytes 1024] [--records 1] [--ms 1000]: per_second, p50_us, "
    "p99_us of commits";
[[maybe_unused]] constexpr const char* kRateHelp =
    "--dir D [--rate 1000] [--bytes 1024] [--warm-up-ms 0] [--ms 1000]: per_second, p50_us, "
    "p90_us, p99_us, p99_9_us";

void list_engines(const Arguments&);

std::vector<baseline::Mode> engines() {
  std::vector<baseline::Mode> modes;
#ifdef ONCELOG_PEER_ROCKSDB
  if (load_rocksdb()) {
    modes.push_back({"rocksdb", kHelp, run<open_rocksdb>});
    modes.push_back({"rocksdb-rate", kRateHelp, measure_rocksdb_at_rate});
    modes.push_back({"rocksdb-groups",
                     "--dir D [--logs 1] [--group 64] [--bytes 1024] [--journal-mib 64] "
                     "[--ms 1000] [--warm-up-mib N] [--cold-read 0]: per_second, p50_us, p99_us, "
                     "cpu_us; with --cold-read LOGS also read_ms, read_bytes, read_device_bytes of "
                     "the first log, and cold_logs, cold_ms, cold_bytes, cold_device_bytes of all",
                     measure_rocksdb_groups});
    modes.push_back({"rocksdb-crash",
                     "--dir D [--logs 1] [--rate 0] [--group 64] [--bytes 1024] [--ms 1000]: "
                     "records, which it appends before it exits without closing",
                     crash_rocksdb});
    modes.push_back({"rocksdb-restart",
                     "--dir D [--logs 1] [--bytes 1024]: restart_ms, and the records that it found",
                     measure_rocksdb_restart});
    modes.push_back({"rocksdb-fetches",
                     "--dir D --kind tailing|cached|cold [--bytes 1024] [--log-bytes 1048576] "
                     "[--fetch-bytes 65536] [--ms 1000]: per_second, p50_us, p99_us, read_bytes, "
                     "read_device_bytes",
                     measure_rocksdb_fetches});
    modes.push_back({"rocksdb-events",
                     "--dir D --driver threads|loop [--logs 10000] [--in-flight 50] "
                     "[--record-bytes 100] [--ms 1500]: verified_events; operations, per_second, "
                     "p50_us, p99_us of each of create, append, atomic, read, trim",
                     measure_rocksdb_events});
  }
#endif
#ifdef ONCELOG_PEER_SQLITE
  if (load_sqlite()) {
    modes.push_back({"sqlite", kHelp, run<open_sqlite>});
    modes.push_back({"sqlite-rate", kRateHelp, measure_sqlite_at_rate});
    modes.push_back(
        {"sqlite-job",
         "--dir D [--record-bytes 100] [--records 1] [--input-records 72500] "
         "[--keys 0] [--ms 1000]: per_second of records; p50_us, p99_us of transactions",
         measure_sqlite_job});
  }
#endif
  modes.push_back({"engines", ": which of them are available, as {name: true}", list_engines});
  return modes;
}

void list_engines(const Arguments&) {
  std::printf("{");
  const char* comma = "";
  for (const baseline::Mode& mode : engines()) {
    if (mode.run == list_engines) continue;
    std::printf("%s\"%s\": true", std::exchange(comma, ", "), mode.name);
  }
  std::printf("}\n");
}

}  // namespace
}  // namespace oncelog::peers

int main(int argc, char** argv) {
  return oncelog::baseline::run_mode(oncelog::peers::engines(), argc, argv);
}
