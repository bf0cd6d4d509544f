// Requests out of a stream of bytes.
#include "tools/broker/server/frame_reader.h"

#include <algorithm>
#include <new>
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

/// The kernel backs the pages of a large allocation only when they are written.
struct ChargedBytes {
  std::optional<RequestMemory::Charge> charge;
  std::unique_ptr<std::byte[]> bytes;  // NOLINT(modernize-avoid-c-arrays): a vector would zero them
};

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

bool FrameReader::begin_frame(std::size_t size) {
  const auto owner = std::make_shared<ChargedBytes>();
  // Not a new-expression, whose size check GCC 16 reports as duplicated branches.
  owner->bytes.reset(static_cast<std::byte*>(::operator new[](size, std::nothrow)));
  if (!owner->bytes) return false;
  charge_ = restricted_size_max_ ? nullptr : &owner->charge.emplace(memory_, account_, size);
  allowed_ = restricted_size_max_ ? size : 0;
  frame_ = {{owner, owner->bytes.get()}, size};
  return true;
}

FrameReader::Next FrameReader::next(Frame& frame) {
  if (!frame_.memory) {
    if (waiting() < kLengthBytes) return Next::kBytes;
    const std::size_t size = claimed_size();
    // A raw SASL token has no header.
    if (size < (restricted_size_max_ ? 1 : kSizeMin) || size > size_max()) return Next::kBad;
    if (!begin_frame(size)) return Next::kBad;
    begin_ += kLengthBytes;
    filled_ = 0;
  }
  while (filled_ < frame_.size) {
    if (filled_ == allowed_) allowed_ = charge_->extend(filled_);
    if (filled_ == allowed_) return Next::kMemory;
    if (waiting() == 0) return Next::kBytes;
    const std::size_t moved = std::min(waiting(), allowed_ - filled_);
    std::ranges::copy(std::span(input_).subspan(begin_, moved),
                      frame_.bytes().subspan(filled_).begin());
    begin_ += moved;
    filled_ += moved;
  }
  frame = std::exchange(frame_, {});
  return Next::kFrame;
}

std::span<std::byte> FrameReader::room() {
  if (is_in_place()) return frame_.bytes().first(allowed_).subspan(filled_);
  if (begin_ > 0) {
    std::ranges::copy(std::span(input_).first(end_).subspan(begin_), input_.begin());
    end_ -= std::exchange(begin_, 0);
  }
  input_.resize(end_ + input_bytes());
  return std::span(input_).subspan(end_);
}

void FrameReader::received(std::size_t bytes) {
  (is_in_place() ? filled_ : end_) += bytes;
}

}  // namespace oncelog::tools::broker
