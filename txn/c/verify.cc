// The C function for offline verification.
#include "oncelog/io.h"

#include "txn/c/arguments.h"
#include "txn/c/config.h"
#include "txn/c/error.h"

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
    ONCELOG_TRY_ASSIGN(const auto io, make_system_io({.backend = IoBackend::kPosix}));
    ONCELOG_TRY_ASSIGN(const VerifyReport report, verify_partition(io->files(), path, options));
    for (const VerifyFinding& finding : report.findings) {
      const oncelog_finding exported = export_finding(finding);
      if (visit != nullptr) visit(context, &exported);
    }
    export_struct(export_report(report), result);
    return {};
  });
}

}  // extern "C"
}  // namespace oncelog::c
