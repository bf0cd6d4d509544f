// RocksDB's side of the event-store workload. An event's key is its stream and its version.
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <latch>
#include <limits>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "bench/peers/rocksdb_database.h"
#include "tools/bench/workloads/event_script.h"

namespace oncelog::peers {
namespace {

using tools::bench::EventCall;
using tools::bench::EventCheck;
using tools::bench::EventOperation;
using tools::bench::EventPhase;
using tools::bench::EventScript;
using tools::bench::EventStoreWork;
using tools::bench::StreamVersion;

/// bench/README.md gives the reason for each.
constexpr const char* kEventOptions =
    "write_buffer_size=64M;max_write_buffer_number=4;"
    "recycle_log_file_num=4;wal_recovery_mode=kSkipAnyCorruptedRecords;"
    "allow_concurrent_memtable_write=false;"
    "memtable_insert_with_hint_prefix_extractor=rocksdb.FixedPrefix.8;"
    "prefix_extractor=rocksdb.FixedPrefix.8;"
    "block_based_table_factory="
    "{block_cache=256M;filter_policy=bloomfilter:10:false;whole_key_filtering=false}";
constexpr std::int64_t kMemtableMib = 64;

[[noreturn]] void reject(const std::string& problem) {
  errno = 0;
  baseline::fail("rocksdb: " + problem);
}

void require_no_problem(const std::optional<std::string>& problem) {
  if (problem) reject(*problem);
}

std::array<char, 16> event_key(std::size_t stream, std::int64_t version) {
  return key_in_log(stream, static_cast<std::uint64_t>(version));
}

/// The changes that one thread commits together.
class EventBatch {
 public:
  explicit EventBatch(const EventStoreWork& work)
      : event_(static_cast<std::size_t>(work.event_bytes), '\0') {}
  EventBatch(const EventBatch&) = delete;
  EventBatch& operator=(const EventBatch&) = delete;
  ~EventBatch() { ONCELOG_LOADED(rocksdb_writebatch_destroy)(batch_); }

  void put(const StreamVersion& at) {
    tools::bench::fill_event(event_, at);
    put_in_log(batch_, at.stream, static_cast<std::uint64_t>(at.version), event_);
  }
  /// A SingleDelete is correct because each key is written once.
  void erase(const StreamVersion& at) {
    const auto key = event_key(at.stream, at.version);
    ONCELOG_LOADED(rocksdb_writebatch_singledelete)(batch_, key.data(), key.size());
  }
  /// Adds bytes that reach only the WAL.
  void pad(std::string_view bytes) {
    ONCELOG_LOADED(rocksdb_writebatch_put_log_data)(batch_, bytes.data(), bytes.size());
  }
  void commit_to(RocksDb& db) {
    db.write(batch_);
    ONCELOG_LOADED(rocksdb_writebatch_clear)(batch_);
  }

 private:
  rocksdb_writebatch_t* batch_ = ONCELOG_LOADED(rocksdb_writebatch_create)();
  std::string event_;
};

/// Leaves two written WAL files to recycle, as a database has after running for a while.
void prepare_wal_files(RocksDb& db, const EventStoreWork& work) {
  // A brief run cannot fill a whole file.
  const std::int64_t file_mib = std::min(kMemtableMib, 1 + work.run_ms / 16);
  RecordValues mib(1 << 20);
  const StreamVersion unused{static_cast<std::size_t>(work.streams), 0};
  EventBatch batch(work);
  for (int file = 0; file < 2; ++file) {
    for (std::int64_t i = 0; i < file_mib; ++i)
      batch.pad(mib.next());
    batch.put(unused);  // the flush of an empty memtable would not end the WAL file
    batch.erase(unused);
    batch.commit_to(db);
    db.flush();
  }
}

/// The streams of a new database, whose versions are cached in memory.
///
/// THREADS  `commit` and `read_last`: any. `commit_together`: one, while no other call runs.
class RocksDbStreams {
 public:
  RocksDbStreams(RocksDb& db, const EventStoreWork& work)
      : db_(db), streams_(static_cast<std::size_t>(work.streams)) {}

  /// Returns false after a conflict. RocksDB groups the syncs of concurrent calls.
  bool commit(const EventCall& call, EventBatch& batch) {
    std::unique_lock first(streams_[call.target.stream].mutex, std::defer_lock);
    std::unique_lock second(streams_[call.second.stream].mutex, std::defer_lock);
    if (call.operation == EventOperation::kAtomic) {
      std::lock(first, second);
    } else {
      first.lock();
    }
    if (!stage(call, batch)) return false;
    batch.commit_to(db_);
    return true;
  }

  /// Commits the calls with one write. Returns false if any had a conflict.
  bool commit_together(const std::vector<EventCall>& calls, EventBatch& batch) {
    bool has_conflict = false;
    for (const EventCall& call : calls)
      has_conflict |= !stage(call, batch);
    batch.commit_to(db_);
    return !has_conflict;
  }

  /// Seeks to the first wanted key and iterates forwards, so it passes no tombstone.
  void read_last(std::size_t index, EventCheck& check) {
    Stream& stream = streams_[index];
    const std::lock_guard lock(stream.mutex);
    const std::int64_t first = std::max(stream.first, stream.end - tools::bench::kEventsRead);
    db_.scan_keys(event_key(index, first), event_key(index, stream.end),
                  [&check](std::string_view event) { check.add(event); });
  }

 private:
  struct Stream {
    std::mutex mutex;
    std::int64_t first = 0;
    std::int64_t end = 0;  // 0: the stream does not exist
  };

  bool matches(const StreamVersion& at) const { return streams_[at.stream].end == at.version; }

  /// The versions advance before the write, because a failed write ends the program.
  bool stage(const EventCall& call, EventBatch& batch) {
    const bool is_atomic = call.operation == EventOperation::kAtomic;
    if (!matches(call.target) || (is_atomic && !matches(call.second))) return false;
    Stream& stream = streams_[call.target.stream];
    batch.put(call.target);
    ++stream.end;
    if (is_atomic) {
      batch.put(call.second);
      ++streams_[call.second.stream].end;
    }
    while (call.operation == EventOperation::kTrim &&
           stream.end - stream.first > tools::bench::kEventsKept)
      batch.erase({call.target.stream, stream.first++});
    return true;
  }

  RocksDb& db_;
  std::vector<Stream> streams_;
};

/// Runs the phases of a script, with one call in flight for each caller.
class RocksDbEventLoad {
 public:
  RocksDbEventLoad(RocksDb& db, EventScript& script, const EventStoreWork& work)
      : streams_(db, work), script_(script), work_(work) {}

  /// Returns the figures as a JSON object.
  std::string run(const EventPhase& phase, bool uses_threads) {
    script_.begin(phase);
    std::vector<double> micros;
    if (uses_threads) {
      micros = run_threads(phase);
    } else {
      start_clock(phase);
      micros = phase.operation == EventOperation::kRead ? run_one_caller(0) : run_groups();
    }
    const double seconds = static_cast<double>(baseline::now_ns() - begin_ns_) / 1e9;
    return "{\"operations\": " + std::to_string(micros.size()) +
           ", \"per_second\": " + std::to_string(static_cast<double>(micros.size()) / seconds) +
           ", \"p50_us\": " + std::to_string(baseline::quantile(micros, 0.5)) +
           ", \"p99_us\": " + std::to_string(baseline::quantile(micros, 0.99)) + "}";
  }

  void check_conflicts() {
    EventBatch batch(work_);
    for (const EventCall& call : script_.stale_calls()) {
      if (streams_.commit(call, batch)) reject("an append with an outdated version was accepted");
    }
  }

 private:
  void start_clock(const EventPhase& phase) {
    begin_ns_ = baseline::now_ns();
    end_ns_ = phase.is_sweep ? std::numeric_limits<std::int64_t>::max()
                             : begin_ns_ + work_.run_ms * 1'000'000;
  }

  // Each of these returns the latencies of its calls in microseconds.

  std::vector<double> run_threads(const EventPhase& phase) {
    std::vector<std::vector<double>> micros(static_cast<std::size_t>(work_.callers));
    std::latch started(1);
    std::vector<std::thread> threads;
    threads.reserve(micros.size());
    for (std::size_t caller = 0; caller < micros.size(); ++caller) {
      threads.emplace_back([&, caller] {
        started.wait();
        micros[caller] = run_one_caller(caller);
      });
    }
    start_clock(phase);
    started.count_down();
    std::vector<double> all;
    for (std::thread& thread : threads)
      thread.join();
    for (const std::vector<double>& own : micros)
      all.insert(all.end(), own.begin(), own.end());
    return all;
  }

  std::vector<double> run_one_caller(std::size_t caller) {
    EventBatch batch(work_);
    std::vector<double> micros;
    while (const std::optional<EventCall> call = script_.next(caller)) {
      const std::int64_t before_ns = baseline::now_ns();
      if (call->operation == EventOperation::kRead) {
        EventCheck check = script_.check_of_read(call->target.stream);
        streams_.read_last(call->target.stream, check);
        require_no_problem(check.problem());
      } else if (!streams_.commit(*call, batch)) {
        reject("an append with the current version was refused");
      }
      script_.complete(*call);
      const std::int64_t after_ns = baseline::now_ns();
      micros.push_back(static_cast<double>(after_ns - before_ns) / 1000);
      if (after_ns >= end_ns_) break;
    }
    return micros;
  }

  std::vector<double> run_groups() {
    EventBatch batch(work_);
    std::vector<double> micros;
    std::vector<EventCall> calls;
    for (std::int64_t before_ns = begin_ns_; before_ns < end_ns_; calls.clear()) {
      for (std::size_t caller = 0; std::cmp_less(caller, work_.callers); ++caller) {
        if (const std::optional<EventCall> call = script_.next(caller)) calls.push_back(*call);
      }
      if (calls.empty()) break;
      if (!streams_.commit_together(calls, batch))
        reject("an append with the current version was refused");
      for (const EventCall& call : calls)
        script_.complete(call);
      const std::int64_t after_ns = baseline::now_ns();
      micros.insert(micros.end(), calls.size(), static_cast<double>(after_ns - before_ns) / 1000);
      before_ns = after_ns;
    }
    return micros;
  }

  RocksDbStreams streams_;
  EventScript& script_;
  const EventStoreWork& work_;
  std::int64_t begin_ns_ = 0;
  std::int64_t end_ns_ = 0;
};

/// Returns a JSON member for each operation, each followed by a comma.
std::string measure_phases(const std::string& directory, EventScript& script,
                           const EventStoreWork& work, bool uses_threads) {
  RocksDb db(directory, options_from_text(kEventOptions));
  prepare_wal_files(db, work);
  RocksDbEventLoad load(db, script, work);
  std::string members;
  for (const EventPhase& phase : tools::bench::event_phases()) {
    const std::string figures = load.run(phase, uses_threads && phase.is_measured);
    if (!phase.is_measured) continue;
    const char* const name =
        tools::bench::kEventOperationNames.at(static_cast<std::size_t>(phase.operation));
    members.append("\"").append(name).append("\": ").append(figures).append(", ");
  }
  load.check_conflicts();
  db.flush();
  return members;
}

/// Returns the number of events.
std::int64_t verify_streams(const std::string& directory, const EventScript& script,
                            const EventStoreWork& work) {
  // In the recovery mode of kEventOptions, RocksDB 7.8 can loop forever on a recycled WAL file.
  RocksDb db(directory, ONCELOG_LOADED(rocksdb_options_create)());
  std::int64_t events = 0;
  for (std::size_t stream = 0; std::cmp_less(stream, work.streams); ++stream) {
    EventCheck check = script.check_of_whole(stream);
    db.scan(stream, stream + 1, [&check](std::string_view event) { check.add(event); });
    require_no_problem(check.problem());
    events += check.count();
  }
  return events;
}

}  // namespace

void measure_rocksdb_events(const baseline::Arguments& arguments) {
  const EventStoreWork defaults;
  const EventStoreWork work{arguments.number("logs", defaults.streams),
                            arguments.number("in-flight", defaults.callers),
                            arguments.number("record-bytes", defaults.event_bytes),
                            std::max<std::int64_t>(arguments.number("ms", defaults.run_ms), 1)};
  require_no_problem(tools::bench::event_work_problem(work));
  const std::string driver = arguments.text("driver");
  if (driver != "threads" && driver != "loop")
    reject("--driver " + driver + ": expected threads or loop");
  const std::string directory = arguments.text("dir");
  EventScript script(work);
  const std::string members = measure_phases(directory, script, work, driver == "threads");
  std::printf("{%s\"verified_events\": %s}\n", members.c_str(),
              std::to_string(verify_streams(directory, script, work)).c_str());
}

}  // namespace oncelog::peers
