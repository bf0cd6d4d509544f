// Writes the stores of 0.1.9/data.tar.gz into the working directory. Link it with release 0.1.9.
//
//   write job NAME      a job's store; `journal` is killed in a transaction, `clean` is backed up
//   write tiered NAME   a tiered store; `tiered-journal` is killed
//   write guarded|recreated|shortened   changes a copy of `journal`, `clean` or `clean`
//   write sidecars      sidecar-*: power losses before and during a truncation, on the simulator
//
// The store `broker` is the result of `produce`, `serve` and `scram-user`, without its reserve.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <thread>

#include <oncelog/oncelog.h>
#include <oncelog/sim.h>
#include <oncelog/table.h>

namespace oncelog {
namespace {

Status append(Log& log, RecordBatchOptions options, int count, const std::string& value,
              TimestampMs time_ms = 1'700'000'000'000) {
  RecordBatchBuilder batch(options);
  for (int i = 0; i < count; ++i)
    batch.add({.timestamp_ms = time_ms, .value = value});
  return log.append(std::move(batch).finish(), {.durability = Durability::kDurable}).status();
}

Status write_job(const std::string& name) {
  const TopicOptions listed{
      "orders", 1, {{"retention.ms", "-1"}, {"producer.id.expiration.ms", "3000000000000"}}};
  ONCELOG_TRY_ASSIGN(auto backend, Backend::open_at(name, {listed, {"jobs", 1, listed.config}}));
  ONCELOG_TRY_ASSIGN(auto jobs, backend.store->find_log({"jobs", 0}));
  ONCELOG_TRY_ASSIGN(auto orders, backend.store->find_log({"orders", 0}));
  ONCELOG_TRY(append(*jobs, {.producer = {4000, 0}, .base_sequence = 0}, 6, "order"));
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {.transactional_id = "counter"}));
  ONCELOG_TRY_ASSIGN(auto table, Table::open(*producer, "counts"));
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {"jobs"},
                                                        {.group = "counter", .records_max = 1}));
  for (int count = 0; count < 6; ++count) {
    ONCELOG_TRY(consumer->poll(60'000));
    ONCELOG_TRY(producer->begin_with(*consumer));
    ONCELOG_TRY(table->put("count", std::to_string(count + 1)));
    ONCELOG_TRY(table->erase("job-" + std::to_string(count - 1)));
    ONCELOG_TRY(table->put("job-" + std::to_string(count), "done"));
    ONCELOG_TRY(producer->commit());
  }
  ONCELOG_TRY(jobs->roll());
  ONCELOG_TRY(backend.delete_consumed("jobs", {"counter"}));
  ONCELOG_TRY(backend.store->checkpoint());
  ONCELOG_TRY(producer->begin());
  ONCELOG_TRY(table->put("count", "-1"));
  ONCELOG_TRY(producer->flush());
  ONCELOG_TRY(append(*orders, {.producer = {4000, 0}, .base_sequence = 0}, 6, "order"));
  if (name == "journal") std::_Exit(0);
  ONCELOG_TRY(producer->abort());
  ONCELOG_TRY(backend.back_up("backup"));
  return backend.close();
}

Status write_tiered(const std::string& name) {
  const std::filesystem::path bucket = std::filesystem::absolute(name + "-bucket");
  std::filesystem::create_directory(bucket);
  StoreOptions options = broker_preset({name});
  options.journal_bytes_max = 256 << 10;
  options.journal_memory_bytes = 1 << 20;
  options.reserve_bytes = 1 << 20;
  ONCELOG_TRY_ASSIGN(options.remote.store, make_file_object_store(bucket));
  ONCELOG_TRY_ASSIGN(const auto store, Store::open(options));
  const OpenLogOptions searched{
      .config = {{"retention.ms", "-1"}, {"producer.id.expiration.ms", "9000000000000"}},
      .duplicate_search = true};
  const OpenLogOptions tiered{.config = {{"retention.ms", "-1"},
                                         {"remote.storage.enable", "true"},
                                         {"local.retention.bytes", "0"},
                                         {"file.delete.delay.ms", "0"}}};
  ONCELOG_TRY_ASSIGN(const auto orders, store->open_log_with({"orders", 0}, searched));
  ONCELOG_TRY_ASSIGN(const auto history, store->open_log_with({"history", 0}, tiered));
  for (int n = 0; n < 12; ++n) {
    ONCELOG_TRY(append(*history, {}, 1, std::to_string(n)));
    ONCELOG_TRY(append(*orders, {.producer = {7, 1}, .base_sequence = n}, 1, std::to_string(n)));
    if (n == 3 || n == 7) ONCELOG_TRY(store->checkpoint());
    if (n != 5) continue;
    ONCELOG_TRY_ASSIGN(const Offset end, history->roll());
    while (history->offsets().local_start < end) {
      ONCELOG_TRY(history->sync_remote());
      ONCELOG_TRY(history->apply_retention());
    }
    std::this_thread::sleep_for(std::chrono::seconds(5));  // for the reserve
  }
  if (name == "tiered-journal") std::_Exit(0);
  return store->close();
}

Status write_changed_copy(const std::string& name) {
  std::filesystem::copy(name == "guarded" ? "journal" : "clean", name,
                        std::filesystem::copy_options::recursive);
  if (name == "recreated") {
    std::filesystem::remove_all("recreated/counts-0");
    ONCELOG_TRY_ASSIGN(auto backend,
                       Backend::open_at(name, {{"counts", 1, {{"cleanup.policy", "compact"}}}}));
    return backend.close();
  }
  ONCELOG_TRY_ASSIGN(const auto store,
                     Store::open({.data_dirs = {name}, .background = false, .maintenance = true}));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"counts", 0}));
  if (name == "shortened") ONCELOG_TRY(log->delete_records(4));
  return store->close();
}

Status export_disk(const SimDisk& disk, const std::string& name) {
  for (const std::string& path : disk.paths()) {
    const std::string target = name + path.substr(path.find('/'));
    if (path.ends_with('/')) {
      std::filesystem::create_directories(target);
      continue;
    }
    ONCELOG_TRY_ASSIGN(const auto bytes, disk.read_file(path));
    std::ofstream(target).write(reinterpret_cast<const char*>(bytes.data()), std::ssize(bytes));
  }
  return {};
}

Status write_sidecars(bool ends_below_start) {
  const auto clock = std::make_shared<SimClock>(1);
  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>(), SimOptions{1, clock});
  ONCELOG_TRY_ASSIGN(
      const auto store,
      Store::open({.data_dirs = {"d"}, .io = io, .driver = Driver::kCaller, .background = false}));
  const OpenLogOptions options{.config = {{"retention.ms", "-1"},
                                          {"segment.ms", "9000000000000"},
                                          {"producer.id.expiration.ms", "1600000000000"}}};
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log_with({"orders", 0}, options));
  ONCELOG_TRY(append(*log, {.producer = {8, 0}, .base_sequence = 0}, 1, "0", 1));
  ONCELOG_TRY(append(*log, {.producer = {7, 0}, .base_sequence = 0}, 1, "1", 1));
  ONCELOG_TRY(append(*log, {.producer = {7, 0}, .base_sequence = 1}, 1, "2", 1));
  clock->set_wall_ms(1'700'000'000'000);
  ONCELOG_TRY(append(*log, {.producer = {8, 0}, .base_sequence = 1}, 1, "3"));
  ONCELOG_TRY(log->expire_producers());
  ONCELOG_TRY(store->checkpoint());
  if (ends_below_start) ONCELOG_TRY(log->delete_records(3));
  std::map<std::string, std::shared_ptr<SimDisk>> states;
  if (!ends_below_start) states["sidecar-records"] = io->disk().clone();
  const auto original = io->disk().read_file("d/orders-0/oncelog.sidecar").value();
  io->on_operation([&](const SimOperation&) {
    const std::shared_ptr<SimDisk> disk = io->disk().clone();
    disk->power_cut(PowerCut::kNoneKept, 1);
    const auto bytes = disk->read_file("d/orders-0/oncelog.sidecar");
    if (!bytes.ok()) {
      states.try_emplace("sidecar-renamed", disk);
      return;
    }
    const std::string text(reinterpret_cast<const char*>(bytes->data()), bytes->size());
    if (!ends_below_start && *bytes != original && text.find("ONCELOG1", 1) != std::string::npos)
      states.try_emplace("sidecar-second", disk);
  });
  const Status truncated = log->truncate(2);
  io->on_operation(nullptr);
  for (const auto& [name, disk] : states)
    ONCELOG_TRY(export_disk(*disk, name));
  return truncated;
}

}  // namespace
}  // namespace oncelog

int main(int, char** argv) {
  const std::string kind = argv[1];
  if (kind == "sidecars")
    return oncelog::write_sidecars(false).ok() && oncelog::write_sidecars(true).ok() ? 0 : 1;
  const oncelog::Status status = kind == "job"      ? oncelog::write_job(argv[2])
                                 : kind == "tiered" ? oncelog::write_tiered(argv[2])
                                                    : oncelog::write_changed_copy(kind);
  if (!status.ok()) std::puts(to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}
