// Decides how much zero-fill follows the batches of a segment.
//
// Two simpler ways to keep file metadata out of a sync do not work. With preallocation, the file
// system still records each block's first write. With recycled segment files, old valid batches
// after the log end would look like new ones.
#include "storage/writer/zero_ahead.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

constexpr std::int64_t kBlockBytes = 4096;
constexpr std::int64_t kLeadCommits = 16;  // about one commit in this many extends the file
constexpr std::int64_t kLeadBytesMin = 64 << 10;
constexpr std::int64_t kLeadBytesMax = 1 << 20;      // limits the zeros that one commit writes
constexpr std::int64_t kCommitBytesMax = 128 << 10;  // above this, writing twice costs more
constexpr std::int64_t kZeroBytes = 64 << 10;

}  // namespace

void ZeroAhead::restart(std::int64_t position) {
  file_end_ = position;
  commits_ = 0;
  commit_bytes_ = 0;
  disabled_ = false;
}

void ZeroAhead::on_write(std::int64_t end) {
  file_end_ = std::max(file_end_, end);
}

std::int64_t ZeroAhead::on_commit_write(std::int64_t end) {
  if (end <= file_end_) return 0;
  file_end_ = end;
  const bool wanted = commits_ >= options_.commits_before && commit_bytes_ <= kCommitBytesMax;
  if (!wanted || disabled_) return 0;
  const std::int64_t lead = std::clamp(kLeadCommits * commit_bytes_, kLeadBytesMin, kLeadBytesMax);
  const std::int64_t blocks = (end + lead + kBlockBytes - 1) / kBlockBytes;
  file_end_ = std::max(end, std::min(blocks * kBlockBytes, options_.file_bytes_max));
  return file_end_ - end;
}

void ZeroAhead::on_commit(std::int64_t bytes) {
  ++commits_;
  commit_bytes_ += (bytes - commit_bytes_) / 8;
}

void add_zeros(std::int64_t bytes, std::vector<Buffer>& buffers) {
  ONCELOG_ASSERT(bytes >= 0);
  // Never modified, so the kernel can back all of it with its shared zero page.
  static std::array<std::byte, kZeroBytes> zeros{};
  for (; bytes > 0; bytes -= kZeroBytes) {
    const auto part = static_cast<std::size_t>(std::min(bytes, kZeroBytes));
    buffers.emplace_back(std::span(zeros).first(part), nullptr);
  }
}

}  // namespace oncelog
