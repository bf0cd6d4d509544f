// The C handles that several files use.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/c.h"
#include "oncelog/completion_queue.h"
#include "oncelog/consumer.h"
#include "oncelog/offset_store.h"
#include "oncelog/producer.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"

#include "storage/io/fork_generation.h"

namespace oncelog::c {

/// The process that opened a store.
struct OwningProcess {
  /// Whether this process is a forked child of that one.
  bool is_inherited() const { return generation != fork_generation(); }

  const std::uint64_t generation = fork_generation();
};

/// The store behind a family of handles. Each handle holds it as its first member, so it is
/// destroyed last, whatever the order in which the handles are freed.
struct SharedStore : OwningProcess {
  SharedStore() = default;
  SharedStore(const SharedStore&) = delete;
  SharedStore& operator=(const SharedStore&) = delete;
  ~SharedStore();

  /// Takes a store that was opened with `options`.
  void adopt(std::shared_ptr<Store> opened, const StoreOptions& options);

  std::shared_ptr<Store> store;
  std::shared_ptr<ObjectStore> bucket;  ///< can be null
  bool caller_driven = false;
  std::atomic<bool> polling = false;
};

/// An inherited handle is leaked: its destructor would wait for threads that the child does not
/// have, and use files and I/O rings that the parent still uses.
template <class Handle>
void free_handle(Handle* handle) {
  if (handle != nullptr && !handle->owner->is_inherited()) delete handle;
}

/// The listener for a store that is about to be opened. It falls silent once `owner` is freed.
/// `listener` and `queue` are optional.
std::function<void(const StoreEvent&)> import_listener(
    const std::shared_ptr<SharedStore>& owner, oncelog_listener listener, void* context,
    const std::shared_ptr<CompletionQueue>& queue);
/// Checks that `log` is a log of `owner`.
Status check_log_of(const SharedStore& owner, const oncelog_log* log);
/// The offset store behind an optional handle, which must belong to `owner`.
Result<std::shared_ptr<OffsetStore>> offset_store_of(const SharedStore& owner,
                                                     const oncelog_offsets* offsets);
/// Fills the outputs of `oncelog_log_state`. REQUIRES: they passed their checks.
Status export_state(Result<LogState> snapshot, oncelog_state** state,
                    oncelog_state_summary* summary);
/// A new buffer with a copy of `text`.
oncelog_buffer* export_text(std::string_view text);

}  // namespace oncelog::c

struct oncelog_buffer {
  oncelog::Buffer bytes;
  int transaction_version = 1;  ///< of a marker, unless the append's options give one
};

struct oncelog_queue {
  std::unique_ptr<oncelog::c::OwningProcess> owner;
  std::shared_ptr<oncelog::PolledQueue> queue;
};

struct oncelog_store {
  std::shared_ptr<oncelog::c::SharedStore> owner;
  std::shared_ptr<oncelog::CompletionQueue> queue = nullptr;
};

struct oncelog_log {
  std::shared_ptr<oncelog::c::SharedStore> owner;
  std::shared_ptr<oncelog::Log> log;
  std::shared_ptr<oncelog::CompletionQueue> queue = nullptr;
};

struct oncelog_coordinator {
  /// For `start_async`, if the caller routes a visitor together with the callback.
  auto without_queue() const { return std::pair(owner, coordinator); }

  std::shared_ptr<oncelog::c::SharedStore> owner;
  std::shared_ptr<oncelog::TransactionCoordinator> coordinator;
  std::shared_ptr<oncelog::CompletionQueue> queue = nullptr;
};

struct oncelog_offsets {
  std::shared_ptr<oncelog::c::SharedStore> owner;
  std::shared_ptr<oncelog::OffsetStore> offsets;
  std::shared_ptr<oncelog::CompletionQueue> queue = nullptr;
};

struct oncelog_producer {
  std::shared_ptr<oncelog::c::SharedStore> owner;
  std::unique_ptr<oncelog::Producer> producer;
};

struct oncelog_consumer {
  std::shared_ptr<oncelog::c::SharedStore> owner;
  std::unique_ptr<oncelog::Consumer> consumer;
  std::string group;
  std::shared_ptr<oncelog::CompletionQueue> queue = nullptr;
  std::span<const oncelog::ConsumedRecord> records = {};  ///< of the last poll
  std::vector<oncelog_header> headers = {};
};
