// Has Apache Kafka's own storage code load a partition directory, and reports what it serves.
//
// The environment variable ONCELOG_KAFKA_LOADER names the Unix socket of the Java side, the class
// LoaderServer in tests/kafka, which also documents the messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/torture/kafka/directory_image.h"

namespace oncelog::torture::kafka {

struct LoaderConfig {
  std::int64_t index_interval_bytes = 4096;
  std::int64_t segment_index_bytes = 10485760;
  TimestampMs now_ms = 0;
  std::int64_t producer_expiration_ms = 86400000;
};

struct ServedBatch {
  Offset base_offset = 0;
  Offset last_offset = 0;
  std::vector<std::byte> bytes;
};

/// The log as Kafka serves it, with the high watermark at the log end.
struct Loaded {
  std::string refusal;  ///< Kafka's exception. If it is set, the other members are not.
  Offset log_start = 0;
  Offset log_end = 0;
  std::vector<ServedBatch> batches;  ///< fetched from the log start offset
  std::vector<Offset> committed;     ///< the records that a read_committed consumer gets
  FileMap files;                     ///< the partition's files after Kafka has closed the log
};

/// Whether ONCELOG_KAFKA_LOADER is set.
bool has_loader();

/// Fails if the loader cannot be reached. A directory that Kafka refuses is a result, not an error.
/// THREADS  any.
Result<Loaded> load(const DirectoryImage& image, const LoaderConfig& config);

/// The image without its indexes, snapshots and recovery point, so that Kafka rebuilds them.
DirectoryImage without_derived_files(DirectoryImage image);

}  // namespace oncelog::torture::kafka
