// Fills a log with records that have keys.
#include "tools/bench/workloads/keyed_log.h"

#include <string>
#include <utility>

#include "oncelog/record_batch.h"

#include "tools/bench/workloads/record_values.h"

namespace oncelog::tools::bench {

Status fill_keyed_log(Log& log, std::int64_t bytes, std::int64_t value_bytes) {
  constexpr std::int64_t kBatchBytes = 64 << 10;
  constexpr std::int64_t kFewKeys = 1000;
  RecordValues values(value_bytes);
  const std::int64_t all = bytes / (value_bytes + 20);
  const std::int64_t records = kBatchBytes / (value_bytes + 20);
  for (std::int64_t next = 0; next < all;) {
    RecordBatchBuilder batch;
    for (std::int64_t i = 0; i < records; ++i, ++next) {
      const std::string key = std::to_string(next % 2 == 0 ? next : next % kFewKeys);
      batch.add({.timestamp_ms = 0, .key = key, .value = values.next()});
    }
    ONCELOG_TRY(log.append(std::move(batch).finish()));
  }
  ONCELOG_TRY(log.roll());
  return log.flush();
}

}  // namespace oncelog::tools::bench
