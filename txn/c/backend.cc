// The C functions that open a backend.
#include "oncelog/backend.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "oncelog/presets.h"

#include "txn/c/arguments.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
namespace {

Result<std::vector<TopicOptions>> import_topics(const oncelog_backend_options& options) {
  ONCELOG_TRY_ASSIGN(const auto given, import_array("topics", options.topics, options.topic_count));
  std::vector<TopicOptions> topics;
  for (const oncelog_topic& topic : given) {
    ONCELOG_REQUIRE(topic.name);
    ONCELOG_TRY(check_range("partitions", topic.partitions, 0, INT32_MAX));
    topics.push_back({.name = topic.name,
                      .partitions = std::max(1, static_cast<std::int32_t>(topic.partitions))});
    if (topic.config != nullptr) topics.back().config = topic.config->values;
  }
  return topics;
}

/// Also fills in `store`.
Result<Backend> open_backend(StoreOptions of_store, const oncelog_backend_options& given,
                             oncelog_store& store) {
  if (given.queue != nullptr) {
    ONCELOG_REQUIRE(given.queue);
    store.queue = given.queue->queue;
  }
  ONCELOG_TRY_ASSIGN(const std::vector<TopicOptions> topics, import_topics(given));
  BackendOptions options;
  ONCELOG_TRY_ASSIGN(options.offsets, offset_store_options(given.offsets_config));
  ONCELOG_TRY_ASSIGN(options.coordinator, coordinator_options(given.coordinator_config));
  store.owner = std::make_shared<SharedStore>();
  if (given.listener != nullptr)
    of_store.listener = import_listener(store.owner, given.listener, given.context, store.queue);
  ONCELOG_TRY_ASSIGN(Backend backend, Backend::open(of_store, topics, options));
  store.owner->adopt(backend.store, of_store);
  return backend;
}

Status open_handles(const std::function<Result<StoreOptions>()>& configure,
                    const oncelog_backend_options* options, oncelog_store** store,
                    oncelog_offsets** offsets, oncelog_coordinator** coordinator) {
  if (offsets != nullptr) *offsets = nullptr;
  if (coordinator != nullptr) *coordinator = nullptr;
  ONCELOG_REQUIRE_OUTPUT(store);
  ONCELOG_REQUIRE(offsets);
  ONCELOG_REQUIRE(coordinator);
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("options", options));
  ONCELOG_TRY_ASSIGN(StoreOptions of_store, configure());
  // Allocated first, so that the caller gets all three handles or none.
  auto new_store = std::make_unique<oncelog_store>();
  auto new_offsets = std::make_unique<oncelog_offsets>();
  auto new_coordinator = std::make_unique<oncelog_coordinator>();
  ONCELOG_TRY_ASSIGN(const Backend backend, open_backend(std::move(of_store), given, *new_store));
  *new_offsets = {new_store->owner, backend.offsets};
  *new_coordinator = {new_store->owner, backend.coordinator};
  *store = new_store.release();
  *offsets = new_offsets.release();
  *coordinator = new_coordinator.release();
  return {};
}

}  // namespace

extern "C" {

oncelog_error* oncelog_backend_open(const oncelog_config* config,
                                    const oncelog_backend_options* options, oncelog_store** store,
                                    oncelog_offsets** offsets, oncelog_coordinator** coordinator) {
  const auto configure = [config]() -> Result<StoreOptions> {
    ONCELOG_REQUIRE(config);
    return store_options(config);
  };
  return guarded([&] { return open_handles(configure, options, store, offsets, coordinator); });
}

oncelog_error* oncelog_backend_open_at(const char* path, const oncelog_config* config,
                                       const oncelog_backend_options* options,
                                       oncelog_store** store, oncelog_offsets** offsets,
                                       oncelog_coordinator** coordinator) {
  const auto configure = [path, config]() -> Result<StoreOptions> {
    ONCELOG_REQUIRE(path);
    return store_options(config, application_preset(path));
  };
  return guarded([&] { return open_handles(configure, options, store, offsets, coordinator); });
}

oncelog_error* oncelog_offsets_delete_consumed(oncelog_offsets* offsets, const char* topic,
                                               const char* const* groups, size_t count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(topic);
    ONCELOG_TRY(check_array("groups", static_cast<const void*>(groups), count));
    std::vector<std::string> names;
    for (const char* const group : std::span(groups, count)) {
      ONCELOG_REQUIRE(group);
      names.emplace_back(group);
    }
    return Backend{offsets->owner->store, nullptr, offsets->offsets}.delete_consumed(topic, names);
  });
}

}  // extern "C"
}  // namespace oncelog::c
