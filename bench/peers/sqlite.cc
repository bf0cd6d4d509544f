// SQLite with a write-ahead log and synchronous=FULL. It has one writer at a time, so callers take
// turns on one connection.
#include <cerrno>
#include <mutex>

#include <sqlite3.h>

#include "bench/baseline/baseline.h"
#include "bench/peers/library.h"
#include "bench/peers/peers.h"

namespace oncelog::peers {
namespace {

class Sqlite final : public Engine {
 public:
  explicit Sqlite(const std::string& directory) {
    check(ONCELOG_LOADED(sqlite3_open)((directory + "/log.sqlite").c_str(), &db_));
    run("PRAGMA journal_mode=WAL");
    run("PRAGMA synchronous=FULL");
    run("CREATE TABLE log(key INTEGER PRIMARY KEY, value BLOB)");
    check(ONCELOG_LOADED(sqlite3_prepare_v2)(db_, "INSERT INTO log VALUES(?, ?)", -1, &insert_,
                                             nullptr));
  }
  Sqlite(const Sqlite&) = delete;
  Sqlite& operator=(const Sqlite&) = delete;
  ~Sqlite() override {
    ONCELOG_LOADED(sqlite3_finalize)(insert_);
    ONCELOG_LOADED(sqlite3_close)(db_);
  }

  void commit(std::uint64_t first_key, int count, const std::string& value) override {
    const std::lock_guard lock(mutex_);
    if (count > 1) run("BEGIN");
    for (int i = 0; i < count; ++i) {
      const auto key = static_cast<sqlite3_int64>(first_key) + i;
      check(ONCELOG_LOADED(sqlite3_bind_int64)(insert_, 1, key));
      // A null destructor: the bytes stay as they are until the statement has run.
      check(ONCELOG_LOADED(sqlite3_bind_blob64)(insert_, 2, value.data(), value.size(), nullptr));
      if (ONCELOG_LOADED(sqlite3_step)(insert_) != SQLITE_DONE) check(SQLITE_ERROR);
      check(ONCELOG_LOADED(sqlite3_reset)(insert_));
    }
    if (count > 1) run("COMMIT");
  }

 private:
  void check(int code) const {
    if (code == SQLITE_OK) return;
    errno = 0;  // the message has the cause
    baseline::fail(std::string("sqlite: ") + ONCELOG_LOADED(sqlite3_errmsg)(db_));
  }
  void run(const char* statement) {
    check(ONCELOG_LOADED(sqlite3_exec)(db_, statement, nullptr, nullptr, nullptr));
  }

  std::mutex mutex_;
  sqlite3* db_ = nullptr;
  sqlite3_stmt* insert_ = nullptr;
};

}  // namespace

bool load_sqlite() {
  return load_library("libsqlite3.so.0");
}

std::unique_ptr<Engine> open_sqlite(const std::string& directory) {
  return std::make_unique<Sqlite>(directory);
}

}  // namespace oncelog::peers
