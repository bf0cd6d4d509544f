// The memory of one request, which grows as its bytes arrive.
#pragma once

#include <cstddef>
#include <span>

namespace oncelog::tools::broker {

/// A large request has pages of its own, and returns them to the kernel. The allocator would keep
/// its steps for each thread that has ever received one.
class RequestBuffer {
 public:
  explicit RequestBuffer(bool is_large) : is_large_(is_large) {}
  RequestBuffer(const RequestBuffer&) = delete;
  RequestBuffer& operator=(const RequestBuffer&) = delete;
  ~RequestBuffer();

  /// Keeps the first `filled` bytes, which may move. False if there is no memory.
  bool grow(std::size_t size, std::size_t filled);
  std::span<std::byte> bytes() const { return bytes_; }

 private:
  const bool is_large_;
  std::span<std::byte> bytes_;
};

}  // namespace oncelog::tools::broker
