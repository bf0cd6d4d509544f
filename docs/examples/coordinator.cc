// The calls of a single broker for one transaction, from startup to a fetch with sendfile.
// It writes the fetched batches to standard output. docs/guides/building-a-broker.md explains it.
#include <sys/sendfile.h>
#include <unistd.h>

#include <cstddef>
#include <cstdio>
#include <ctime>
#include <utility>

#include <oncelog/offset_store.h>
#include <oncelog/transaction_coordinator.h>

namespace {

using oncelog::Status;

/// Handles InitProducerId, Produce and EndTxn.
Status transact(oncelog::TransactionCoordinator& coordinator, oncelog::Log& log) {
  ONCELOG_TRY_ASSIGN(const auto identity, coordinator.init_producer({.transactional_id = "shop"}));
  const oncelog::TransactionalProducer producer{"shop", identity};

  // A client would send this batch.
  oncelog::RecordBatchBuilder batch(
      {.producer = identity, .base_sequence = 0, .transactional = true});
  batch.add({.timestamp_ms = std::time(nullptr) * 1000, .value = "paid"});

  ONCELOG_TRY_ASSIGN(const auto guard, coordinator.begin_write(producer, log.name(), 0));
  ONCELOG_TRY(log.append(std::move(batch).finish(), {.guard = guard}));
  return coordinator.end(producer, {.commit = true}).status();
}

/// Handles Fetch. A real response also carries the page's offsets and `aborted()`.
Status send_batches(oncelog::Log& log, oncelog::Offset offset, int socket) {
  constexpr auto kCommitted = oncelog::Isolation::kReadCommitted;
  ONCELOG_TRY(log.wait(offset, kCommitted, 600'000));
  oncelog::FetchBuffer buffer;
  ONCELOG_TRY_ASSIGN(
      const oncelog::FetchPage page,
      log.fetch({.offset = offset, .isolation = kCommitted, .file_ranges_only = true}, buffer));
  for (const oncelog::FileRange& range : page.file_ranges()) {
    const off_t end = range.position + range.bytes;
    for (off_t position = range.position; position < end;) {
      const auto bytes = static_cast<std::size_t>(end - position);
      if (::sendfile(socket, range.file->native_handle(), &position, bytes) <= 0)
        return make_error(oncelog::ErrorCode::kIo, "sendfile failed").at(range.file->path());
    }
  }
  return {};
}

Status run() {
  ONCELOG_TRY_ASSIGN(const auto store, oncelog::Store::open({.data_dirs = {"single"}}));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"orders", 0}));
  ONCELOG_TRY_ASSIGN(const auto offsets, oncelog::OffsetStore::open(store));
  ONCELOG_TRY_ASSIGN(const auto coordinator, oncelog::TransactionCoordinator::open(store));

  const oncelog::Offset first = log->offsets().log_end;
  ONCELOG_TRY(transact(*coordinator, *log));
  ONCELOG_TRY(send_batches(*log, first, STDOUT_FILENO));

  ONCELOG_TRY(coordinator->close());
  return store->close();
}

}  // namespace

int main() {
  const Status status = run();
  if (!status.ok()) std::fprintf(stderr, "%s\n", to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}
