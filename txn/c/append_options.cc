// Converts the options and results of appends between C and C++.
#include "txn/c/append_options.h"

#include "txn/c/arguments.h"

namespace oncelog::c {

Result<AppendOptions> import_append_options(const oncelog_append_options* options,
                                            int transaction_version) {
  AppendOptions result;
  result.transaction_version = transaction_version;
  if (options == nullptr) return result;
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("options", options));
  ONCELOG_TRY(check_flags(given.flags, ONCELOG_APPEND_DURABLE | ONCELOG_APPEND_CHECK_LEADER_EPOCH |
                                           ONCELOG_APPEND_VALIDATE_IN_BACKGROUND |
                                           ONCELOG_APPEND_CHECK_OFFSET));
  ONCELOG_TRY(check_range("transaction_version", given.transaction_version, 0, 2));
  ONCELOG_TRY(check_range("guard", given.guard, 0));
  ONCELOG_TRY_ASSIGN(result.origin, import_enum("origin", given.origin, AppendOrigin::kReplica));
  if ((given.flags & ONCELOG_APPEND_DURABLE) != 0) result.durability = Durability::kDurable;
  ONCELOG_TRY_ASSIGN(const auto epoch,
                     import_optional("leader_epoch", given.leader_epoch, given.flags,
                                     ONCELOG_FLAG(ONCELOG_APPEND_CHECK_LEADER_EPOCH)));
  if (epoch) result.leader_epoch = given.leader_epoch;
  if (given.transaction_version != 0) result.transaction_version = given.transaction_version;
  result.guard = given.guard;
  result.validate_in_background = (given.flags & ONCELOG_APPEND_VALIDATE_IN_BACKGROUND) != 0;
  ONCELOG_TRY_ASSIGN(result.expected_offset,
                     import_expected_offset(given.flags, given.expected_offset));
  return result;
}

Result<std::optional<Offset>> import_expected_offset(std::uint64_t flags, std::int64_t offset) {
  return import_optional("expected_offset", offset, flags,
                         ONCELOG_FLAG(ONCELOG_APPEND_CHECK_OFFSET));
}

oncelog_append_result export_append(const AppendResult& result) {
  return {.struct_size = sizeof(oncelog_append_result),
          .first_offset = result.first_offset,
          .last_offset = result.last_offset,
          .log_append_time_ms = result.log_append_time,
          .log_start = result.log_start,
          .duplicate = result.duplicate ? 1 : 0,
          .durable = result.durable ? 1 : 0};
}

}  // namespace oncelog::c
