// C functions that list and verify partitions, and for their recorded losses.
#include <string>
#include <vector>

#include "oncelog/recorded_loss.h"

#include "txn/c/arguments.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/offline_io.h"

namespace oncelog::c {
namespace {

oncelog_finding export_finding(const VerifyFinding& finding) {
  const bool is_error = finding.severity == Severity::kError;
  return {.struct_size = sizeof(oncelog_finding),
          .file = finding.file.c_str(),
          .message = finding.what.c_str(),
          .position = finding.position,
          .offset = finding.offset,
          .severity = is_error ? ONCELOG_SEVERITY_ERROR : ONCELOG_SEVERITY_NOTE};
}

oncelog_verify_result export_report(const VerifyReport& report) {
  oncelog_verify_result result{.struct_size = sizeof(oncelog_verify_result),
                               .errors = static_cast<std::int64_t>(report.errors_dropped),
                               .notes = static_cast<std::int64_t>(report.notes_dropped),
                               .segments = report.segments,
                               .batches = report.batches,
                               .records = report.records,
                               .bytes = report.bytes,
                               .log_start = report.log_start,
                               .log_end = report.log_end};
  for (const VerifyFinding& finding : report.findings)
    ++(finding.severity == Severity::kError ? result.errors : result.notes);
  return result;
}

Status visit_losses(const Result<std::vector<RecordedLoss>>& losses, oncelog_loss_visitor visit,
                    void* context) {
  if (!losses.ok() || visit == nullptr) return losses.status();
  for (const RecordedLoss& loss : *losses)
    visit(context, loss.first_offset, loss.last_offset, to_string(loss).c_str());
  return {};
}

}  // namespace

extern "C" {

oncelog_error* oncelog_verify(const char* path, const oncelog_config* config,
                              oncelog_finding_visitor visit, void* context,
                              oncelog_verify_result* result) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(path);
    ONCELOG_REQUIRE(result);
    ONCELOG_TRY(check_struct("result", result));
    ONCELOG_TRY_ASSIGN(const VerifyOptions options, verify_options(config));
    ONCELOG_TRY_ASSIGN(const auto io, make_offline_io());
    ONCELOG_TRY_ASSIGN(const VerifyReport report, verify_partition(io->files(), path, options));
    for (const VerifyFinding& finding : report.findings) {
      const oncelog_finding exported = export_finding(finding);
      if (visit != nullptr) visit(context, &exported);
    }
    export_struct(export_report(report), result);
    return {};
  });
}

oncelog_error* oncelog_list_partitions(const char* path, oncelog_text_visitor visit,
                                       void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(path);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY_ASSIGN(const auto io, make_offline_io());
    ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(io->files(), path));
    for (const std::string& partition : listing.partitions)
      visit(context, partition.c_str());
    // They are named like partitions, so a caller that verifies each path must learn of them.
    for (const std::string& partition : listing.unreadable)
      visit(context, partition.c_str());
    return {};
  });
}

oncelog_error* oncelog_list_losses(const char* path, oncelog_loss_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(path);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY_ASSIGN(const auto io, make_offline_io());
    return visit_losses(list_recorded_losses(io->files(), path), visit, context);
  });
}

oncelog_error* oncelog_accept_losses(const char* path, oncelog_loss_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(path);
    ONCELOG_TRY_ASSIGN(const auto io, make_offline_io());
    return visit_losses(accept_recorded_losses(io->files(), path), visit, context);
  });
}

}  // extern "C"
}  // namespace oncelog::c
