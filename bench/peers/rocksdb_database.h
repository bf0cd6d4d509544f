// An open RocksDB database, for the workloads that run on it.
#pragma once

#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <rocksdb/c.h>

#include "bench/baseline/baseline.h"
#include "bench/peers/library.h"
#include "bench/peers/peers.h"

namespace oncelog::peers {

/// `trouble` is what the C interface leaves behind: a text, or null.
inline void check(const char* trouble) {
  if (trouble == nullptr) return;
  errno = 0;  // the message has the cause
  baseline::fail(std::string("rocksdb: ") + trouble);
}

/// Keys that sort by their number.
inline std::array<char, 8> key_bytes(std::uint64_t key) {
  std::array<char, 8> bytes{};
  for (std::size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(key >> (56 - 8 * i));
  return bytes;
}

/// A key that sorts by `log` and then by `offset`.
inline std::array<char, 16> key_in_log(std::uint64_t log, std::uint64_t offset) {
  std::array<char, 16> key{};
  std::ranges::copy(key_bytes(log), key.begin());
  std::ranges::copy(key_bytes(offset), key.begin() + 8);
  return key;
}

inline void put_in_log(rocksdb_writebatch_t* batch, std::uint64_t log, std::uint64_t offset,
                       std::string_view value) {
  const auto key = key_in_log(log, offset);
  ONCELOG_LOADED(rocksdb_writebatch_put)(batch, key.data(), key.size(), value.data(), value.size());
}

/// The defaults, changed by a list in RocksDB's syntax, such as "a=1;b=2".
inline rocksdb_options_t* options_from_text(const char* changes) {
  rocksdb_options_t* const defaults = ONCELOG_LOADED(rocksdb_options_create)();
  rocksdb_options_t* const options = ONCELOG_LOADED(rocksdb_options_create)();
  char* error = nullptr;
  ONCELOG_LOADED(rocksdb_get_options_from_string)(defaults, changes, options, &error);
  check(error);
  ONCELOG_LOADED(rocksdb_options_destroy)(defaults);
  return options;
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

  void commit(std::uint64_t first_key, int count, RecordValues& values) override {
    rocksdb_writebatch_t* const batch = ONCELOG_LOADED(rocksdb_writebatch_create)();
    for (int i = 0; i < count; ++i) {
      const auto key = key_bytes(first_key + static_cast<std::uint64_t>(i));
      const std::string_view value = values.next();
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

  /// Calls `visit` with the value of each key whose first eight bytes are in [first, end_prefix).
  template <class Visit>
  void scan(std::uint64_t first, std::uint64_t end_prefix, const Visit& visit) {
    scan_keys(key_bytes(first), key_bytes(end_prefix), visit);
  }

  /// The same for the keys in [begin, end).
  template <class Key, class Visit>
  void scan_keys(const Key& begin, const Key& end, const Visit& visit) {
    rocksdb_readoptions_t* const options = ONCELOG_LOADED(rocksdb_readoptions_create)();
    ONCELOG_LOADED(rocksdb_readoptions_set_iterate_upper_bound)(options, end.data(), end.size());
    rocksdb_iterator_t* const at = ONCELOG_LOADED(rocksdb_create_iterator)(db_, options);
    ONCELOG_LOADED(rocksdb_iter_seek)(at, begin.data(), begin.size());
    while (ONCELOG_LOADED(rocksdb_iter_valid)(at) != 0) {
      std::size_t bytes = 0;
      const char* const value = ONCELOG_LOADED(rocksdb_iter_value)(at, &bytes);
      visit(std::string_view(value, bytes));
      ONCELOG_LOADED(rocksdb_iter_next)(at);
    }
    char* error = nullptr;
    ONCELOG_LOADED(rocksdb_iter_get_error)(at, &error);
    check(error);
    ONCELOG_LOADED(rocksdb_iter_destroy)(at);
    ONCELOG_LOADED(rocksdb_readoptions_destroy)(options);
  }

  /// Scans those values, and returns their total size.
  std::uint64_t read(std::uint64_t first, std::uint64_t end_prefix) {
    std::uint64_t total = 0;
    scan(first, end_prefix, [&](std::string_view value) { total += value.size(); });
    return total;
  }

  rocksdb_t* handle() { return db_; }

 private:
  rocksdb_t* db_ = nullptr;
  rocksdb_writeoptions_t* synced_ = ONCELOG_LOADED(rocksdb_writeoptions_create)();
};

inline std::int64_t device_bytes_read() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return usage.ru_inblock * 512;
}

}  // namespace oncelog::peers
