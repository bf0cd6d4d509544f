// Timed fetches and recovery of one log.
#include "tools/bench/workloads/compare_reads.h"

#include "oncelog/store.h"

#include "tools/bench/measure/load.h"
#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// Without background work, no checkpoint shortens a later recovery.
Result<StoreLogs> write_compared_log(const std::string& directory, const FillShape& shape,
                                     CommitStrategy commit) {
  ONCELOG_TRY_ASSIGN(
      StoreLogs out,
      create_store_logs({.data_dirs = {directory}, .background = false, .commit = commit}, 1,
                        {.durability = Durability::kWritten}));
  ONCELOG_TRY(fill_log(*out.logs.front(), shape));
  ONCELOG_TRY(out.logs.front()->flush());
  return out;
}

}  // namespace

Result<double> measure_log_fetch(const std::string& directory, const FillShape& shape,
                                 std::int64_t run_ms, CommitStrategy commit) {
  ONCELOG_TRY_ASSIGN(const StoreLogs written, write_compared_log(directory, shape, commit));
  FetchBuffer buffer;
  FetchRequest request;
  std::int64_t bytes = 0;
  std::int64_t elapsed_ns = 0;
  const std::int64_t begin_ns = real_clock().now_ns();
  do {
    ONCELOG_TRY_ASSIGN(const FetchPage page, written.logs.front()->fetch(request, buffer));
    bytes += page.bytes;
    request.offset = page.next_offset < page.log_end ? page.next_offset : 0;
    elapsed_ns = real_clock().now_ns() - begin_ns;
  } while (elapsed_ns < run_ms * 1'000'000);
  return static_cast<double>(bytes) * 1000 / static_cast<double>(elapsed_ns);
}

Result<double> measure_log_recovery(const std::string& directory, const FillShape& shape,
                                    CommitStrategy commit) {
  ONCELOG_TRY(write_compared_log(directory, shape, commit).status());
  ONCELOG_TRY_ASSIGN(const OpenFigures opened, open_crashed_logs(directory, commit));
  if (opened.bytes_scanned < shape.bytes) {
    return make_error(ErrorCode::kIo, text("recovery scanned only {} of {} bytes",
                                           opened.bytes_scanned, shape.bytes));
  }
  return static_cast<double>(shape.bytes) / 1e6 / opened.seconds;
}

}  // namespace oncelog::tools::bench
