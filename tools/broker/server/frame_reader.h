// Splits the bytes of a socket into requests.
//
// FORMAT  int32 length, then as many bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "tools/broker/requests/request_memory.h"

namespace oncelog::tools::broker {

/// THREADS  one.
class FrameReader {
 public:
  enum class Next : std::uint8_t {
    kFrame,        ///< a request is complete
    kBytes,        ///< more bytes are needed
    kMemory,       ///< the request must wait for memory
    kBad,          ///< the length is not that of a request
    kOutOfMemory,  ///< the allocation of granted memory failed
  };

  /// `memory` outlives this.
  FrameReader(RequestMemory& memory, std::size_t size_max) : memory_(memory), size_max_(size_max) {}

  /// For a client that is not authenticated: requests are limited to `size_max`, are read through a
  /// small buffer, and neither use nor wait for the request memory.
  void restrict_to(std::size_t size_max) { restricted_size_max_ = size_max; }
  void lift_restriction() { restricted_size_max_.reset(); }
  std::size_t size_max() const { return restricted_size_max_.value_or(size_max_); }

  Next next(Frame& frame);
  /// Posts `granted` when `next` can continue. REQUIRES: it has returned kMemory.
  void wait_for_memory(Loop& loop, Loop::Task granted) const {
    frame_.charge->wait(loop, std::move(granted));
  }
  /// Call it once, when the connection has closed.
  void abandon() { memory_.abandon(*account_); }
  /// The length that the next request claims. REQUIRES: `next` has returned kBad.
  std::size_t claimed_size() const;
  /// Frees the read buffer if it is empty.
  void shrink();
  /// Where the next bytes go: for most of a large request that is its own place.
  std::span<std::byte> room();
  /// How many were put there.
  void received(std::size_t bytes);
  /// Whether no part of another request has been received.
  bool is_empty() const { return waiting() == 0 && !storage_; }
  /// The length of the incomplete request, and the bytes of it that have been received.
  std::size_t held() const { return frame_.size; }
  std::size_t received_bytes() const { return filled_; }

 private:
  struct Storage;

  std::size_t waiting() const { return end_ - begin_; }
  std::size_t input_bytes() const;
  void begin_frame(std::size_t size);
  bool allocate();
  bool is_in_place() const { return frame_.memory && allowed_ - filled_ >= input_bytes(); }

  RequestMemory& memory_;
  const std::size_t size_max_;
  std::optional<std::size_t> restricted_size_max_;
  std::vector<std::byte> input_;  // [begin_, end_) is received, but not consumed
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::shared_ptr<Storage> storage_;  // of the incomplete request
  Frame frame_;                       // has only `allocated_` bytes of memory until it is complete
  std::size_t filled_ = 0;
  std::size_t allowed_ = 0;  // of the frame's bytes
  std::size_t allocated_ = 0;
  const std::shared_ptr<RequestMemory::Account> account_ =
      std::make_shared<RequestMemory::Account>();
};

}  // namespace oncelog::tools::broker
