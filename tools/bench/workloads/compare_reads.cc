// Timed fetches and recovery of one log.
#include "tools/bench/workloads/compare_reads.h"

#include <memory>

#include "oncelog/store.h"

#include "tools/bench/measure/load.h"
#include "tools/bench/workloads/left_logs.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

struct ComparedLog {
  std::shared_ptr<Store> store;
  std::shared_ptr<Log> log;
};

/// Without background work, no checkpoint shortens a later recovery.
Result<ComparedLog> write_compared_log(const std::string& directory, const FillShape& shape,
                                       CommitStrategy commit) {
  ComparedLog out;
  ONCELOG_TRY_ASSIGN(
      out.store, Store::open({.data_dirs = {directory}, .background = false, .commit = commit}));
  ONCELOG_TRY_ASSIGN(out.log,
                     out.store->open_log({"bench", 0}, {.durability = Durability::kWritten}));
  ONCELOG_TRY(fill_log(*out.log, shape));
  ONCELOG_TRY(out.log->flush());
  return out;
}

}  // namespace

Result<double> measure_log_fetch(const std::string& directory, const FillShape& shape,
                                 std::int64_t run_ms, CommitStrategy commit) {
  ONCELOG_TRY_ASSIGN(const ComparedLog written, write_compared_log(directory, shape, commit));
  FetchBuffer buffer;
  FetchRequest request;
  std::int64_t bytes = 0;
  std::int64_t elapsed_ns = 0;
  const std::int64_t begin_ns = real_clock().now_ns();
  do {
    ONCELOG_TRY_ASSIGN(const FetchPage page, written.log->fetch(request, buffer));
    bytes += page.bytes;
    request.offset = page.next_offset < page.log_end ? page.next_offset : 0;
    elapsed_ns = real_clock().now_ns() - begin_ns;
  } while (elapsed_ns < run_ms * 1'000'000);
  return static_cast<double>(bytes) * 1000 / static_cast<double>(elapsed_ns);
}

Result<double> measure_log_recovery(const std::string& directory, const FillShape& shape,
                                    CommitStrategy commit) {
  ONCELOG_TRY(write_compared_log(directory, shape, commit).status());
  ONCELOG_TRY_ASSIGN(const Opened opened, open_left_logs(directory, commit));
  if (opened.bytes_scanned < shape.bytes) {
    return make_error(ErrorCode::kIo, text("recovery scanned only {} of {} bytes",
                                           opened.bytes_scanned, shape.bytes));
  }
  return static_cast<double>(shape.bytes) / 1e6 / opened.seconds;
}

}  // namespace oncelog::tools::bench
