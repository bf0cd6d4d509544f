// Requests out of a stream of bytes.
#include "tools/broker/server/frame_reader.h"

#include <algorithm>
#include <utility>

#include "tools/broker/requests/frame.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kInputBytes = 16 << 10;
constexpr std::size_t kRestrictedInputBytes = 512;
/// The smallest header: api, version, correlation, no client id.
constexpr std::size_t kSizeMin = 10;

std::size_t length_of(std::span<const std::byte> bytes) {
  std::size_t length = 0;
  for (const std::byte byte : bytes.first(kLengthBytes))
    length = length << 8 | std::to_integer<std::size_t>(byte);
  return length;
}

Frame allocate_frame(std::size_t size) {
  return {std::make_shared<std::byte[]>(size), size};  // NOLINT(modernize-avoid-c-arrays)
}

}  // namespace

std::size_t FrameReader::input_bytes() const {
  return restricted_size_max_ ? kRestrictedInputBytes : kInputBytes;
}

std::size_t FrameReader::claimed_size() const {
  return length_of(std::span(input_).subspan(begin_));
}

void FrameReader::shrink() {
  if (waiting() > 0) return;
  input_ = std::vector<std::byte>();
  begin_ = end_ = 0;
}

FrameReader::Next FrameReader::next(Frame& frame) {
  if (!frame_.memory) {
    if (waiting() < kLengthBytes) return Next::kBytes;
    const std::size_t size = claimed_size();
    // A raw SASL token has no header.
    if (size < (restricted_size_max_ ? 1 : kSizeMin) || size > size_max()) return Next::kBad;
    frame_ = restricted_size_max_ ? allocate_frame(size) : memory_.take(size);
    if (!frame_.memory) return Next::kMemory;
    begin_ += kLengthBytes;
    filled_ = 0;
  }
  const std::size_t moved = std::min(waiting(), frame_.size - filled_);
  std::copy_n(input_.begin() + static_cast<std::ptrdiff_t>(begin_), moved,
              frame_.bytes().begin() + static_cast<std::ptrdiff_t>(filled_));
  begin_ += moved;
  filled_ += moved;
  if (begin_ == end_) {
    input_.clear();
    begin_ = end_ = 0;
  }
  if (filled_ < frame_.size) return Next::kBytes;
  frame = std::exchange(frame_, {});
  return Next::kFrame;
}

std::span<std::byte> FrameReader::room() {
  if (frame_.memory && frame_.size - filled_ >= input_bytes())
    return frame_.bytes().subspan(filled_);
  if (begin_ > 0) {
    input_.erase(input_.begin(), input_.begin() + static_cast<std::ptrdiff_t>(begin_));
    end_ -= std::exchange(begin_, 0);
  }
  input_.resize(end_ + input_bytes());
  return std::span(input_).subspan(end_);
}

void FrameReader::received(std::size_t bytes) {
  const bool in_place = frame_.memory && frame_.size - filled_ >= input_bytes();
  (in_place ? filled_ : end_) += bytes;
}

}  // namespace oncelog::tools::broker
