// RocksDB with synced writes: with its defaults, and tuned as a store of many logs.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <rocksdb/c.h>
#include <rocksdb/version.h>

#include "bench/baseline/baseline.h"
#include "bench/baseline/group_load.h"
#include "bench/peers/library.h"
#include "bench/peers/peers.h"
#include "bench/peers/rocksdb_database.h"

namespace oncelog::peers {
namespace {

/// Recycled WAL files spare each sync the file's metadata. RocksDB recycles them only in this
/// recovery mode. Universal compaction rewrites appended data least often, and with blob files it
/// rewrites only the keys.
void tune_for_logs(rocksdb_options_t* options, std::int64_t memtable_bytes) {
  ONCELOG_LOADED(rocksdb_options_set_write_buffer_size)
  (options, static_cast<std::size_t>(memtable_bytes));
  ONCELOG_LOADED(rocksdb_options_set_recycle_log_file_num)(options, 4);
  ONCELOG_LOADED(rocksdb_options_set_wal_recovery_mode)
  (options, rocksdb_skip_any_corrupted_records_recovery);
  ONCELOG_LOADED(rocksdb_options_set_compaction_style)(options, rocksdb_universal_compaction);
  ONCELOG_LOADED(rocksdb_options_set_enable_blob_files)(options, 1);
}

/// Without blob files, a compaction makes each log contiguous. Large blocks need few requests.
void tune_for_cold_reads(rocksdb_options_t* options) {
  ONCELOG_LOADED(rocksdb_options_set_enable_blob_files)(options, 0);
  rocksdb_block_based_table_options_t* const table =
      ONCELOG_LOADED(rocksdb_block_based_options_create)();
  ONCELOG_LOADED(rocksdb_block_based_options_set_block_size)(table, 128 << 10);
  ONCELOG_LOADED(rocksdb_options_set_block_based_table_factory)(options, table);
  ONCELOG_LOADED(rocksdb_block_based_options_destroy)(table);
}

void evict_files(const std::string& directory) {
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    const int file = ::open(entry.path().c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0 || ::fdatasync(file) != 0 || ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED) != 0)
      baseline::fail("cannot evict " + entry.path().string());
    ::close(file);
  }
}

template <class Number>
std::string json_member(const std::string& name, Number value) {
  return ", \"" + name + "\": " + std::to_string(value);
}

/// Opens the closed database without compactions, which would compete with the read, evicts its
/// files once, and reads `count` evenly spaced logs. Returns the figures as JSON members.
std::string read_cold_logs(const std::string& directory,
                           const std::vector<std::uint64_t>& end_offsets, std::size_t value_bytes,
                           std::size_t count) {
  rocksdb_options_t* const options = ONCELOG_LOADED(rocksdb_options_create)();
  // Not `tune_for_logs`: in its recovery mode, RocksDB 7.8 can loop forever on a recycled WAL file.
  ONCELOG_LOADED(rocksdb_options_set_disable_auto_compactions)(options, 1);
  ONCELOG_LOADED(rocksdb_options_set_advise_random_on_open)(options, 0);  // allows readahead
  RocksDb db(directory, options);
  evict_files(directory);
  const std::int64_t device_bytes = device_bytes_read();
  const std::int64_t begin_ns = baseline::now_ns();
  std::uint64_t total = 0;
  const auto figures_so_far = [&](const std::string& prefix) {
    const double ms = static_cast<double>(baseline::now_ns() - begin_ns) / 1e6;
    return json_member(prefix + "_ms", ms) + json_member(prefix + "_bytes", total) +
           json_member(prefix + "_device_bytes", device_bytes_read() - device_bytes);
  };
  std::string first_log;
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t log = i * end_offsets.size() / count;
    const std::uint64_t bytes = db.read(log, log + 1);
    if (const std::uint64_t appended = end_offsets[log] * value_bytes; bytes != appended) {
      errno = 0;
      baseline::fail("rocksdb: read " + std::to_string(bytes) + " of " + std::to_string(appended) +
                     " bytes");
    }
    total += bytes;
    if (i == 0) first_log = figures_so_far("read");
  }
  return first_log + figures_so_far("cold") + json_member("cold_logs", count);
}

}  // namespace

bool load_rocksdb() {
  const std::string major = std::string("librocksdb.so.").append(std::to_string(ROCKSDB_MAJOR));
  return load_library(major + '.' + std::to_string(ROCKSDB_MINOR)) || load_library("librocksdb.so");
}

std::unique_ptr<Engine> open_rocksdb(const std::string& directory) {
  return std::make_unique<RocksDb>(directory, ONCELOG_LOADED(rocksdb_options_create)());
}

void measure_rocksdb_at_rate(const baseline::Arguments& arguments) {
  const std::int64_t bytes_per_second =
      arguments.number("rate", 1000) * (arguments.number("bytes", 1024) + 32);
  rocksdb_options_t* const options = ONCELOG_LOADED(rocksdb_options_create)();
  // A memtable lasts about a second, so that the WAL files are recycled after a short warm-up.
  tune_for_logs(options, std::clamp<std::int64_t>(bytes_per_second, 64 << 10, 64 << 20));
  ONCELOG_LOADED(rocksdb_options_set_max_write_buffer_number)(options, 4);
  // Flushes reach the device in small pieces, at a few times the rate of the appends.
  ONCELOG_LOADED(rocksdb_options_set_bytes_per_sync)(options, 128 << 10);
  rocksdb_ratelimiter_t* const limiter = ONCELOG_LOADED(rocksdb_ratelimiter_create)(
      std::max<std::int64_t>(3 * bytes_per_second, 4 << 20), 2000, 10);
  ONCELOG_LOADED(rocksdb_options_set_ratelimiter)(options, limiter);
  ONCELOG_LOADED(rocksdb_ratelimiter_destroy)(limiter);
  RocksDb db(arguments.text("dir"), options);
  measure_at_rate(db, arguments);
}

void measure_rocksdb_groups(const baseline::Arguments& arguments) {
  const baseline::GroupLoad load(arguments);
  rocksdb_options_t* const options = ONCELOG_LOADED(rocksdb_options_create)();
  tune_for_logs(options, load.journal_bytes);
  const std::int64_t cold_logs = std::min(arguments.number("cold-read", 0), load.logs);
  if (cold_logs > 0) tune_for_cold_reads(options);
  auto db = std::make_unique<RocksDb>(arguments.text("dir"), options);
  RecordValues values(load.bytes);
  std::vector<std::uint64_t> next_offsets(static_cast<std::size_t>(load.logs));
  std::mt19937 random(1);
  rocksdb_writebatch_t* const batch = ONCELOG_LOADED(rocksdb_writebatch_create)();
  const auto commit = [&](std::int64_t count) {
    for (std::int64_t i = 0; i < count; ++i) {
      const std::size_t log = random() % next_offsets.size();
      put_in_log(batch, log, next_offsets[log]++, values.next());
    }
    db->write(batch);
    ONCELOG_LOADED(rocksdb_writebatch_clear)(batch);
  };
  const auto cold_read = [&] {
    if (cold_logs <= 0) return std::string();
    db->flush();
    ONCELOG_LOADED(rocksdb_compact_range)(db->handle(), nullptr, 0, nullptr, 0);
    db.reset();
    return read_cold_logs(arguments.text("dir"), next_offsets, values.value_bytes(),
                          static_cast<std::size_t>(cold_logs));
  };
  // The third WAL file is the first that can be a recycled one.
  const std::int64_t warm_up_mib = arguments.number("warm-up-mib", 2 * load.journal_bytes >> 20);
  baseline::measure_groups(load, warm_up_mib << 20, commit, cold_read);
  ONCELOG_LOADED(rocksdb_writebatch_destroy)(batch);
}

}  // namespace oncelog::peers
