// RocksDB as it comes, each write synced (WAL).
#include <array>
#include <cerrno>
#include <cstddef>

#include <rocksdb/c.h>
#include <rocksdb/version.h>

#include "bench/baseline/baseline.h"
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

class RocksDb final : public Engine {
 public:
  explicit RocksDb(const std::string& directory) {
    rocksdb_options_t* const options = ONCELOG_LOADED(rocksdb_options_create)();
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
    char* trouble = nullptr;
    ONCELOG_LOADED(rocksdb_write)(db_, synced_, batch, &trouble);
    check(trouble);
    ONCELOG_LOADED(rocksdb_writebatch_destroy)(batch);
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
  return std::make_unique<RocksDb>(directory);
}

}  // namespace oncelog::peers
