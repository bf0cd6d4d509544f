// C functions for retention, compaction, backups and scrubs.
#include "txn/c/arguments.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
namespace {

oncelog_compaction_result export_compaction(const CompactionResult& result) {
  return {.struct_size = sizeof(oncelog_compaction_result),
          .cleaned_from = result.cleaned_from,
          .cleaned_to = result.cleaned_to,
          .cleanable_to = result.cleanable_to,
          .segments_read = static_cast<std::int64_t>(result.segments_read),
          .segments_written = static_cast<std::int64_t>(result.segments_written),
          .bytes_read = result.bytes_read,
          .bytes_written = result.bytes_written,
          .records_read = result.records_read,
          .records_written = result.records_written,
          .records_without_key = result.records_without_key,
          .skipped = static_cast<std::int64_t>(result.skipped.size())};
}

oncelog_finding export_skip(const CompactionResult::Skip& skip) {
  return {.struct_size = sizeof(oncelog_finding),
          .file = "",
          .message = skip.what.c_str(),
          .position = -1,
          .offset = skip.offset,
          .severity = ONCELOG_SEVERITY_ERROR};
}

oncelog_finding export_scrub_finding(const ScrubFinding& finding) {
  return {.struct_size = sizeof(oncelog_finding),
          .file = finding.file.c_str(),
          .message = finding.what.c_str(),
          .position = finding.position,
          .offset = finding.offset,
          .severity = finding.repaired ? ONCELOG_SEVERITY_NOTE : ONCELOG_SEVERITY_ERROR};
}

oncelog_scrub_result export_scrub(const ScrubReport& report) {
  oncelog_scrub_result result{.struct_size = sizeof(oncelog_scrub_result),
                              .errors = 0,
                              .repaired = 0,
                              .segments = report.segments,
                              .batches = report.batches,
                              .bytes = report.bytes,
                              .next_offset = report.next_offset,
                              .finished = report.finished ? 1 : 0};
  for (const ScrubFinding& finding : report.findings)
    ++(finding.repaired ? result.repaired : result.errors);
  return result;
}

Result<ScrubOptions> import_scrub_options(const oncelog_scrub_options* options, void* context) {
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("options", options));
  ONCELOG_TRY(check_range("from", given.from, 0));
  ScrubOptions checked{.from = given.from};
  if (given.on_read != nullptr) {
    checked.on_read = [on_read = given.on_read, context](std::int64_t bytes) {
      return on_read(context, bytes) != 0;
    };
  }
  return checked;
}

}  // namespace

extern "C" {

oncelog_error* oncelog_log_roll(oncelog_log* log, int64_t* base_offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return export_value(log->log->roll(), base_offset);
  });
}

oncelog_error* oncelog_log_apply_retention(oncelog_log* log, int64_t* count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return export_count(log->log->apply_retention(), count);
  });
}

oncelog_error* oncelog_log_expire_producers(oncelog_log* log, int64_t* count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return export_count(log->log->expire_producers(), count);
  });
}

oncelog_error* oncelog_log_backup(oncelog_log* log, const char* data_dir, int64_t* log_end) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(data_dir);
    return export_value(log->log->checkpoint_to(data_dir), log_end);
  });
}

oncelog_error* oncelog_log_compact(oncelog_log* log, uint32_t flags, oncelog_finding_visitor visit,
                                   void* context, oncelog_compaction_result* result) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_flags(flags, ONCELOG_COMPACT_ONLY_IF_DUE | ONCELOG_COMPACT_DROP_UNDECODABLE));
    ONCELOG_TRY(check_struct("result", result));
    const CompactionOptions options{
        .only_if_due = (flags & ONCELOG_COMPACT_ONLY_IF_DUE) != 0,
        .drop_undecodable = (flags & ONCELOG_COMPACT_DROP_UNDECODABLE) != 0};
    ONCELOG_TRY_ASSIGN(const auto compacted, log->log->compact(options));
    for (const CompactionResult::Skip& skip : compacted.skipped) {
      const oncelog_finding finding = export_skip(skip);
      if (visit != nullptr) visit(context, &finding);
    }
    export_struct(export_compaction(compacted), result);
    return {};
  });
}

oncelog_error* oncelog_log_scrub(oncelog_log* log, const oncelog_scrub_options* options,
                                 oncelog_finding_visitor visit, void* context,
                                 oncelog_scrub_result* result) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(result);
    ONCELOG_TRY(check_struct("result", result));
    ONCELOG_TRY_ASSIGN(const ScrubOptions checked, import_scrub_options(options, context));
    ONCELOG_TRY_ASSIGN(const ScrubReport report, log->log->scrub(checked));
    for (const ScrubFinding& finding : report.findings) {
      const oncelog_finding exported = export_scrub_finding(finding);
      if (visit != nullptr) visit(context, &exported);
    }
    export_struct(export_scrub(report), result);
    return {};
  });
}

}  // extern "C"
}  // namespace oncelog::c
