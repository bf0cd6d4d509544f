// The uncompressed size stands for that in any codec, and max.message.bytes caps it.
#include "tools/broker/handlers/records/batch_growth.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "oncelog/record_batch.h"

namespace oncelog::tools::broker {

bool may_grow(std::span<const std::byte> batch, const Log& log) {
  const Result<RecordBatchView> view = RecordBatchView::parse(batch);
  if (!view.ok() || view->header().codec_bits() == 0) return false;
  const std::optional<Codec> codec = log.options().compression;
  return view->header().has_delete_horizon() ||
         (codec && static_cast<int>(*codec) != view->header().codec_bits());
}

std::size_t rebuilt_bytes(std::span<const std::byte> batch, const Log& log) {
  constexpr std::int64_t kMeasuredBytesMax = 8 << 20;  // bounds the memory of each worker
  const std::int64_t bytes_max = log.options().message_bytes_max;
  const Result<RecordBatchView> view = RecordBatchView::parse(batch);
  if (!view.ok()) return 0;
  Result<RecordReader> reader =
      RecordReader::open(*view, {.batch_bytes_max = std::min(bytes_max, kMeasuredBytesMax)});
  if (!reader.ok()) return static_cast<std::size_t>(bytes_max);
  return std::move(reader).value().release_storage().size();
}

}  // namespace oncelog::tools::broker
