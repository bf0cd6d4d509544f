// Stores consecutive batches in pieces, and merges them into the reads of a segment.
#include "txn/offline/batch_cache.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "storage/io/read_only_file.h"
#include "txn/offline/offline_state.h"

namespace oncelog {
namespace {

class SegmentWithBatchCache final : public ReadOnlyFile {
 public:
  SegmentWithBatchCache(std::shared_ptr<File> file, const BatchCache& cache,
                        const SidecarSegment& segment)
      : file_(std::move(file)), cache_(cache), segment_(segment) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    bool has_used_cache = false;
    std::span<std::byte> rest = into;
    while (!rest.empty()) {
      const std::span<const std::byte> cached = cache_.find(segment_.base_offset, position);
      std::size_t count = std::min(cached.size(), rest.size());
      std::copy_n(cached.begin(), count, rest.begin());
      has_used_cache = has_used_cache || count > 0;
      if (count == 0) {
        const std::int64_t gap = cache_.next_position(segment_.base_offset, position) - position;
        const auto part = rest.first(static_cast<std::size_t>(std::min(gap, std::ssize(rest))));
        ONCELOG_TRY_ASSIGN(count, file_->read_at(position, part));
        if (count == 0) break;
      }
      position += static_cast<std::int64_t>(count);
      rest = rest.subspan(count);
    }
    if (has_used_cache) ONCELOG_TRY(confirm_segment(*file_, segment_));
    return into.size() - rest.size();
  }
  Result<FileStat> stat() override { return file_->stat(); }
  const std::string& path() const noexcept override { return file_->path(); }

 private:
  const std::shared_ptr<File> file_;
  const BatchCache& cache_;
  const SidecarSegment& segment_;
};

}  // namespace

void BatchCache::add(Offset segment_base, std::int64_t position,
                     std::span<const std::byte> batches) {
  constexpr std::size_t kPieceBytes = 256 << 10;
  if (!pieces_.empty()) {
    const auto& [place, bytes] = *pieces_.rbegin();
    if (std::pair(segment_base, position) <
        std::pair(place.first, place.second + std::ssize(bytes)))
      return;
  }
  const bool is_continued = !find(segment_base, position - 1).empty() &&
                            pieces_.rbegin()->second.size() + batches.size() <= kPieceBytes;
  std::vector<std::byte>& piece =
      is_continued ? pieces_.rbegin()->second : pieces_[{segment_base, position}];
  piece.insert(piece.end(), batches.begin(), batches.end());
  for (bytes_ += batches.size(); bytes_ > kBytesMax; pieces_.erase(pieces_.begin()))
    bytes_ -= pieces_.begin()->second.size();
}

std::span<const std::byte> BatchCache::find(Offset segment_base, std::int64_t position) const {
  const auto after = pieces_.upper_bound({segment_base, position});
  if (after == pieces_.begin()) return {};
  const auto& [place, bytes] = *std::prev(after);
  if (place.first != segment_base || position - place.second >= std::ssize(bytes)) return {};
  return std::span(bytes).subspan(static_cast<std::size_t>(position - place.second));
}

std::int64_t BatchCache::next_position(Offset segment_base, std::int64_t position) const {
  const auto after = pieces_.upper_bound({segment_base, position});
  return after != pieces_.end() && after->first.first == segment_base ? after->first.second
                                                                      : INT64_MAX;
}

std::shared_ptr<File> with_batch_cache(std::shared_ptr<File> file, const BatchCache& cache,
                                       const SidecarSegment& segment) {
  return std::make_shared<SegmentWithBatchCache>(std::move(file), cache, segment);
}

Status confirm_cached_batch(File& segment, std::int64_t position,
                            std::span<const std::byte> batch) {
  SidecarSegment ending_there;
  ending_there.last_batch_position = position;
  ending_there.size = position + std::ssize(batch);
  std::ranges::copy(batch.first(std::min(batch.size(), ending_there.last_batch_header.size())),
                    ending_there.last_batch_header.begin());
  return confirm_segment(segment, ending_there);
}

}  // namespace oncelog
