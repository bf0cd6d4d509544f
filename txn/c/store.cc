// C functions that open, drive, describe and close a store.
#include <atomic>
#include <memory>
#include <new>
#include <string>
#include <utility>

#include "storage/io/ring_avoidance.h"
#include "txn/c/arguments.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
namespace {

std::int32_t c_kind_of(StoreEvent::Kind kind) {
  switch (kind) {
    case StoreEvent::Kind::kRecovered:
      return ONCELOG_EVENT_RECOVERED;
    case StoreEvent::Kind::kRolled:
      return ONCELOG_EVENT_ROLLED;
    case StoreEvent::Kind::kCut:
      return ONCELOG_EVENT_CUT;
    case StoreEvent::Kind::kDamaged:
      return ONCELOG_EVENT_DAMAGED;
    case StoreEvent::Kind::kDiskFull:
      return ONCELOG_EVENT_DISK_FULL;
    case StoreEvent::Kind::kFailed:
      return ONCELOG_EVENT_FAILED;
    case StoreEvent::Kind::kSpaceReturned:
      return ONCELOG_EVENT_SPACE_RETURNED;
    case StoreEvent::Kind::kDirectoryFailed:
      return ONCELOG_EVENT_DIRECTORY_FAILED;
    case StoreEvent::Kind::kMoved:
      return ONCELOG_EVENT_MOVED;
    case StoreEvent::Kind::kSegmentsDeleted:
      return ONCELOG_EVENT_SEGMENTS_DELETED;
    case StoreEvent::Kind::kJournalFailed:
      return ONCELOG_EVENT_JOURNAL_FAILED;
    case StoreEvent::Kind::kCompacted:
      return ONCELOG_EVENT_COMPACTED;
    case StoreEvent::Kind::kWarning:
      return ONCELOG_EVENT_WARNING;
    case StoreEvent::Kind::kUploaded:
      return ONCELOG_EVENT_UPLOADED;
    case StoreEvent::Kind::kRemoteFailed:
      return ONCELOG_EVENT_REMOTE_FAILED;
    case StoreEvent::Kind::kRemoteDiverged:
      return ONCELOG_EVENT_REMOTE_DIVERGED;
  }
  return -1;
}

void deliver_event(const StoreEvent& event, oncelog_listener listener, void* context) noexcept {
  std::string line;
  try {
    line = to_string(event);
  } catch (const std::bad_alloc&) {
    line.clear();  // the kind and the log are still worth reporting
  }
  listener(context, c_kind_of(event.kind), event.log.topic.c_str(), event.log.partition,
           line.c_str());
}

/// `queue` is optional.
Status open_store(const oncelog_config* config, oncelog_listener listener, void* context,
                  const std::shared_ptr<CompletionQueue>& queue, oncelog_store** store) {
  ONCELOG_REQUIRE(config);
  ONCELOG_TRY_ASSIGN(StoreOptions options, store_options(config));
  const auto owner = std::make_shared<SharedStore>();
  options.listener = import_listener(owner, listener, context, queue);
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Store> opened, Store::open(options));
  owner->adopt(std::move(opened), options);
  *store = new oncelog_store{owner, queue};
  return {};
}

Status check_caller_driven(const SharedStore& owner) {
  if (owner.caller_driven) return {};
  return invalid("store", "was not opened with driver=caller");
}

}  // namespace

SharedStore::~SharedStore() {
  if (!caller_driven) return;
  const RingAvoidance avoidance(true);  // this is a blocking call, possibly not on the event loop
  // Calls that were made since the last poll have not started, and each must run its callback.
  oncelog_error_free(guarded([this] {
    while (store->poll() > 0) {
    }
    return Status();
  }));
}

void SharedStore::adopt(std::shared_ptr<Store> opened, const StoreOptions& options) {
  store = std::move(opened);
  bucket = options.remote.store;
  caller_driven = options.driver == Driver::kCaller;
}

std::function<void(const StoreEvent&)> import_listener(
    const std::shared_ptr<SharedStore>& owner, oncelog_listener listener, void* context,
    const std::shared_ptr<CompletionQueue>& queue) {
  if (listener == nullptr) return nullptr;
  return [=, weak = std::weak_ptr(owner)](const StoreEvent& event) {
    if (weak.expired()) return;
    if (!queue) return deliver_event(event, listener, context);
    queue->post([event, listener, context] { deliver_event(event, listener, context); });
  };
}

Status check_log_of(const SharedStore& owner, const oncelog_log* log) {
  ONCELOG_REQUIRE(log);
  if (log->owner.get() == &owner) return {};
  return invalid("log", "belongs to another store");
}

extern "C" {

const char* oncelog_version() {
  return ONCELOG_VERSION;
}

oncelog_error* oncelog_store_open(const oncelog_config* config, oncelog_listener listener,
                                  void* context, oncelog_store** store) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(store);
    return open_store(config, listener, context, nullptr, store);
  });
}

oncelog_error* oncelog_store_open_on_queue(const oncelog_config* config, oncelog_listener listener,
                                           void* context, oncelog_queue* queue,
                                           oncelog_store** store) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(store);
    ONCELOG_REQUIRE(queue);
    return open_store(config, listener, context, queue->queue, store);
  });
}

oncelog_error* oncelog_store_list_data_dirs(oncelog_store* store, oncelog_data_dir_visitor visit,
                                            void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(visit);
    for (const DataDirSummary& summary : store->owner->store->data_dirs()) {
      const oncelog_data_dir data_dir{.struct_size = sizeof(oncelog_data_dir),
                                      .path = summary.path.c_str(),
                                      .state = static_cast<std::int64_t>(summary.state),
                                      .free_bytes = summary.free_bytes,
                                      .reserve_bytes = summary.reserve_bytes,
                                      .id = summary.id.c_str()};
      visit(context, &data_dir);
    }
    return {};
  });
}

oncelog_error* oncelog_store_retire_data_dir(oncelog_store* store, const char* path) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(path);
    return store->owner->store->retire_data_dir(path);
  });
}

oncelog_error* oncelog_store_checkpoint(oncelog_store* store) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    return store->owner->store->checkpoint();
  });
}

oncelog_error* oncelog_store_list_notes(oncelog_store* store, oncelog_text_visitor visit,
                                        void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(visit);
    const oncelog_store held = *store;  // the visitor may free the handle
    for (const std::string& note : held.owner->store->notes())
      visit(context, note.c_str());
    return {};
  });
}

oncelog_error* oncelog_store_io_description(oncelog_store* store, oncelog_buffer** text) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(text);
    ONCELOG_REQUIRE(store);
    *text = export_text(store->owner->store->io_description());
    return {};
  });
}

oncelog_error* oncelog_store_fd(oncelog_store* store, int* fd) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(fd);
    ONCELOG_TRY(check_caller_driven(*store->owner));
    *fd = store->owner->store->native_handle();
    return {};
  });
}

oncelog_error* oncelog_store_poll(oncelog_store* store, int64_t timeout_ns) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY(check_caller_driven(*store->owner));
    ONCELOG_TRY(check_range("timeout_ns", timeout_ns, -1));
    const std::shared_ptr<SharedStore> owner = store->owner;  // a callback may free the handle
    if (owner->polling.exchange(true))
      return make_error(ErrorCode::kBusy, "another poll of this store is running");
    const auto end_poll = [](SharedStore* polled) { polled->polling = false; };
    const std::unique_ptr<SharedStore, decltype(end_poll)> poll_scope(owner.get(), end_poll);
    owner->store->poll(timeout_ns);
    return {};
  });
}

oncelog_error* oncelog_store_metrics(oncelog_store* store, oncelog_buffer** text) {
  return oncelog_store_metrics_with_flags(store, 0, text);
}

oncelog_error* oncelog_store_metrics_with_flags(oncelog_store* store, uint32_t flags,
                                                oncelog_buffer** text) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(text);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY(check_flags(flags, ONCELOG_METRICS_SUM_INTERNAL_TOPICS));
    const MetricsTextOptions options{.sum_internal_topics = flags != 0};
    ONCELOG_TRY_ASSIGN(const std::string metrics, store->owner->store->metrics_text(options));
    *text = export_text(metrics);
    return {};
  });
}

oncelog_error* oncelog_store_close(oncelog_store* store) {
  return oncelog_store_close_with_epoch(store, -1);
}

oncelog_error* oncelog_store_close_with_epoch(oncelog_store* store, int64_t broker_epoch) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY(check_range("broker_epoch", broker_epoch, -1));
    const oncelog_store held = *store;  // a callback may free the handle
    return held.owner->store->close(broker_epoch);
  });
}

void oncelog_store_free(oncelog_store* store) {
  free_handle(store);
}

}  // extern "C"
}  // namespace oncelog::c
