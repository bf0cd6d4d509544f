// Runs blocking fetches on threads that start on demand.
#include "txn/store/disk_reader.h"

#include <cstddef>
#include <utility>

#include "storage/io/thread_executor.h"
#include "txn/log/log_core.h"

namespace oncelog {

void PendingFetch::run(DiskAccess access) const {
  access.may_download = download == nullptr;
  Result<FetchPage> page = log->fetch(request, *buffer, access);
  access.has_missed ? download({log, request, buffer, reply}) : reply(std::move(page));
}

Result<std::unique_ptr<DiskReader>> DiskReader::create(const std::shared_ptr<Io>& io) {
  constexpr std::size_t kThreadsMax = 8;
  ONCELOG_TRY_ASSIGN(std::unique_ptr<IoQueue> queue, io->make_queue());
  ONCELOG_TRY_ASSIGN(auto executor, ThreadExecutor::create_growing(kThreadsMax));
  auto shard = std::make_unique<Shard>(io, std::move(queue), nullptr, std::move(executor));
  ONCELOG_TRY(shard->start_thread());
  return std::make_unique<DiskReader>(std::move(shard));
}

/// The fetch is destroyed on the shard, because it may own the last reference to the store.
void DiskReader::add(std::shared_ptr<PendingFetch> fetch) {
  shard_->post([this, fetch = std::move(fetch)] {
    shard_->background([&it = *fetch] { it.run({DiskAccess::Mode::kLoad}); }, [fetch] {});
  });
}

}  // namespace oncelog
