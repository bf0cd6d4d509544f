// RocksDB with synced writes: with its defaults, and tuned as a store of many logs.
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <random>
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
  errno = 0;  // the text says it all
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
/// recovery mode. Universal compaction rewrites appended data least often.
void tune_for_logs(rocksdb_options_t* options, std::int64_t memtable_bytes) {
  ONCELOG_LOADED(rocksdb_options_set_write_buffer_size)
  (options, static_cast<std::size_t>(memtable_bytes));
  ONCELOG_LOADED(rocksdb_options_set_recycle_log_file_num)(options, 4);
  ONCELOG_LOADED(rocksdb_options_set_wal_recovery_mode)
  (options, rocksdb_skip_any_corrupted_records_recovery);
  ONCELOG_LOADED(rocksdb_options_set_compaction_style)(options, rocksdb_universal_compaction);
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

 private:
  rocksdb_t* db_ = nullptr;
  rocksdb_writeoptions_t* synced_ = ONCELOG_LOADED(rocksdb_writeoptions_create)();
};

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
  RocksDb db(arguments.text("dir"), options);
  const std::string value(static_cast<std::size_t>(load.bytes), 'x');
  std::vector<std::uint64_t> next_offsets(static_cast<std::size_t>(load.logs));
  std::mt19937 random(1);
  rocksdb_writebatch_t* const batch = ONCELOG_LOADED(rocksdb_writebatch_create)();
  // The third WAL file is the first that can be a recycled one.
  baseline::measure_groups(load, 2 * load.journal_bytes, [&](std::int64_t count) {
    for (std::int64_t i = 0; i < count; ++i) {
      const std::size_t log = random() % next_offsets.size();
      std::array<char, 16> key{};
      std::ranges::copy(key_bytes(log), key.begin());
      std::ranges::copy(key_bytes(next_offsets[log]++), key.begin() + 8);
      ONCELOG_LOADED(rocksdb_writebatch_put)
      (batch, key.data(), key.size(), value.data(), value.size());
    }
    db.write(batch);
    ONCELOG_LOADED(rocksdb_writebatch_clear)(batch);
  });
  ONCELOG_LOADED(rocksdb_writebatch_destroy)(batch);
}

}  // namespace oncelog::peers
