// A program written against release 0.1.0. Do not adapt it to later headers.
//
//   program write   creates the data directories clean, killed and journal in the working directory
//   program check   opens them and checks records, transactions and duplicate detection
//
// data.tar.gz is the result of `write`, linked with that release.
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <oncelog/control_record.h>
#include <oncelog/sim.h>
#include <oncelog/store.h>

namespace oncelog {
namespace {

constexpr int kTransactions = 21;  // the even ones commit, the odd ones abort, the last stays open

Buffer batch_of(int n) {
  RecordBatchBuilder batch({.producer = {7, 0}, .base_sequence = n, .transactional = true});
  batch.add({.timestamp_ms = SimClock::kStartMs, .key = "k", .value = "v"});
  return std::move(batch).finish();
}

Status write_directory(const std::string& name) {
  const auto disk = std::make_shared<SimDisk>();
  const CommitStrategy commit =
      name == "journal" ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog;
  ONCELOG_TRY_ASSIGN(const auto store, Store::open({.data_dirs = {name},
                                                    .io = std::make_shared<SimIo>(disk),
                                                    .driver = Driver::kCaller,
                                                    .background = false,
                                                    .commit = commit,
                                                    .journal_bytes_max = 1 << 20,
                                                    .journal_logs_min = 1}));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"orders", 0}, {.segment_bytes = 1200}));
  for (int n = 0; n < kTransactions; ++n) {
    ONCELOG_TRY(log->append(batch_of(n)).status());
    if (n + 1 == kTransactions) break;
    const ControlType end = n % 2 == 0 ? ControlType::kCommit : ControlType::kAbort;
    ONCELOG_TRY(log->append(make_end_txn_marker({7, 0}, {end, 0}, SimClock::kStartMs),
                            {.origin = AppendOrigin::kCoordinator})
                    .status());
  }
  if (name == "clean") ONCELOG_TRY(store->close());
  disk->power_cut(name == "killed" ? PowerCut::kAllKept : PowerCut::kNoneKept, 1);
  for (const std::string& path : disk->paths()) {
    if (path.ends_with('/')) {
      std::filesystem::create_directories(path);
      continue;
    }
    ONCELOG_TRY_ASSIGN(const auto bytes, disk->read_file(path));
    std::ofstream(path).write(reinterpret_cast<const char*>(bytes.data()), std::ssize(bytes));
  }
  return {};
}

Status check_directory(const std::string& name) {
  ONCELOG_TRY_ASSIGN(const auto store, Store::open({.data_dirs = {name}}));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"orders", 0}, {}));
  FetchBuffer buffer;
  ONCELOG_TRY_ASSIGN(const auto page, log->fetch({.isolation = Isolation::kReadCommitted}, buffer));
  std::vector<Records> storage;
  ONCELOG_TRY_ASSIGN(const auto records,
                     visible_records(page, 0, Isolation::kReadCommitted, storage));
  std::string seen;
  for (const VisibleRecord& visible : records)
    seen += std::to_string(visible.record.offset) + ' ';
  ONCELOG_TRY_ASSIGN(const auto retry, log->append(batch_of(kTransactions - 1)));
  if (seen != "0 4 8 12 16 20 24 28 32 36 " || !retry.duplicate || page.last_stable_offset != 40)
    return make_error(ErrorCode::kDamaged, "wrong state; committed offsets: " + seen).at(name);
  return store->close();
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  const bool writes = argc > 1 && std::string(argv[1]) == "write";
  for (const char* name : {"clean", "killed", "journal"}) {
    const oncelog::Status status =
        writes ? oncelog::write_directory(name) : oncelog::check_directory(name);
    if (status.ok()) continue;
    std::puts(to_string(status.error()).c_str());
    return 1;
  }
}
