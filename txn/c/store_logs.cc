// C functions that open, list, move and delete the logs of a store.
#include <memory>
#include <utility>
#include <vector>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
namespace {

/// Reports the outcomes of a call on several logs, and keeps the first error.
class Outcomes {
 public:
  Outcomes(oncelog_outcome_visitor visit, void* context) : visit_(visit), context_(context) {}

  void add(const TopicPartition& name, const Status& status) {
    if (visit_ != nullptr)
      visit_(context_, name.topic.c_str(), name.partition, lend_error(status).get());
    if (status.ok() || !first_failure_.ok()) return;
    Error error = status.error();
    if (error.path.empty()) error.path = to_string(name);
    first_failure_ = std::move(error);
  }

  Status add_all(const std::vector<OpenOutcome>& outcomes) {
    for (const OpenOutcome& outcome : outcomes)
      add(outcome.name, outcome.log.status());
    return first_failure_;
  }

  Status add_all(const std::vector<TopicPartition>& names, const std::vector<Status>& statuses) {
    for (std::size_t i = 0; i < statuses.size(); ++i)
      add(names[i], statuses[i]);
    return first_failure_;
  }

 private:
  oncelog_outcome_visitor visit_;
  void* context_;
  Status first_failure_;
};

Result<std::shared_ptr<Log>> open_one(Store& store, const TopicPartition& name,
                                      const OpenRequest& request) {
  const IfMissing if_missing = request.must_exist ? IfMissing::kFail : IfMissing::kCreate;
  if (request.uses_stored) return store.open_log_with(name, request.changes, if_missing);
  return store.open_log(name, request.replacement, if_missing);
}

std::vector<OpenOutcome> open_all(Store& store, const OpenRequest& request) {
  if (request.uses_stored) return store.open_logs_with(request.changes);
  return store.open_logs([&](const TopicPartition&) { return request.replacement; });
}

Result<NewLog> import_new_log(const oncelog_new_log& given) {
  NewLog log;
  ONCELOG_TRY_ASSIGN(log.name, import_name(given.name.topic, given.name.partition));
  ONCELOG_TRY(configure_new_log(given.config, log));
  if (given.topic_id != nullptr) log.topic_id = given.topic_id;
  return log;
}

Result<std::vector<NewLog>> import_new_logs(const oncelog_new_log* logs, std::size_t count) {
  ONCELOG_TRY_ASSIGN(const auto given, import_array("logs", logs, count));
  std::vector<NewLog> new_logs;
  for (const oncelog_new_log& each : given) {
    ONCELOG_TRY_ASSIGN(NewLog log, import_new_log(each));
    new_logs.push_back(std::move(log));
  }
  return new_logs;
}

}  // namespace

extern "C" {

oncelog_error* oncelog_store_open_log(oncelog_store* store, const char* topic, int32_t partition,
                                      const oncelog_config* config, oncelog_log** log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(log);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    ONCELOG_TRY_ASSIGN(const OpenRequest request, open_request(config));
    ONCELOG_TRY_ASSIGN(auto opened, open_one(*store->owner->store, name, request));
    *log = new oncelog_log{store->owner, std::move(opened)};
    return {};
  });
}

oncelog_error* oncelog_store_find_log(oncelog_store* store, const char* topic, int32_t partition,
                                      oncelog_log** log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(log);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    ONCELOG_TRY_ASSIGN(auto found, store->owner->store->find_log(name));
    *log = new oncelog_log{store->owner, std::move(found)};
    return {};
  });
}

oncelog_error* oncelog_store_list_logs(oncelog_store* store, oncelog_log_visitor visit,
                                       void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(visit);
    for (const LogSummary& log : store->owner->store->logs())
      visit(context, log.name.topic.c_str(), log.name.partition);
    return {};
  });
}

oncelog_error* oncelog_store_delete_log(oncelog_store* store, const char* topic,
                                        int32_t partition) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    return store->owner->store->delete_log(name);
  });
}

oncelog_error* oncelog_store_list_log_settings(oncelog_store* store, const char* topic,
                                               int32_t partition, oncelog_setting_visitor visit,
                                               void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    return visit_settings(store->owner->store->stored_options(name), visit, context);
  });
}

oncelog_error* oncelog_store_open_logs(oncelog_store* store, const oncelog_config* config,
                                       oncelog_outcome_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const OpenRequest request, open_request(config));
    return Outcomes(visit, context).add_all(open_all(*store->owner->store, request));
  });
}

oncelog_error* oncelog_store_create_logs(oncelog_store* store, const oncelog_new_log* logs,
                                         size_t count, oncelog_outcome_visitor visit,
                                         void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const std::vector<NewLog> new_logs, import_new_logs(logs, count));
    return Outcomes(visit, context).add_all(store->owner->store->create_logs(new_logs));
  });
}

oncelog_error* oncelog_store_delete_logs(oncelog_store* store, const oncelog_partition* names,
                                         size_t count, oncelog_outcome_visitor visit,
                                         void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const auto partitions, import_names(names, count));
    const oncelog_store held = *store;  // a callback may free the handle
    const std::vector<Status> statuses = held.owner->store->delete_logs(partitions);
    return Outcomes(visit, context).add_all(partitions, statuses);
  });
}

oncelog_error* oncelog_store_create_logs_async(oncelog_store* store, const oncelog_new_log* logs,
                                               size_t count, oncelog_outcome_visitor visit,
                                               oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const std::vector<NewLog> new_logs, import_new_logs(logs, count));
    return start_async(*store, done, context, [&](const auto& callback) {
      const auto report = [=](const std::vector<OpenOutcome>& outcomes) {
        callback.function(Outcomes(visit, context).add_all(outcomes));
      };
      store->owner->store->create_logs_async(new_logs, route_callback(*store, report));
    });
  });
}

oncelog_error* oncelog_store_delete_logs_async(oncelog_store* store, const oncelog_partition* names,
                                               size_t count, oncelog_outcome_visitor visit,
                                               oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const auto partitions, import_names(names, count));
    return start_async(*store, done, context, [&](const auto& callback) {
      const auto report = [=](const std::vector<Status>& statuses) {
        callback.function(Outcomes(visit, context).add_all(partitions, statuses));
      };
      store->owner->store->delete_logs_async(partitions, route_callback(*store, report));
    });
  });
}

oncelog_error* oncelog_store_describe_logs(oncelog_store* store, oncelog_log_summary_visitor visit,
                                           void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(visit);
    for (const LogSummary& log : store->owner->store->logs()) {
      const oncelog_log_summary summary{.struct_size = sizeof(oncelog_log_summary),
                                        .name = export_name(log.name),
                                        .directory = log.directory.c_str(),
                                        .open = log.open ? 1 : 0,
                                        .failed = log.failed ? 1 : 0,
                                        .directory_id = log.directory_id.c_str()};
      visit(context, &summary);
    }
    return {};
  });
}

oncelog_error* oncelog_store_move_log(oncelog_store* store, const char* topic, int32_t partition,
                                      const char* data_dir) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(data_dir);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    return store->owner->store->move_log(name, data_dir);
  });
}

}  // extern "C"
}  // namespace oncelog::c
