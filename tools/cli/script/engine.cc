// Opening, closing and dispatching of script operations.
#include "tools/cli/script/engine.h"

#include <array>
#include <utility>

#include "tools/cli/script/operations.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/report_json.h"

namespace oncelog::tools::script {
namespace {

constexpr std::string_view kDefaultLog = "t-0";

struct Operation {
  std::string_view name;
  Result<Json> (*run)(const LogOperation&);
};

constexpr std::array kOperations{Operation{"append", run_append},
                                 Operation{"append_raw", run_append_raw},
                                 Operation{"marker", run_marker},
                                 Operation{"verify_start", run_verify_start},
                                 Operation{"fetch", run_fetch},
                                 Operation{"read_all", run_read_all},
                                 Operation{"list_offsets", run_list_offsets},
                                 Operation{"end_offset_for_epoch", run_end_offset_for_epoch},
                                 Operation{"roll", run_roll},
                                 Operation{"flush", run_flush},
                                 Operation{"expire_producers", run_expire_producers},
                                 Operation{"retention", run_retention},
                                 Operation{"clean", run_clean},
                                 Operation{"scrub", run_scrub},
                                 Operation{"high_watermark", run_high_watermark},
                                 Operation{"leader_epoch", run_leader_epoch},
                                 Operation{"delete_records", run_delete_records},
                                 Operation{"truncate", run_truncate},
                                 Operation{"truncate_fully", run_truncate_fully},
                                 Operation{"state", run_state}};

Json to_result(const Result<Json>& outcome) {
  if (!outcome.ok())
    return Json::object(
        {{"error", to_string(outcome.error().code)}, {"message", to_string(outcome.error())}});
  Json result = Json::object({{"ok", true}});
  for (const auto& [name, value] : outcome->members())
    result.set(name, value);
  return result;
}

std::string log_name(const Json& fields) {
  const std::string_view name = fields["log"].as_string();
  return std::string(name.empty() ? kDefaultLog : name);
}

}  // namespace

Engine::Engine(std::shared_ptr<Io> io, std::string root, Background background)
    : io_(std::move(io)), root_(std::move(root)), background_(std::move(background)) {}

Json Engine::execute(std::string_view op, const Json& fields) {
  Json result = to_result(dispatch(op, fields));
  settle();
  return result;
}

Result<Json> Engine::dispatch(std::string_view op, const Json& fields) {
  if (op == "open") return open(fields);
  if (op == "close") return close(fields);
  if (op == "delete_log") return delete_log(fields);
  if (op == "coordinator_open") return open_coordinator(fields);
  if (op == "commit_offsets" || op == "offsets" || op == "add_offsets") ONCELOG_TRY(open_offsets());
  if (op == "commit_offsets") return run_commit_offsets(*offsets_, fields);
  if (op == "offsets") return run_offsets(*offsets_, fields);
  const OperationRule* const rule = find_operation(op);
  if (rule == nullptr || rule->place != Place::kCoordinator) return run_on_log(op, fields);
  if (coordinator_ == nullptr) {
    return make_error(ErrorCode::kNotOpen, "the coordinator is not open");
  }
  return run_on_coordinator(*coordinator_, op, fields);
}

Result<Json> Engine::run_on_log(std::string_view op, const Json& fields) {
  const auto found = logs_.find(log_name(fields));
  if (found == logs_.end())
    return make_error(ErrorCode::kNotOpen, "log " + log_name(fields) + " is not open");
  Log& log = *found->second;
  Json with_guard = fields;
  const bool is_client = fields["origin"].is_null() || fields["origin"].as_string() == "client";
  if (coordinator_ != nullptr && op == "append" && is_client && fields["guard"].is_null() &&
      fields["transactional"].as_bool()) {
    ONCELOG_TRY_ASSIGN(const VerificationToken guard, verify_as_broker(*coordinator_, log, fields));
    with_guard.set("guard", guard);
  }
  for (const Operation& operation : kOperations) {
    if (operation.name == op)
      return operation.run(LogOperation{log, with_guard, io_->clock().wall_ms()});
  }
  return make_error(ErrorCode::kInvalidArgument, "unknown operation");
}

Status Engine::open_store() {
  if (store_ != nullptr) return {};
  StoreOptions store;
  store.data_dirs = {root_};
  store.io = io_;
  store.driver = Driver::kCaller;
  store.background = false;
  store.listener = [](const StoreEvent&) {};  // `open` is meant to replace the stored settings
  ONCELOG_TRY_ASSIGN(store_, Store::open(store));
  return {};
}

Result<Json> Engine::open_coordinator(const Json& fields) {
  ONCELOG_TRY(open_store());
  CoordinatorOptions options;
  options.partitions =
      static_cast<std::int32_t>(fields["partitions"].as_integer(CoordinatorOptions().partitions));
  ONCELOG_TRY_ASSIGN(coordinator_, TransactionCoordinator::open(store_, options));
  return Json::object();
}

/// With the first operation that needs it: few scripts do, and it has many logs.
Status Engine::open_offsets() {
  if (offsets_ != nullptr) return {};
  ONCELOG_TRY(open_store());
  ONCELOG_TRY_ASSIGN(offsets_, OffsetStore::open(store_));
  return {};
}

Result<Json> Engine::delete_log(const Json& fields) {
  ONCELOG_TRY(open_store());
  const auto name = parse_partition_name(log_name(fields));
  if (!name)
    return make_error(ErrorCode::kInvalidArgument,
                      "\"" + log_name(fields) + "\" is not of the form <topic>-<partition>");
  ONCELOG_TRY(store_->delete_log(*name));
  logs_.erase(log_name(fields));
  return Json::object();
}

Result<Json> Engine::open(const Json& fields) {
  const std::string name = log_name(fields);
  const auto parsed = parse_partition_name(name);
  if (!parsed)
    return make_error(ErrorCode::kInvalidArgument,
                      "\"" + name + "\" is not of the form <topic>-<partition>");
  ONCELOG_TRY_ASSIGN(const LogOptions options, options_of(fields));
  ONCELOG_TRY(open_store());
  auto opened = store_->open_log(*parsed, options);
  if (!opened.ok()) {
    // Let go without closing: what could not be opened must not be called clean.
    if (logs_.empty() && coordinator_ == nullptr) store_ = nullptr;
    return std::move(opened).error();
  }
  logs_[name] = std::move(opened).value();
  Log& log = *logs_[name];
  const LogOffsets offsets = log.offsets();
  return Json::object({{"logStartOffset", offsets.log_start},
                       {"logEndOffset", offsets.log_end},
                       {"highWatermark", offsets.high_watermark},
                       {"lastStableOffset", offsets.last_stable},
                       {"report", report_json(log.recovery_report())}});
}

Result<Json> Engine::close(const Json& fields) {
  const auto found = logs_.find(log_name(fields));
  if (found == logs_.end())
    return make_error(ErrorCode::kNotOpen, "log " + log_name(fields) + " is not open");
  const Status closed = found->second->close();
  logs_.erase(found);
  Status store_closed;
  if (logs_.empty()) {
    coordinator_ = nullptr;  // its logs are closed with the store
    offsets_ = nullptr;
    store_closed = store_->close();
    store_ = nullptr;
  }
  ONCELOG_TRY(closed);
  ONCELOG_TRY(store_closed);
  return Json::object();
}

void Engine::settle() {
  constexpr int kRoundsMax = 1000;
  bool busy = true;
  for (int round = 0; busy && round < kRoundsMax; ++round) {
    busy = background_();
    if (store_ != nullptr && store_->poll(0) > 0) busy = true;
  }
}

Isolation isolation_of(const Json& fields) {
  return fields["isolation"].as_string() == "read_committed" ? Isolation::kReadCommitted
                                                             : Isolation::kReadUncommitted;
}

}  // namespace oncelog::tools::script
