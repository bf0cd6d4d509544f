// Reads ahead for fetches, within a limit on the bytes in flight.
#include "txn/engine/store/disk_reader.h"

#include <algorithm>
#include <vector>

#include "storage/io/thread_executor.h"
#include "txn/engine/log/log_core.h"
#include "txn/engine/read/resident_file.h"

namespace oncelog {

namespace {

constexpr std::size_t kOpeningThreadsMax = 4;
constexpr std::int64_t kReadingBytesMax = 8 << 20;
/// A fetch then blocks a thread: its range is unreadable, or does not stay in the page cache.
constexpr int kReadsPerFetchMax = 3;

}  // namespace

Result<std::unique_ptr<DiskReader>> DiskReader::create(const std::shared_ptr<Io>& io) {
  ONCELOG_TRY_ASSIGN(std::unique_ptr<IoQueue> queue, io->make_queue());
  ONCELOG_TRY_ASSIGN(auto executor, ThreadExecutor::create_growing(kOpeningThreadsMax));
  auto shard = std::make_unique<Shard>(io, std::move(queue), nullptr, std::move(executor));
  ONCELOG_TRY(shard->start_thread());
  return std::make_unique<DiskReader>(std::move(shard));
}

void DiskReader::add(std::shared_ptr<PendingFetch> fetch) {
  shard_->post([this, fetch = std::move(fetch)] {
    waiting_.push_back(fetch);
    start_waiting();
  });
}

void DiskReader::start_waiting() {
  for (; !waiting_.empty() && reading_bytes_ < kReadingBytesMax; waiting_.pop_front())
    attempt(waiting_.front());
}

void DiskReader::attempt(const std::shared_ptr<PendingFetch>& fetch) {
  NoWait no_wait{.may_verify_ranges = true};
  Result<FetchPage> page = fetch->log->fetch(fetch->request, *fetch->buffer, &no_wait);
  if (!no_wait.missing) return fetch->reply(std::move(page));
  const FileRange& missing = *no_wait.missing;
  if (!missing.file || missing.bytes > kReadingBytesMax || fetch->reads++ >= kReadsPerFetchMax) {
    return shard_->background(
        [fetch] { fetch->reply(fetch->log->fetch(fetch->request, *fetch->buffer)); }, [fetch] {});
  }
  IoRequest read;
  read.kind = IoRequest::Kind::kRead;
  read.file = missing.file;
  read.position = missing.position;
  read.buffers.emplace_back(std::vector<std::byte>(static_cast<std::size_t>(missing.bytes)));
  reading_bytes_ += missing.bytes;
  shard_->submit(std::move(read), nullptr,
                 [this, fetch, bytes = missing.bytes](const IoCompletion& done) {
                   reading_bytes_ -= bytes;
                   if (!done.status.ok()) fetch->reads = kReadsPerFetchMax;
                   waiting_.push_front(fetch);
                   start_waiting();
                 });
}

}  // namespace oncelog
