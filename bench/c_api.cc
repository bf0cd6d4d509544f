// oncelog-bench-c-api DIR [APPENDS]: append latency through liboncelog_c.so and through the C++
// archive, in interleaved blocks. Exits with 1 if the C API adds 5 % or more to a durable append.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/c.h"
#include "oncelog/store.h"

#include "tools/bench/workloads/batch_cycle.h"

namespace {

using oncelog::tools::bench::BatchCycle;
using Bytes = std::span<const std::byte>;

constexpr int kRounds = 20;  // each has new files, whose placement on the disk matters
constexpr int kBlockAppends = 25;

struct Workload {
  bool durable = true;
  bool asynchronous = false;
};

void check(const oncelog_error* error) {
  if (error == nullptr) return;
  std::fprintf(stderr, "%s\n", oncelog_error_message(error));
  std::_Exit(2);
}

class ThroughC {
 public:
  ThroughC(const std::string& directory, Workload work) : work_(work) {
    oncelog_config* config = nullptr;
    check(oncelog_config_new(&config));
    check(oncelog_config_set(config, "log.dirs", directory.c_str()));
    check(oncelog_config_set(config, "driver", work.asynchronous ? "caller" : "thread"));
    check(oncelog_store_open(config, nullptr, nullptr, &store_));
    oncelog_config_free(config);
    check(oncelog_config_new(&config));
    check(oncelog_config_set(config, "durability", work.durable ? "durable" : "written"));
    check(oncelog_store_open_log(store_, "t", 0, config, &log_));
    oncelog_config_free(config);
  }
  ThroughC(const ThroughC&) = delete;
  ThroughC& operator=(const ThroughC&) = delete;
  ~ThroughC() {
    oncelog_log_free(log_);
    oncelog_store_free(store_);
  }

  void append(Bytes batch) {
    oncelog_buffer* buffer = nullptr;
    check(oncelog_buffer_copy(batch.data(), batch.size(), &buffer));
    if (!work_.asynchronous) {
      oncelog_append_result result{};
      result.struct_size = sizeof(result);
      return check(oncelog_log_append(log_, buffer, nullptr, &result));
    }
    bool done = false;
    const auto finish = [](void* flag, const oncelog_error* error, const oncelog_append_result*) {
      check(error);
      *static_cast<bool*>(flag) = true;
    };
    check(oncelog_log_append_async(log_, buffer, nullptr, finish, &done));
    while (!done)
      check(oncelog_store_poll(store_, -1));
  }

 private:
  Workload work_;
  oncelog_store* store_ = nullptr;
  oncelog_log* log_ = nullptr;
};

/// `Result::value` prints the error and aborts if a call fails.
class ThroughCpp {
 public:
  ThroughCpp(const std::string& directory, Workload work) : work_(work) {
    oncelog::StoreOptions options;
    options.data_dirs.push_back(directory);
    if (work.asynchronous) options.driver = oncelog::Driver::kCaller;
    store_ = oncelog::Store::open(options).value();
    oncelog::LogOptions log;
    if (!work.durable) log.durability = oncelog::Durability::kWritten;
    log_ = store_->open_log({"t", 0}, log).value();
  }

  void append(Bytes batch) {
    oncelog::Buffer buffer = oncelog::Buffer::copy_of(batch);
    if (!work_.asynchronous) {
      log_->append(std::move(buffer)).value();
      return;
    }
    bool done = false;
    log_->append(std::move(buffer), {},
                 [&done](const auto& result) { done = result.value().last_offset >= 0; });
    while (!done)
      store_->poll(-1);
  }

 private:
  Workload work_;
  std::shared_ptr<oncelog::Store> store_;
  std::shared_ptr<oncelog::Log> log_;
};

double median(std::vector<double> values) {
  std::ranges::sort(values);
  return values.at(values.size() / 2);
}

/// The median latency of one block, in microseconds.
template <class Side>
double run_block(Side& side, const BatchCycle& batches, long block) {
  auto next = static_cast<std::size_t>(block * kBlockAppends);
  std::vector<double> latencies(kBlockAppends);
  for (double& latency : latencies) {
    const Bytes batch = batches.batch(next++);
    const auto start = std::chrono::steady_clock::now();
    side.append(batch);
    latency =
        std::chrono::duration<double, std::micro>(std::chrono::steady_clock::now() - start).count();
  }
  return median(std::move(latencies));
}

/// Prints and returns the median overhead of adjacent blocks, in percent.
double compare(const std::string& scratch, Workload work, const BatchCycle& batches, long appends) {
  std::vector<double> c_us;
  std::vector<double> cpp_us;
  std::vector<double> overheads;
  for (int round = 0; round < kRounds; ++round) {
    std::filesystem::remove_all(scratch + "/c");
    std::filesystem::remove_all(scratch + "/cpp");
    ThroughC c(scratch + "/c", work);
    ThroughCpp cpp(scratch + "/cpp", work);
    for (long block = 0; block * kBlockAppends * kRounds < appends; ++block) {
      const bool c_first = (round + block) % 2 == 0;
      if (c_first) c_us.push_back(run_block(c, batches, 2 * block));
      cpp_us.push_back(run_block(cpp, batches, 2 * block + 1));
      if (!c_first) c_us.push_back(run_block(c, batches, 2 * block));
      overheads.push_back(100 * (c_us.back() / cpp_us.back() - 1));
    }
  }
  const double overhead = median(overheads);
  std::printf("%s %-12s  C++ %8.2f us  C %8.2f us  paired %+5.1f %%\n",
              work.durable ? "durable" : "written", work.asynchronous ? "asynchronous" : "blocking",
              median(cpp_us), median(c_us), overhead);
  return overhead;
}

}  // namespace

int main(int argc, char** argv) {
  const long appends = argc == 3 ? std::strtol(argv[2], nullptr, 10) : 20'000;
  if (argc < 2 || argc > 3 || appends < 1) {
    std::fputs("usage: oncelog-bench-c-api DIR [APPENDS]\n", stderr);
    return 2;
  }
  std::string scratch = std::string(argv[1]).append("/oncelog-c-api-XXXXXX");
  if (::mkdtemp(scratch.data()) == nullptr) {
    std::perror(argv[1]);
    return 2;
  }
  const BatchCycle batches({.record_bytes = 1024});
  bool met = true;
  for (const bool durable : {true, false}) {
    for (const bool asynchronous : {false, true}) {
      const double overhead = compare(scratch, {durable, asynchronous}, batches, appends);
      if (durable && overhead >= 5) met = false;
    }
  }
  std::filesystem::remove_all(scratch);
  return met ? 0 : 1;
}
