// Hashes on the threads of the duplicate check, which limit the memory for decoding.
#include "txn/log/maintenance/recent_batch_hasher.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "txn/log/append/stored_hash.h"
#include "txn/log/read/log_reader.h"

namespace oncelog {

Task<Status> RecentBatchHasher::hash_below(Offset end) {
  constexpr std::size_t kTaskBatchesMax = 16;  // comparisons of retries wait for the same threads
  const RecentBatches& recent = writer_.producers().recent_batches();
  const Offset first = log_.segments.local_start().offset;
  const std::vector<RecentBatch> unhashed = recent.unhashed(first, end);
  if (unhashed.empty()) co_return Status();
  constexpr std::int64_t kBlockingNsMax = 200'000'000;
  const std::int64_t yield_at_ns = log_.env.clock->monotonic_ns() + kBlockingNsMax;
  for (std::span<const RecentBatch> rest = unhashed; !rest.empty();) {
    // A waiting truncation, move or close holds back appends. The next call hashes the rest.
    if (log_.env.clock->monotonic_ns() > yield_at_ns && log_.gate.blocker(LogOperation::kAppend))
      co_return cancelled_error(log_.metadata.directory());
    const std::size_t count = std::min(kTaskBatchesMax, rest.size());
    ONCELOG_CO_TRY(co_await hash_some(rest.first(count)));
    rest = rest.subspan(count);
  }
  if (recent.unhashed(first, end) == unhashed || log_.env.data_dir->reserve().is_full())
    co_return Status();
  const Status saved =
      co_await completion([&](const Done& done) { checkpoints_.save_sidecar(done); });
  if (!saved.ok() && saved.error().code != ErrorCode::kDiskFull) co_return saved;
  co_return check_still_open();
}

Task<Status> RecentBatchHasher::hash_some(std::span<const RecentBatch> batches) {
  // Only fetches of committed records ask for undecided transactions.
  const LogReader reader(log_.segments.view(), log_.metadata, log_.damage, nullptr);
  std::vector<ContentHash> hashes(batches.size(), kNoContentHash);
  const auto work = [&]() -> Status {
    for (std::size_t i = 0; i < batches.size(); ++i) {
      Result<ContentHash> hash = read_stored_hash(reader, log_.metadata, batches[i]);
      // An I/O error may not recur, and the batch cannot be read after its removal.
      if (!hash.ok() && hash.error().sys_errno != 0)
        hash = read_stored_hash(reader, log_.metadata, batches[i]);
      if (hash.ok()) hashes[i] = *hash;
      if (failed_by_shortage(hash.status())) return hash.status();
    }
    return {};
  };
  ONCELOG_CO_TRY(co_await completion([&](const Done& done) {
    log_.tasks.run_retrying(work, done, &log_.env.maintenance->comparison_executor());
  }));
  ONCELOG_CO_TRY(check_still_open());
  for (std::size_t i = 0; i < batches.size(); ++i) {
    if (hashes[i] != kNoContentHash)
      writer_.producers().recent_batches().replace_placeholder(batches[i], hashes[i]);
  }
  co_return Status();
}

Status RecentBatchHasher::check_still_open() const {
  ONCELOG_TRY(log_.lifecycle.check_writable());
  if (log_.lifecycle.is_open()) return {};
  return make_error(ErrorCode::kBusy, "the log is reloading after a failed write; retry")
      .at(log_.metadata.directory());
}

}  // namespace oncelog
