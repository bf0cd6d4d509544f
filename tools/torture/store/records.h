// Encodes the model's records as batches, and reads a log back into the model's terms.
#pragma once

#include <string>

#include "oncelog/log.h"
#include "oncelog/record_batch.h"

#include "tools/torture/store/store_model.h"

namespace oncelog::torture::store_level {

std::string key_of(const ModelRecord& record);
std::string value_of(const ModelRecord& record);
Buffer batch_of(const ModelRecord& record, const RecordBatchOptions& options, TimestampMs now_ms);

std::string data_directory_of(const Log& log);
/// The id is 0 for a tombstone or a malformed value.
ObservedRecord observe(const RecordView& record);
/// Reads the log from `from` on. Errors: those of Log::fetch, and kDamaged for a malformed value.
Result<ObservedLog> observe(const Log& log, Offset from = 0);
/// Fetches once from `from` on, as a follower does. `end` is the next offset to fetch.
Result<ObservedLog> observe_as_follower(const Log& log, Offset from);

}  // namespace oncelog::torture::store_level
