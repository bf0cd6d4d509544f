// Converts records and batch headers between C and C++.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "oncelog/c.h"
#include "oncelog/record_batch.h"

namespace oncelog::c {

/// Checks a record that is added to a batch of `batch_bytes`. The result borrows its bytes.
Result<RecordInput> import_record(const oncelog_record* record, std::size_t batch_bytes);
Result<ProducerIdentity> import_producer(std::int64_t id, std::int32_t epoch);

/// The result points into `headers`, which is replaced.
oncelog_record export_record(const RecordView& record, std::vector<oncelog_header>& headers);
oncelog_batch export_batch(const RecordBatchView& batch);

}  // namespace oncelog::c
