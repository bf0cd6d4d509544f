// A program written against release 0.1.2. Do not adapt it to later headers.
//
//   program write   creates the data directory clean, and a store with the directories a and b in
//                   move-N for a power loss at each stage of a move. All shards have a journal.
//                   The journal in the data directory journal also has truncated batches.
//   program check   opens each store and checks its logs and their stored settings
//
// data.tar.gz is the result of `write`, linked with that release.
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <oncelog/producer.h>
#include <oncelog/sim.h>
#include <oncelog/store.h>
#include <oncelog/transaction_coordinator.h>

namespace oncelog {
namespace {

constexpr int kPartitions = 4;
constexpr int kTransactions = 3;  // the second aborts

Status export_disk(const SimDisk& disk, const std::string& prefix) {
  for (const std::string& path : disk.paths()) {
    if (path.ends_with('/')) {
      std::filesystem::create_directories(prefix + path);
      continue;
    }
    ONCELOG_TRY_ASSIGN(const auto bytes, disk.read_file(path));
    std::ofstream(prefix + path)
        .write(reinterpret_cast<const char*>(bytes.data()), std::ssize(bytes));
  }
  return {};
}

Result<std::shared_ptr<Store>> fill_store(const std::shared_ptr<SimIo>& io,
                                          std::vector<std::string> data_dirs) {
  ONCELOG_TRY_ASSIGN(auto store, Store::open({.data_dirs = std::move(data_dirs),
                                              .io = io,
                                              .driver = Driver::kCaller,
                                              .background = false,
                                              .commit = CommitStrategy::kSharedJournal,
                                              .journal_bytes_max = 256 << 10,
                                              .shards_per_directory = 2}));
  for (int partition = 0; partition < kPartitions; ++partition)
    ONCELOG_TRY(store->open_log({"orders", partition}, {.retention_ms = -1}).status());
  ONCELOG_TRY_ASSIGN(const auto coordinator,
                     TransactionCoordinator::open(store, {.partitions = 1}));
  ONCELOG_TRY_ASSIGN(const auto producer,
                     Producer::open({store, coordinator}, {.transactional_id = "p"}));
  for (int n = 0; n < kTransactions; ++n) {
    ONCELOG_TRY(producer->begin());
    for (int partition = 0; partition < kPartitions; ++partition)
      ONCELOG_TRY(producer->send({"orders", partition}, {.key = "k", .value = "v"}));
    ONCELOG_TRY(producer->flush());
    ONCELOG_TRY(n == 1 ? producer->abort() : producer->commit());
  }
  return store;
}

/// The directories of the log that moves, and the catalogs.
std::string stage_of(const SimDisk& disk) {
  std::string stage;
  for (const std::string& path : disk.paths()) {
    if (path.ends_with('/') && path.find("orders-0") != std::string::npos) stage += path;
    if (!path.ends_with("/oncelog.catalog")) continue;
    const std::vector<std::byte> bytes = disk.read_file(path).value();
    stage.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  }
  return stage;
}

/// Replay must restore the last batch, and not the two that were truncated before it.
Status write_truncated_store() {
  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  ONCELOG_TRY_ASSIGN(const auto store, fill_store(io, {"journal"}));
  for (int partition = 0; partition < kPartitions; ++partition) {
    ONCELOG_TRY_ASSIGN(const auto log, store->find_log({"orders", partition}));
    for (const std::string value : {"truncated", "truncated", "v"}) {
      if (value == "v") ONCELOG_TRY(log->truncate(Offset{2} * kTransactions));
      RecordBatchBuilder batch;
      batch.add({.timestamp_ms = 1, .key = "k", .value = value});
      ONCELOG_TRY(log->append(std::move(batch).finish()).status());
    }
  }
  const std::shared_ptr<SimDisk> disk = io->disk().clone();
  disk->power_cut(PowerCut::kNoneKept, 1);
  return export_disk(*disk, "");
}

Status write_stores() {
  ONCELOG_TRY(write_truncated_store());
  const auto clean = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  ONCELOG_TRY_ASSIGN(const auto closed, fill_store(clean, {"clean"}));
  ONCELOG_TRY(closed->close());
  ONCELOG_TRY(export_disk(clean->disk(), ""));

  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  ONCELOG_TRY_ASSIGN(const auto store, fill_store(io, {"a", "b"}));
  std::map<std::string, std::shared_ptr<SimDisk>> stages;
  io->on_operation([&](const SimOperation&) {
    const std::shared_ptr<SimDisk> disk = io->disk().clone();
    disk->power_cut(PowerCut::kNoneKept, 1);
    stages.try_emplace(stage_of(*disk), disk);
  });
  const Status moved = store->move_log({"orders", 0}, "b");
  io->on_operation(nullptr);
  ONCELOG_TRY(moved);
  int number = 0;
  for (const auto& [stage, disk] : stages)
    ONCELOG_TRY(export_disk(*disk, "move-" + std::to_string(number++) + '/'));
  return {};
}

Status check_store(std::vector<std::string> data_dirs, const std::string& expected = "0 4 ") {
  ONCELOG_TRY_ASSIGN(const auto store,
                     Store::open({.data_dirs = std::move(data_dirs), .must_exist = true}));
  for (int partition = 0; partition < kPartitions; ++partition) {
    ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"orders", partition}, {}));
    if (log->options().retention_ms != -1)
      return make_error(ErrorCode::kDamaged, "the stored retention is lost").at(log->directory());
    FetchBuffer buffer;
    ONCELOG_TRY_ASSIGN(const auto page,
                       log->fetch({.isolation = Isolation::kReadCommitted}, buffer));
    std::vector<Records> storage;
    ONCELOG_TRY_ASSIGN(const auto records,
                       visible_records(page, 0, Isolation::kReadCommitted, storage));
    std::string seen;
    for (const VisibleRecord& visible : records)
      seen += std::to_string(visible.record.offset) + ' ';
    if (seen != expected)
      return make_error(ErrorCode::kDamaged, "committed offsets: " + seen).at(log->directory());
  }
  ONCELOG_TRY_ASSIGN(const auto coordinator,
                     TransactionCoordinator::open(store, {.partitions = 1}));
  ONCELOG_TRY(coordinator->describe("p").status());
  ONCELOG_TRY(coordinator->close());
  return store->close();
}

Status check_stores() {
  constexpr int kStages = 9;
  ONCELOG_TRY(check_store({"clean"}));
  ONCELOG_TRY(check_store({"journal"}, "0 4 6 "));
  for (int stage = 0; stage < kStages; ++stage) {
    std::filesystem::current_path("move-" + std::to_string(stage));
    ONCELOG_TRY(check_store({"a", "b"}));
    std::filesystem::current_path("..");
  }
  return {};
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  const bool writes = argc > 1 && std::string(argv[1]) == "write";
  const oncelog::Status status = writes ? oncelog::write_stores() : oncelog::check_stores();
  if (!status.ok()) std::puts(to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}
