// Other embeddable engines, reduced to one call: a durable commit.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "bench/baseline/baseline.h"

namespace oncelog::peers {

using baseline::RecordValues;

/// Whatever fails inside ends the program with exit code 2 and one line.
///
/// THREADS  `commit` from any thread.
class Engine {
 public:
  Engine() = default;
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;
  virtual ~Engine() = default;
  /// Stores the next `count` values under the keys from `first_key` on, in one durable transaction.
  virtual void commit(std::uint64_t first_key, int count, RecordValues& values) = 0;
};

// Defined if the engine's headers were found at build time. False if its library is not installed.
bool load_rocksdb();
bool load_sqlite();

// Each makes its files in a directory that exists. REQUIRES: the library is loaded.
std::unique_ptr<Engine> open_rocksdb(const std::string& directory);
std::unique_ptr<Engine> open_sqlite(const std::string& directory);

/// Commits all appends that are due together, and prints per_second, p50_us and p99_us.
void measure_at_rate(Engine& engine, const baseline::Arguments& arguments);
// The same on an engine that is tuned for latency. REQUIRES: the library is loaded.
void measure_rocksdb_at_rate(const baseline::Arguments& arguments);
void measure_sqlite_at_rate(const baseline::Arguments& arguments);

/// Runs the many-log workload with one synced write batch per group. REQUIRES: RocksDB is loaded.
void measure_rocksdb_groups(const baseline::Arguments& arguments);

// The two halves of the restart workload. REQUIRES: RocksDB is loaded.
/// Appends to random logs, and ends the process without closing the database.
void crash_rocksdb(const baseline::Arguments& arguments);
/// Times the open of that database and a durable append to each of its logs.
void measure_rocksdb_restart(const baseline::Arguments& arguments);

/// Times single fetches from one log. REQUIRES: RocksDB is loaded.
void measure_rocksdb_fetches(const baseline::Arguments& arguments);

/// Runs the event-store workload and verifies its results. REQUIRES: RocksDB is loaded.
void measure_rocksdb_events(const baseline::Arguments& arguments);

/// Runs the job that copies rows and stores its position. REQUIRES: SQLite is loaded.
void measure_sqlite_job(const baseline::Arguments& arguments);

}  // namespace oncelog::peers
