// Requests out of a stream of bytes.
#include "tools/broker/server/frame_reader.h"

#include <algorithm>
#include <utility>

#include "tools/broker/protocol/messages/produce.h"
#include "tools/broker/requests/frame.h"
#include "tools/broker/server/request_buffer.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kInputBytes = 16 << 10;
constexpr std::size_t kRestrictedInputBytes = 512;
/// The smallest header: api, version, correlation, no client id.
constexpr std::size_t kSizeMin = 10;
constexpr std::size_t kApiKeyBytes = 2;

std::size_t big_endian_of(std::span<const std::byte> bytes) {
  std::size_t number = 0;
  for (const std::byte byte : bytes)
    number = number << 8 | std::to_integer<std::size_t>(byte);
  return number;
}

}  // namespace

struct FrameReader::Storage {
  explicit Storage(std::size_t size) : buffer(size > RequestMemory::kOrdinaryBytesMax) {}

  std::optional<RequestMemory::Charge> charge;
  RequestBuffer buffer;
};

std::size_t FrameReader::input_bytes() const {
  return restricted_size_max_ ? kRestrictedInputBytes : kInputBytes;
}

std::size_t FrameReader::claimed_size() const {
  return big_endian_of(std::span(input_).subspan(begin_, kLengthBytes));
}

void FrameReader::shrink() {
  if (waiting() > 0) return;
  input_ = std::vector<std::byte>();
  begin_ = end_ = 0;
}

void FrameReader::begin_frame(std::size_t size) {
  begin_ += kLengthBytes;
  storage_ = std::make_shared<Storage>(size);
  frame_.size = size;
  filled_ = allocated_ = 0;
  allowed_ = restricted_size_max_ ? size : 0;
  if (restricted_size_max_) return;
  const std::size_t api = big_endian_of(std::span(input_).subspan(begin_, kApiKeyBytes));
  frame_.charge =
      &storage_->charge.emplace(memory_, account_, size, std::cmp_equal(api, kProduceKey));
}

/// Allocates only the granted bytes, because the allocator reuses pages that are already resident.
bool FrameReader::allocate() {
  if (!storage_->buffer.grow(allowed_, filled_)) return false;
  frame_.memory = {storage_, storage_->buffer.bytes().data()};
  allocated_ = allowed_;
  return true;
}

FrameReader::Next FrameReader::next(Frame& frame) {
  if (!storage_) {
    if (waiting() < kLengthBytes) return Next::kBytes;
    const std::size_t size = claimed_size();
    // A raw SASL token has no header.
    if (size < (restricted_size_max_ ? 1 : kSizeMin) || size > size_max()) return Next::kBad;
    if (!restricted_size_max_ && waiting() < kLengthBytes + kApiKeyBytes) return Next::kBytes;
    begin_frame(size);
  }
  while (filled_ < frame_.size) {
    if (filled_ == allowed_) allowed_ = frame_.charge->extend(filled_);
    if (filled_ == allowed_) return Next::kMemory;
    if (allowed_ > allocated_ && !allocate()) return Next::kOutOfMemory;
    if (waiting() == 0) return Next::kBytes;
    const std::size_t moved = std::min(waiting(), allowed_ - filled_);
    std::ranges::copy(std::span(input_).subspan(begin_, moved), frame_.memory.get() + filled_);
    begin_ += moved;
    filled_ += moved;
  }
  storage_ = nullptr;
  frame = std::exchange(frame_, {});
  return Next::kFrame;
}

std::span<std::byte> FrameReader::room() {
  if (is_in_place()) return std::span(frame_.memory.get(), allowed_).subspan(filled_);
  if (begin_ > 0) {
    std::ranges::copy(std::span(input_).first(end_).subspan(begin_), input_.begin());
    end_ -= std::exchange(begin_, 0);
  }
  input_.reserve(end_ + input_bytes());  // `resize` alone would double the capacity
  input_.resize(end_ + input_bytes());
  return std::span(input_).subspan(end_);
}

void FrameReader::received(std::size_t bytes) {
  (is_in_place() ? filled_ : end_) += bytes;
}

}  // namespace oncelog::tools::broker
