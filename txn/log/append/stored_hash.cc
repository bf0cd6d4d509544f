// Fetches by the last offset, because the log start offset may be inside the batch.
#include "txn/log/append/stored_hash.h"

#include <algorithm>
#include <string>

#include "oncelog/fetch.h"

#include "storage/format/record.h"
#include "txn/log/read/resident_file.h"

namespace oncelog {
namespace {

bool has_placeholder_of(const BatchHeader& stored, const RecentBatch& batch) {
  return stored.last_offset() == batch.last_offset && stored.producer_id == batch.producer_id &&
         placeholder_of(stored) == batch.hash;
}

}  // namespace

DecompressLimits limits_for_originals(const LogMetadata& metadata) {
  DecompressLimits limits;
  limits.batch_bytes_max =
      std::max(limits.batch_bytes_max, metadata.copy_options().decompressed_bytes_max);
  return limits;
}

Result<ContentHash> read_stored_hash(const LogReader& reader, const LogMetadata& metadata,
                                     const RecentBatch& batch) {
  FetchBuffer buffer;
  DiskAccess access;
  const FetchRequest request{
      .offset = batch.last_offset, .bytes_max = 1, .isolation = Isolation::kLogEnd};
  ONCELOG_TRY_ASSIGN(const FetchPage page, reader.fetch(request, buffer, access));
  if (!page.batches().empty() && has_placeholder_of(page.batches().front().header(), batch)) {
    const RecordBatchView& stored = page.batches().front();
    ONCELOG_TRY_ASSIGN(const PlainRecords records,
                       plain_records(stored, limits_for_originals(metadata)));
    const ContentHash hash = hash_content(stored.header(), records.bytes);
    if (hash != kNoContentHash) return hash;
  }
  return make_error(ErrorCode::kNotFound,
                    "no complete batch of producer " + std::to_string(batch.producer_id) +
                        " ends at offset " + std::to_string(batch.last_offset));
}

}  // namespace oncelog
