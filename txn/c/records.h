// Converts records and batch headers between C and C++.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "oncelog/c.h"
#include "oncelog/record_batch.h"
#include "oncelog/record_read.h"

namespace oncelog::c {

/// Checks a record that is added to a batch of `batch_bytes`. The result borrows its bytes.
Result<RecordInput> import_record(const oncelog_record* record, std::size_t batch_bytes);
/// The same for all records of a batch.
Result<std::vector<RecordInput>> import_records(const oncelog_record* records, std::size_t count);
/// `options` is optional.
Result<RecordReadOptions> import_read_options(const oncelog_read_options* options,
                                              std::int32_t isolation);
RecordVisitor import_visitor(oncelog_record_visitor visit, void* context);
Result<ProducerIdentity> import_producer(std::int64_t id, std::int32_t epoch);

/// The result points into `headers`, which is replaced.
oncelog_record export_record(const RecordView& record, std::vector<oncelog_header>& headers);
oncelog_batch export_batch(const RecordBatchView& batch);

}  // namespace oncelog::c
