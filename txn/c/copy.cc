// C functions that back up and restore directories without a store.
#include <string>
#include <utility>

#include "oncelog/partition_copy.h"

#include "txn/c/arguments.h"
#include "txn/c/error.h"
#include "txn/c/offline_io.h"

namespace oncelog::c {
namespace {

Result<CopyOptions> import_copy_flags(std::uint32_t flags) {
  ONCELOG_TRY(check_flags(flags, ONCELOG_COPY_HARD_LINKS | ONCELOG_COPY_ALLOW_INCONSISTENT));
  return CopyOptions{.hard_links = (flags & ONCELOG_COPY_HARD_LINKS) != 0,
                     .allows_inconsistent = (flags & ONCELOG_COPY_ALLOW_INCONSISTENT) != 0};
}

/// Returns the copy's corruption, so that a caller without a visitor does not miss it.
Status visit_copy(const PartitionCopy& copy, oncelog_copy_visitor visit, void* context) {
  Status corruption;
  if (copy.corruption) {
    Error error = *copy.corruption;
    error.code = ErrorCode::kDamaged;
    corruption = std::move(error);
  }
  const oncelog_partition_copy exported{.struct_size = sizeof(oncelog_partition_copy),
                                        .path = copy.path.c_str(),
                                        .log_start = copy.log_start,
                                        .log_end = copy.log_end,
                                        .segments = copy.segments};
  if (visit != nullptr) visit(context, &exported, lend_error(corruption).get());
  return corruption;
}

Status check_complete(const DataDirectoryCopy& copy, const std::string& data_dir) {
  if (copy.missing.empty()) return {};
  std::string message = "the copy is incomplete";
  for (const MissingPartition& missing : copy.missing)
    message += "; " + to_string(missing.name) + ": " + to_string(missing.reason);
  return make_error(copy.missing.front().reason.code, message)
      .with_cause_of(copy.missing.front().reason)
      .at(data_dir);
}

}  // namespace

extern "C" {

oncelog_error* oncelog_copy_partition(const char* path, const char* data_dir, uint32_t flags,
                                      oncelog_copy_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(path);
    ONCELOG_REQUIRE(data_dir);
    ONCELOG_TRY_ASSIGN(const CopyOptions options, import_copy_flags(flags));
    ONCELOG_TRY_ASSIGN(const auto io, make_offline_io());
    ONCELOG_TRY_ASSIGN(const auto copy, copy_partition_directory(*io, path, data_dir, options));
    return visit_copy(copy, visit, context);
  });
}

oncelog_error* oncelog_copy_data_dir(const char* path, const char* data_dir, uint32_t flags,
                                     oncelog_copy_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(path);
    ONCELOG_REQUIRE(data_dir);
    ONCELOG_TRY_ASSIGN(const CopyOptions options, import_copy_flags(flags));
    ONCELOG_TRY_ASSIGN(const auto io, make_offline_io());
    ONCELOG_TRY_ASSIGN(const auto copy, back_up_data_directory(*io, path, data_dir, options));
    Status status = check_complete(copy, data_dir);
    for (const PartitionCopy& partition : copy.partitions) {
      Status corruption = visit_copy(partition, visit, context);
      if (status.ok()) status = std::move(corruption);
    }
    return status;
  });
}

}  // extern "C"
}  // namespace oncelog::c
