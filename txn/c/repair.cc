// The C function for offline repair.
#include <string>
#include <vector>

#include "txn/c/arguments.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/offline_io.h"

namespace oncelog::c {
namespace {

Result<RepairReport> run_repair(const std::string& path, const RepairRequest& request) {
  ONCELOG_TRY_ASSIGN(const auto io, make_offline_io(/*inherit_ownership=*/true));
  if (!request.dry_run) return repair_partitions(io->files(), path, request.options);
  ONCELOG_TRY_ASSIGN(const RepairPlan plan, plan_repair(io->files(), path, request.options));
  return plan.report();
}

void visit_repair(const PartitionRepair& repair, oncelog_repair_visitor visit, void* context) {
  std::vector<const char*> actions;
  actions.reserve(repair.actions.size());
  for (const RepairAction& action : repair.actions)
    actions.push_back(action.description.c_str());
  std::vector<std::string> descriptions;
  descriptions.reserve(repair.remaining.size());  // `errors` points into them
  std::vector<const char*> errors;
  errors.reserve(repair.remaining.size());
  for (const VerifyFinding& finding : repair.remaining)
    errors.push_back(descriptions.emplace_back(to_string(finding)).c_str());
  const oncelog_partition_repair exported{
      .struct_size = sizeof(oncelog_partition_repair),
      .path = repair.before.directory.path.c_str(),
      .actions = actions.data(),
      .action_count = actions.size(),
      .errors = errors.data(),
      .error_count = errors.size(),
      .applied = repair.applied ? 1 : 0,
      .needs_truncation = repair.needs_truncation ? 1 : 0,
      .truncated_to = repair.truncation ? repair.truncation->log_end : kNoOffset};
  visit(context, &exported);
}

}  // namespace

extern "C" {

oncelog_error* oncelog_repair(const char* path, const oncelog_config* config,
                              oncelog_repair_visitor visit, void* context, int64_t* errors) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(path);
    ONCELOG_REQUIRE(errors);
    ONCELOG_TRY_ASSIGN(const RepairRequest request, repair_request(config));
    ONCELOG_TRY_ASSIGN(const RepairReport report, run_repair(path, request));
    std::size_t remaining = 0;
    for (const PartitionRepair& repair : report.partitions) {
      remaining += repair.remaining.size();
      if (visit != nullptr) visit_repair(repair, visit, context);
    }
    return export_count(remaining, errors);
  });
}

}  // extern "C"
}  // namespace oncelog::c
