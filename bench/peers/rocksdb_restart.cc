// RocksDB's side of the restart workload.
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <numeric>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/baseline/group_load.h"
#include "bench/peers/rocksdb_database.h"

namespace oncelog::peers {
namespace {

/// This log holds the end offset of each other log. One short scan then finds them all, where
/// a search for each log's last key would read a block of every table file.
constexpr std::uint64_t kIndexLog = std::uint64_t{1} << 62;

struct EndOffset {
  std::uint64_t log = 0;
  std::uint64_t offset = 0;
};

/// Recovery keeps the WAL's contents in the memtable, instead of writing them to a table file.
rocksdb_options_t* options_for_restart() {
  return options_from_text(
      "avoid_flush_during_recovery=true;compaction_style=kCompactionStyleUniversal");
}

/// Many logs in one database, which finds their end offsets when it opens.
class RocksDbLogs {
 public:
  /// Takes ownership of `options`.
  RocksDbLogs(const std::string& directory, const baseline::GroupLoad& load, RecordValues values,
              rocksdb_options_t* options)
      : db_(directory, options),
        values_(std::move(values)),
        end_offsets_(static_cast<std::size_t>(load.logs)) {
    db_.scan(kIndexLog, kIndexLog + 1, [&](std::string_view stored) {
      EndOffset end;
      if (stored.size() == sizeof end) std::memcpy(&end, stored.data(), sizeof end);
      if (stored.size() != sizeof end || end.log >= end_offsets_.size()) {
        errno = 0;
        baseline::fail("rocksdb: the database is not one of " + std::to_string(load.logs) +
                       " logs");
      }
      end_offsets_[end.log] = end.offset;
    });
  }
  RocksDbLogs(const RocksDbLogs&) = delete;
  RocksDbLogs& operator=(const RocksDbLogs&) = delete;
  ~RocksDbLogs() { ONCELOG_LOADED(rocksdb_writebatch_destroy)(batch_); }

  void append(std::size_t log) {
    put_in_log(batch_, log, end_offsets_[log]++, values_.next());
    const EndOffset end{log, end_offsets_[log]};
    const std::uint64_t offset_in_index = log;
    put_in_log(batch_, kIndexLog, offset_in_index,
               {reinterpret_cast<const char*>(&end), sizeof end});
  }

  /// Makes the appends durable.
  void commit() {
    db_.write(batch_);
    ONCELOG_LOADED(rocksdb_writebatch_clear)(batch_);
  }

  std::size_t size() const { return end_offsets_.size(); }
  std::string records_text() const {
    return std::to_string(
        std::accumulate(end_offsets_.begin(), end_offsets_.end(), std::uint64_t{0}));
  }

 private:
  RocksDb db_;
  rocksdb_writebatch_t* batch_ = ONCELOG_LOADED(rocksdb_writebatch_create)();
  RecordValues values_;
  std::vector<std::uint64_t> end_offsets_;
};

}  // namespace

void crash_rocksdb(const baseline::Arguments& arguments) {
  const baseline::GroupLoad load(arguments);
  RocksDbLogs logs(arguments.text("dir"), load, RecordValues(load.bytes), options_for_restart());
  std::mt19937 random(1);
  const auto commit = [&](std::int64_t count) {
    for (std::int64_t i = 0; i < count; ++i)
      logs.append(random() % logs.size());
    logs.commit();
  };
  baseline::measure_groups(load, 0, commit,
                           [&] { return ", \"records\": " + logs.records_text(); });
  std::_Exit(std::fflush(stdout) == 0 ? 0 : 2);
}

void measure_rocksdb_restart(const baseline::Arguments& arguments) {
  const baseline::GroupLoad load(arguments);
  rocksdb_options_t* const options = options_for_restart();
  // A compaction that the crash interrupted would start again at once, and compete for the disk.
  ONCELOG_LOADED(rocksdb_options_set_disable_auto_compactions)(options, 1);
  const RecordValues values(load.bytes);
  const std::int64_t begin_ns = baseline::now_ns();
  RocksDbLogs logs(arguments.text("dir"), load, values, options);
  const std::string found = logs.records_text();
  for (std::size_t log = 0; log < logs.size(); ++log)
    logs.append(log);
  logs.commit();
  std::printf("{\"restart_ms\": %.3f, \"records\": %s}\n",
              static_cast<double>(baseline::now_ns() - begin_ns) / 1e6, found.c_str());
}

}  // namespace oncelog::peers
