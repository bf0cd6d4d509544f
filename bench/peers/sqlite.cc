// SQLite with a write-ahead log and synchronous=FULL. It has one writer at a time, so callers take
// turns on one connection.
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <mutex>
#include <random>
#include <string_view>
#include <utility>
#include <vector>

#include <sqlite3.h>

#include "bench/baseline/baseline.h"
#include "bench/peers/library.h"
#include "bench/peers/peers.h"

namespace oncelog::peers {
namespace {

class Sqlite final : public Engine {
 public:
  explicit Sqlite(const std::string& directory, bool has_small_pages = false) {
    check(ONCELOG_LOADED(sqlite3_open_v2)(
        (directory + "/log.sqlite").c_str(), &db_,
        SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr));
    if (has_small_pages) run("PRAGMA page_size=1024");
    run("PRAGMA journal_mode=WAL");
    run("PRAGMA synchronous=FULL");
    run("CREATE TABLE log(key INTEGER PRIMARY KEY, value BLOB)");
    insert_ = prepare("INSERT INTO log VALUES(?, ?)");
  }
  Sqlite(const Sqlite&) = delete;
  Sqlite& operator=(const Sqlite&) = delete;
  ~Sqlite() override {
    for (sqlite3_stmt* const statement : statements_)
      ONCELOG_LOADED(sqlite3_finalize)(statement);
    ONCELOG_LOADED(sqlite3_close)(db_);
  }

  void commit(std::uint64_t first_key, int count, RecordValues& values) override {
    const std::lock_guard lock(mutex_);
    if (count > 1) run("BEGIN");
    for (int i = 0; i < count; ++i) {
      const auto key = static_cast<sqlite3_int64>(first_key) + i;
      check(ONCELOG_LOADED(sqlite3_bind_int64)(insert_, 1, key));
      const std::string_view value = values.next();
      // A null destructor: the bytes stay as they are until the statement has run.
      check(ONCELOG_LOADED(sqlite3_bind_blob64)(insert_, 2, value.data(), value.size(), nullptr));
      run(insert_);
    }
    if (count > 1) run("COMMIT");
  }

  void check(int code) const {
    if (code == SQLITE_OK) return;
    errno = 0;  // the message has the cause
    baseline::fail(std::string("sqlite: ") + ONCELOG_LOADED(sqlite3_errmsg)(db_));
  }
  void run(const char* statement) {
    check(ONCELOG_LOADED(sqlite3_exec)(db_, statement, nullptr, nullptr, nullptr));
  }
  void run(sqlite3_stmt* statement) const {
    if (ONCELOG_LOADED(sqlite3_step)(statement) != SQLITE_DONE) check(SQLITE_ERROR);
    check(ONCELOG_LOADED(sqlite3_reset)(statement));
  }
  /// The result lives as long as this object.
  sqlite3_stmt* prepare(const char* text) {
    check(ONCELOG_LOADED(sqlite3_prepare_v2)(db_, text, -1, &statements_.emplace_back(), nullptr));
    return statements_.back();
  }

 private:
  std::vector<sqlite3_stmt*> statements_;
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

void measure_sqlite_at_rate(const baseline::Arguments& arguments) {
  Sqlite db(arguments.text("dir"));
  db.run("PRAGMA locking_mode=EXCLUSIVE");
  // A checkpoint runs on the committing thread, so many short ones give a lower p99.
  db.run("PRAGMA wal_autocheckpoint=64");
  measure_at_rate(db, arguments);
}

void measure_sqlite_job(const baseline::Arguments& arguments) {
  const std::int64_t input_records =
      std::max<std::int64_t>(arguments.number("input-records", 72'500), 1);
  const std::int64_t keys = arguments.number("keys", 0);
  Sqlite db(arguments.text("dir"), keys > 0);
  db.run("PRAGMA locking_mode=EXCLUSIVE");
  db.run("CREATE TABLE output(value BLOB); CREATE TABLE position(id INTEGER PRIMARY KEY, next)");
  RecordValues values(arguments.number("record-bytes", 100));
  db.commit(0, static_cast<int>(input_records), values);
  sqlite3_stmt* const select = db.prepare("SELECT value FROM log WHERE key >= ? LIMIT ?");
  sqlite3_stmt* const insert = db.prepare("INSERT INTO output VALUES(?)");
  sqlite3_stmt* const save = db.prepare("REPLACE INTO position VALUES(1, ?)");
  db.check(ONCELOG_LOADED(sqlite3_bind_int64)(select, 2, arguments.number("records", 1)));
  // Like oncelog's table, the counts fit in memory. Each changed count writes a page to the WAL,
  // and again at a checkpoint, so the pages are small and the checkpoints rare.
  if (keys > 0) db.run("PRAGMA cache_size=-262144; PRAGMA wal_autocheckpoint=80000");
  db.run("CREATE TABLE counts(key INTEGER PRIMARY KEY, n INTEGER)");
  sqlite3_stmt* const upsert =
      db.prepare("INSERT INTO counts VALUES(?, 1) ON CONFLICT(key) DO UPDATE SET n = n + 1");
  const auto count = [&](std::int64_t key) {
    db.check(ONCELOG_LOADED(sqlite3_bind_int64)(upsert, 1, key));
    db.run(upsert);
  };
  db.run("BEGIN");
  for (std::int64_t key = 0; key < keys; ++key)
    count(key);
  db.run("COMMIT");
  std::minstd_rand random;
  std::int64_t copied = 0;
  const auto step = [&] {
    db.run("BEGIN");
    db.check(ONCELOG_LOADED(sqlite3_bind_int64)(select, 1, copied % input_records));
    for (; ONCELOG_LOADED(sqlite3_step)(select) == SQLITE_ROW; ++copied) {
      db.check(ONCELOG_LOADED(sqlite3_bind_value)(insert, 1,
                                                  ONCELOG_LOADED(sqlite3_column_value)(select, 0)));
      db.run(insert);
      if (keys > 0) count(static_cast<std::int64_t>(random()) % keys);
    }
    db.check(ONCELOG_LOADED(sqlite3_reset)(select));
    db.check(ONCELOG_LOADED(sqlite3_bind_int64)(save, 1, copied));
    db.run(save);
    db.run("COMMIT");
  };
  const std::int64_t run_ns = arguments.number("ms", 1000) * 1'000'000;
  for (const std::int64_t end = baseline::now_ns() + run_ns; baseline::now_ns() < end;)
    step();
  const std::int64_t copied_before = copied;
  const std::int64_t begin = baseline::now_ns();
  std::int64_t now = begin;
  std::vector<double> micros;
  while (micros.empty() || now < begin + run_ns) {
    step();
    const std::int64_t before = std::exchange(now, baseline::now_ns());
    micros.push_back(static_cast<double>(now - before) / 1000);
  }
  std::printf("{\"per_second\": %.1f, \"p50_us\": %.3f, \"p99_us\": %.3f}\n",
              static_cast<double>(copied - copied_before) * 1e9 / static_cast<double>(now - begin),
              baseline::quantile(micros, 0.5), baseline::quantile(micros, 0.99));
}

}  // namespace oncelog::peers
