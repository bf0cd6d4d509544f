// Logs of keys and values for tests of compaction, and what consumers see of them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/txn/log_support.h"

namespace oncelog::testing {

struct KeyValue {
  std::optional<std::string> key;
  std::optional<std::string> value;  ///< nothing: a delete
  friend bool operator==(const KeyValue&, const KeyValue&) = default;
};

inline constexpr std::int64_t kMinute = 60'000;

/// What a consumer is given, by offset.
using Contents = std::map<Offset, KeyValue>;

/// Options of a compacted log: segments of up to 2 KiB, nothing goes by age or size.
LogOptions compacted_options();
/// A client batch; count, value and codec of `spec` count, but for the records.
Buffer make_keyed(const std::vector<KeyValue>& records, const BatchSpec& spec = {});
/// Appends one record without a producer.
Offset put(Log& log, const std::string& key, const std::optional<std::string>& value);

Contents contents_of(const Log& log, Isolation isolation = Isolation::kReadCommitted);
std::vector<Offset> offsets_of(const Contents& contents);
/// The newest value of each key; of deleted ones nothing.
using Table = std::map<std::string, std::string>;
Table table_of(const Contents& contents);

/// A pass that is expected to come to its end.
CompactionResult must_compact(Log& log);

/// Of the segments.
std::vector<Offset> bases_of(const Log& log);
/// Batches of a log, from headers alone.
std::vector<BatchHeader> headers_of(const Log& log);

}  // namespace oncelog::testing
