// RocksDB with synced writes: with its defaults, and tuned as a store of many logs.
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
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

namespace oncelog::peers {
namespace {

/// `trouble` is what the C interface leaves behind: a text, or null.
void check(const char* trouble) {
  if (trouble == nullptr) return;
  errno = 0;  // the message has the cause
  baseline::fail(std::string("rocksdb: ") + trouble);
}

/// Keys that sort by their number.
std::array<char, 8> key_bytes(std::uint64_t key) {
  std::array<char, 8> bytes{};
  for (std::size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(key >> (56 - 8 * i));
  return bytes;
}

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

class RocksDb final : public Engine {
 public:
  /// Takes ownership of `options`.
  RocksDb(const std::string& directory, rocksdb_options_t* options) {
    ONCELOG_LOADED(rocksdb_options_set_create_if_missing)(options, 1);
    ONCELOG_LOADED(rocksdb_options_set_compression)(options, rocksdb_no_compression);
    char* trouble = nullptr;
    db_ = ONCELOG_LOADED(rocksdb_open)(options, directory.c_str(), &trouble);
    check(trouble);
    ONCELOG_LOADED(rocksdb_options_destroy)(options);
    ONCELOG_LOADED(rocksdb_writeoptions_set_sync)(synced_, 1);
  }
  RocksDb(const RocksDb&) = delete;
  RocksDb& operator=(const RocksDb&) = delete;
  ~RocksDb() override {
    ONCELOG_LOADED(rocksdb_writeoptions_destroy)(synced_);
    ONCELOG_LOADED(rocksdb_close)(db_);
  }

  void commit(std::uint64_t first_key, int count, const std::string& value) override {
    rocksdb_writebatch_t* const batch = ONCELOG_LOADED(rocksdb_writebatch_create)();
    for (int i = 0; i < count; ++i) {
      const auto key = key_bytes(first_key + static_cast<std::uint64_t>(i));
      ONCELOG_LOADED(rocksdb_writebatch_put)
      (batch, key.data(), key.size(), value.data(), value.size());
    }
    write(batch);
    ONCELOG_LOADED(rocksdb_writebatch_destroy)(batch);
  }

  void write(rocksdb_writebatch_t* batch) {
    char* trouble = nullptr;
    ONCELOG_LOADED(rocksdb_write)(db_, synced_, batch, &trouble);
    check(trouble);
  }

  /// Writes the memtable to a table file.
  void flush() {
    rocksdb_flushoptions_t* const waiting = ONCELOG_LOADED(rocksdb_flushoptions_create)();
    char* error = nullptr;
    ONCELOG_LOADED(rocksdb_flush)(db_, waiting, &error);
    check(error);
    ONCELOG_LOADED(rocksdb_flushoptions_destroy)(waiting);
  }

  /// Reads the values of all keys before `end` and returns their total size.
  std::uint64_t read_until(const std::array<char, 8>& end) {
    rocksdb_readoptions_t* const options = ONCELOG_LOADED(rocksdb_readoptions_create)();
    ONCELOG_LOADED(rocksdb_readoptions_set_iterate_upper_bound)(options, end.data(), end.size());
    rocksdb_iterator_t* const at = ONCELOG_LOADED(rocksdb_create_iterator)(db_, options);
    std::uint64_t total = 0;
    ONCELOG_LOADED(rocksdb_iter_seek_to_first)(at);
    while (ONCELOG_LOADED(rocksdb_iter_valid)(at) != 0) {
      std::size_t bytes = 0;
      ONCELOG_LOADED(rocksdb_iter_value)(at, &bytes);
      total += bytes;
      ONCELOG_LOADED(rocksdb_iter_next)(at);
    }
    char* error = nullptr;
    ONCELOG_LOADED(rocksdb_iter_get_error)(at, &error);
    check(error);
    ONCELOG_LOADED(rocksdb_iter_destroy)(at);
    ONCELOG_LOADED(rocksdb_readoptions_destroy)(options);
    return total;
  }

 private:
  rocksdb_t* db_ = nullptr;
  rocksdb_writeoptions_t* synced_ = ONCELOG_LOADED(rocksdb_writeoptions_create)();
};

void evict_files(const std::string& directory) {
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    const int file = ::open(entry.path().c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0 || ::fdatasync(file) != 0 || ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED) != 0)
      baseline::fail("cannot evict " + entry.path().string());
    ::close(file);
  }
}

std::int64_t device_bytes_read() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return usage.ru_inblock * 512;
}

/// Opens the closed database without compactions, which would compete with the read, evicts its
/// files and reads log 0.
std::string read_cold_log(const std::string& directory, std::uint64_t appended_bytes) {
  rocksdb_options_t* const options = ONCELOG_LOADED(rocksdb_options_create)();
  // Not `tune_for_logs`: in its recovery mode, RocksDB 7.8 can loop forever on a recycled WAL file.
  ONCELOG_LOADED(rocksdb_options_set_disable_auto_compactions)(options, 1);
  ONCELOG_LOADED(rocksdb_options_set_advise_random_on_open)(options, 0);  // allows readahead
  RocksDb db(directory, options);
  evict_files(directory);
  const std::int64_t device_bytes = device_bytes_read();
  const std::int64_t begin_ns = baseline::now_ns();
  const std::uint64_t bytes = db.read_until(key_bytes(1));
  const double ms = static_cast<double>(baseline::now_ns() - begin_ns) / 1e6;
  errno = 0;
  if (bytes != appended_bytes)
    baseline::fail("rocksdb: read " + std::to_string(bytes) + " of " +
                   std::to_string(appended_bytes) + " bytes");
  return ", \"read_ms\": " + std::to_string(ms) + ", \"read_bytes\": " + std::to_string(bytes) +
         ", \"read_device_bytes\": " + std::to_string(device_bytes_read() - device_bytes);
}

}  // namespace

bool load_rocksdb() {
  const std::string major = std::string("librocksdb.so.").append(std::to_string(ROCKSDB_MAJOR));
  return load_library(major + '.' + std::to_string(ROCKSDB_MINOR)) || load_library("librocksdb.so");
}

std::unique_ptr<Engine> open_rocksdb(const std::string& directory) {
  return std::make_unique<RocksDb>(directory, ONCELOG_LOADED(rocksdb_options_create)());
}

void measure_rocksdb_groups(const baseline::Arguments& arguments) {
  const baseline::GroupLoad load(arguments);
  rocksdb_options_t* const options = ONCELOG_LOADED(rocksdb_options_create)();
  tune_for_logs(options, load.journal_bytes);
  auto db = std::make_unique<RocksDb>(arguments.text("dir"), options);
  const std::string value(static_cast<std::size_t>(load.bytes), 'x');
  std::vector<std::uint64_t> next_offsets(static_cast<std::size_t>(load.logs));
  std::mt19937 random(1);
  rocksdb_writebatch_t* const batch = ONCELOG_LOADED(rocksdb_writebatch_create)();
  const auto commit = [&](std::int64_t count) {
    for (std::int64_t i = 0; i < count; ++i) {
      const std::size_t log = random() % next_offsets.size();
      std::array<char, 16> key{};
      std::ranges::copy(key_bytes(log), key.begin());
      std::ranges::copy(key_bytes(next_offsets[log]++), key.begin() + 8);
      ONCELOG_LOADED(rocksdb_writebatch_put)
      (batch, key.data(), key.size(), value.data(), value.size());
    }
    db->write(batch);
    ONCELOG_LOADED(rocksdb_writebatch_clear)(batch);
  };
  const auto cold_read = [&] {
    if (arguments.number("cold-read", 0) == 0) return std::string();
    db->flush();
    db.reset();
    return read_cold_log(arguments.text("dir"), next_offsets.front() * value.size());
  };
  // The third WAL file is the first that can be a recycled one.
  const std::int64_t warm_up_mib = arguments.number("warm-up-mib", 2 * load.journal_bytes >> 20);
  baseline::measure_groups(load, warm_up_mib << 20, commit, cold_read);
  ONCELOG_LOADED(rocksdb_writebatch_destroy)(batch);
}

}  // namespace oncelog::peers
