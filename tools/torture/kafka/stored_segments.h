// Checks of a partition's files as they are stored, before any recovery.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/types.h"

#include "tools/torture/kafka/directory_image.h"

namespace oncelog::torture::kafka {

struct StoredSegment {
  Offset base_offset = 0;
  std::vector<RecordBatchView> batches;  ///< up to the first invalid one
  std::size_t trailing_bytes = 0;
};

/// The `.log` files in offset order. The batches point into `files`.
std::vector<StoredSegment> stored_segments(const FileMap& files);

/// Whether a CRC-valid batch starts below its predecessor's end. The base offset is outside the
/// CRC, so power loss can zero it alone. No writer can prevent that, and Kafka does not recover
/// from it.
bool has_torn_base_offset(const std::vector<StoredSegment>& segments);

/// The base offset of the first segment that has invalid bytes and is followed by a segment with
/// batches, which Kafka would delete; or kNoOffset.
Offset first_torn_sealed_segment(const std::vector<StoredSegment>& segments);

/// A clean-shutdown marker or a recovery point tells Kafka to use a segment's files unchecked.
/// Describes the first such file that is wrong, or returns an empty string.
std::string wrong_trusted_file(const DirectoryImage& image,
                               const std::vector<StoredSegment>& segments);

}  // namespace oncelog::torture::kafka
