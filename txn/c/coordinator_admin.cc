// C functions that describe, abort and expire the transactions of a coordinator.
#include <utility>
#include <vector>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
namespace {

struct TransactionVisitor {
  Status operator()(const Result<TransactionInfo>& info) const {
    if (!info.ok()) return info.error();
    std::vector<oncelog_partition> partitions;
    partitions.reserve(info->partitions.size());
    for (const TopicPartition& name : info->partitions)
      partitions.push_back(export_name(name));
    const oncelog_transaction transaction{.struct_size = sizeof(oncelog_transaction),
                                          .transactional_id = info->transactional_id.c_str(),
                                          .producer_id = info->identity.id,
                                          .producer_epoch = info->identity.epoch,
                                          .state = static_cast<std::int32_t>(info->state),
                                          .timeout_ms = info->timeout_ms,
                                          .start_ms = info->start_ms,
                                          .last_update_ms = info->last_update_ms,
                                          .partitions = partitions.data(),
                                          .partition_count = partitions.size(),
                                          .prepared = info->prepared ? 1 : 0};
    visit(context, &transaction);
    return {};
  }

  Status operator()(const Result<std::vector<TransactionInfo>>& infos) const {
    if (!infos.ok()) return infos.error();
    for (const TransactionInfo& info : *infos)
      ONCELOG_TRY((*this)(info));
    return {};
  }

  oncelog_transaction_visitor visit;
  void* context;
};

}  // namespace

extern "C" {

oncelog_error* oncelog_coordinator_force_abort(oncelog_coordinator* coordinator,
                                               const char* transactional_id) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(transactional_id);
    return coordinator->coordinator->force_abort(transactional_id);
  });
}

oncelog_error* oncelog_coordinator_force_abort_async(oncelog_coordinator* coordinator,
                                                     const char* transactional_id,
                                                     oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(transactional_id);
    return start_async(*coordinator, done, context, [&](auto callback) {
      coordinator->coordinator->force_abort(transactional_id, std::move(callback));
    });
  });
}

oncelog_error* oncelog_coordinator_describe(oncelog_coordinator* coordinator,
                                            const char* transactional_id,
                                            oncelog_transaction_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(visit);
    const TransactionVisitor visitor{visit, context};
    if (transactional_id == nullptr) return visitor(coordinator->coordinator->list());
    return visitor(coordinator->coordinator->describe(transactional_id));
  });
}

oncelog_error* oncelog_coordinator_describe_async(oncelog_coordinator* coordinator,
                                                  const char* transactional_id,
                                                  oncelog_transaction_visitor visit,
                                                  oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(visit);
    const TransactionVisitor visitor{visit, context};
    return start_async(coordinator->without_queue(), done, context, [&](const auto& callback) {
      const auto on_result = route_callback(
          *coordinator, [visitor, callback](const auto& result) { callback(visitor(result)); });
      if (transactional_id == nullptr) return coordinator->coordinator->list(on_result);
      coordinator->coordinator->describe(transactional_id, on_result);
    });
  });
}

oncelog_error* oncelog_coordinator_abort_timed_out(oncelog_coordinator* coordinator,
                                                   int64_t* count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    return export_count(coordinator->coordinator->abort_timed_out(), count);
  });
}

oncelog_error* oncelog_coordinator_expire_idle(oncelog_coordinator* coordinator, int64_t* count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    return export_count(coordinator->coordinator->expire_idle(), count);
  });
}

oncelog_error* oncelog_coordinator_forget_absent(oncelog_coordinator* coordinator,
                                                 const char* topic) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(coordinator);
    ONCELOG_REQUIRE(topic);
    coordinator->coordinator->forget_absent(topic);
    return {};
  });
}

}  // extern "C"
}  // namespace oncelog::c
