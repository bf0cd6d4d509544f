// Chooses where the pieces of a large append end.
#include "storage/writer/split_append.h"

#include <algorithm>
#include <utility>

#include "oncelog/record_batch.h"

#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"

namespace oncelog {

SplitAppend::SplitAppend(Buffer batches) : batches_(std::make_shared<Buffer>(std::move(batches))) {}

Buffer SplitAppend::next_piece(std::int64_t bytes_max) {
  ONCELOG_ASSERT(!is_done() && bytes_max > 0);
  const std::size_t limit = position_ + static_cast<std::size_t>(bytes_max);
  if (position_ == batch_end_) {
    batch_end_ = end_of_batch_at(position_);
    while (batch_end_ < batches_->size() && end_of_batch_at(batch_end_) <= limit)
      batch_end_ = end_of_batch_at(batch_end_);
  }
  const std::size_t begin = std::exchange(position_, std::min(batch_end_, limit));
  return slice(begin, position_);
}

std::size_t SplitAppend::end_of_batch_at(std::size_t position) const {
  const std::span<const std::byte> rest = batches_->bytes().subspan(position);
  ONCELOG_ASSERT(rest.size() >= kBatchLogOverheadBytes);
  const std::size_t size = std::size_t{kBatchLogOverheadBytes} +
                           load_be<std::uint32_t>(rest, batch_field::kBatchLength.offset);
  ONCELOG_ASSERT(size <= rest.size());
  return position + size;
}

Buffer SplitAppend::slice(std::size_t begin, std::size_t end) const {
  return {batches_->mutable_bytes().subspan(begin, end - begin), [owner = batches_] {}};
}

}  // namespace oncelog
