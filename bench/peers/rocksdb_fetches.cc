// RocksDB's side of the fetch-latency workload. Each batch is a value, and its number is the key.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "bench/peers/rocksdb_database.h"

namespace oncelog::peers {
namespace {

/// The log becomes one table file, and fits in the block cache.
rocksdb_options_t* options_for_one_log(std::size_t log_bytes) {
  const std::size_t memory_bytes = 2 * log_bytes + (64 << 20);
  rocksdb_options_t* const options = ONCELOG_LOADED(rocksdb_options_create)();
  ONCELOG_LOADED(rocksdb_options_set_write_buffer_size)(options, memory_bytes);
  auto* const table = ONCELOG_LOADED(rocksdb_block_based_options_create)();
  rocksdb_cache_t* const cache = ONCELOG_LOADED(rocksdb_cache_create_lru)(memory_bytes);
  ONCELOG_LOADED(rocksdb_block_based_options_set_block_cache)(table, cache);
  ONCELOG_LOADED(rocksdb_block_based_options_set_block_size)(table, 16 << 10);
  ONCELOG_LOADED(rocksdb_options_set_block_based_table_factory)(options, table);
  ONCELOG_LOADED(rocksdb_cache_destroy)(cache);
  ONCELOG_LOADED(rocksdb_block_based_options_destroy)(table);
  return options;
}

void evict_tables(const std::string& directory) {
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    if (entry.path().extension() != ".sst") continue;
    const int file = ::open(entry.path().c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0 || ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED) != 0)
      baseline::fail("cannot evict " + entry.path().string());
    ::close(file);
  }
}

/// Keeps its iterator between fetches, which saves creating one for each.
class BatchReader {
 public:
  BatchReader(RocksDb& db, const std::string& kind, std::size_t fetch_bytes) {
    if (kind == "tailing") ONCELOG_LOADED(rocksdb_readoptions_set_tailing)(options_, 1);
    if (kind == "cold") {
      ONCELOG_LOADED(rocksdb_readoptions_set_fill_cache)(options_, 0);
      // A fetch then takes one request, instead of one for each block.
      ONCELOG_LOADED(rocksdb_readoptions_set_readahead_size)(options_, fetch_bytes);
    }
    at_ = ONCELOG_LOADED(rocksdb_create_iterator)(db.handle(), options_);
  }
  BatchReader(const BatchReader&) = delete;
  BatchReader& operator=(const BatchReader&) = delete;
  ~BatchReader() {
    ONCELOG_LOADED(rocksdb_iter_destroy)(at_);
    ONCELOG_LOADED(rocksdb_readoptions_destroy)(options_);
  }

  /// Copies `count` batches into memory, and returns their size.
  std::size_t fetch(std::uint64_t first, std::uint64_t count) {
    page_.clear();
    const auto key = key_bytes(first);
    ONCELOG_LOADED(rocksdb_iter_seek)(at_, key.data(), key.size());
    while (ONCELOG_LOADED(rocksdb_iter_valid)(at_) != 0) {
      std::size_t bytes = 0;
      const char* const value = ONCELOG_LOADED(rocksdb_iter_value)(at_, &bytes);
      page_.append(value, bytes);
      if (--count == 0) return page_.size();
      ONCELOG_LOADED(rocksdb_iter_next)(at_);
    }
    char* error = nullptr;
    ONCELOG_LOADED(rocksdb_iter_get_error)(at_, &error);
    check(error);
    errno = 0;
    baseline::fail("rocksdb: batches are missing after key " + std::to_string(first));
  }

 private:
  rocksdb_readoptions_t* options_ = ONCELOG_LOADED(rocksdb_readoptions_create)();
  rocksdb_iterator_t* at_ = nullptr;
  std::string page_;
};

}  // namespace

void measure_rocksdb_fetches(const baseline::Arguments& arguments) {
  const std::string kind = arguments.text("kind");
  const std::string directory = arguments.text("dir");
  RecordValues batches(arguments.number("bytes", 1024));
  const std::size_t batch_bytes = batches.value_bytes();
  const auto log_bytes = static_cast<std::size_t>(arguments.number("log-bytes", 1 << 20));
  const auto fetch_bytes = static_cast<std::size_t>(arguments.number("fetch-bytes", 64 << 10));
  const std::uint64_t per_fetch = std::max<std::size_t>(fetch_bytes / batch_bytes, 1);
  RocksDb db(directory, options_for_one_log(log_bytes));
  std::uint64_t end = 0;
  if (kind != "tailing") {
    end = (log_bytes + batch_bytes - 1) / batch_bytes;
    db.commit(0, static_cast<int>(end), batches);
    db.flush();
  }
  if (kind == "cached") db.read(0, end);

  std::optional<BatchReader> reader(std::in_place, db, kind, fetch_bytes);
  std::mt19937_64 random(1);
  std::vector<double> micros;
  std::size_t bytes = 0;
  const std::int64_t device_bytes = device_bytes_read();
  const std::int64_t run_ms = arguments.number("ms", 1000);
  const std::int64_t end_ns = baseline::now_ns() + run_ms * 1'000'000;
  do {
    if (kind == "tailing") db.commit(end++, 1, batches);
    if (kind == "cold") {
      evict_tables(directory);
      reader.emplace(db, kind, fetch_bytes);  // an iterator does not read ahead after a seek back
    }
    const std::uint64_t first = kind == "tailing" ? end - 1 : random() % end;
    const std::int64_t before_ns = baseline::now_ns();
    bytes += reader->fetch(first, std::min(per_fetch, end - first));
    micros.push_back(static_cast<double>(baseline::now_ns() - before_ns) / 1000);
  } while (baseline::now_ns() < end_ns);
  const auto count = static_cast<double>(micros.size());
  std::printf(
      "{\"per_second\": %.1f, \"p50_us\": %.3f, \"p99_us\": %.3f, \"read_bytes\": %.0f, "
      "\"read_device_bytes\": %.0f}\n",
      count * 1000 / static_cast<double>(run_ms), baseline::quantile(micros, 0.5),
      baseline::quantile(micros, 0.99), static_cast<double>(bytes) / count,
      static_cast<double>(device_bytes_read() - device_bytes) / count);
}

}  // namespace oncelog::peers
