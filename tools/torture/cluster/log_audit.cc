// A compacted log is checked by its records, and any other by its offsets.
#include "tools/torture/cluster/log_audit.h"

#include <utility>

namespace oncelog::tools::broker::simulation {

LogAudit::LogAudit(RunContext& run, Ledger& ledger, Subject subject, Invariant guarantee)
    : run_(run),
      ledger_(ledger),
      subject_(std::move(subject)),
      guarantee_(guarantee),
      is_compacted_(ledger.is_compacted(subject_.name)),
      expected_(subject_.start) {}

void LogAudit::add(const RecordBatchView& batch) {
  const BatchHeader& header = batch.header();
  if (header.last_offset() < subject_.start || header.base_offset >= subject_.end) return;
  ledger_.observe(subject_.name, batch, subject_.node, guarantee_);
  check_reaches(header.base_offset);
  expected_ = header.next_offset();
  if (!is_compacted_) return;
  const Result<Records> read = read_records(batch);
  if (!read.ok()) return;
  for (const RecordView& record : read->records)
    records_.insert(record.offset);
}

void LogAudit::check_reaches(Offset offset) {
  if (is_compacted_) return;
  run_.check(Invariant::kHole, offset <= expected_, [&] {
    return text("the {} of {} on broker {} has no batch at {}", subject_.kind,
                to_string(subject_.name), subject_.node, expected_);
  });
}

void LogAudit::finish() {
  check_reaches(subject_.end);
  if (!is_compacted_) return;
  for (const Offset offset : ledger_.live_offsets(subject_.name)) {
    if (offset < subject_.start || offset >= subject_.end) continue;
    run_.check(Invariant::kAcknowledgedLost, records_.contains(offset), [&] {
      return text("the {} of {} on broker {} lacks offset {}, which compaction must keep",
                  subject_.kind, to_string(subject_.name), subject_.node, offset);
    });
  }
}

}  // namespace oncelog::tools::broker::simulation
