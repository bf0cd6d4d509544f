// What a process says before it is killed: frames in memory that outlives it.
//
// FORMAT  the number of bytes that are whole (8), then frames: kind 4, length 4, payload, padded to
// 8 bytes. The writer raises the number behind each frame, so that a frame is there whole or not
// at all, wherever SIGKILL falls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::torture {

enum class FrameKind : std::uint32_t {
  kEvent,      ///< an encoded Event; the others: see messages.h
  kCopy,       ///< a batch that a client keeps, about to be sent
  kRecovered,  ///< the logs as recovery left them, checked: the world goes on from there
  kViolation,  ///< a broken promise
  kClosed,     ///< everything was closed cleanly
  kCall,       ///< of transactions: a TxnCall, from the parent
  kAnswer,     ///< and what came of it
  kChecked,    ///< the CheckCounts of checks that have just been made
};

struct Frame {
  FrameKind kind = FrameKind::kEvent;
  std::span<const std::byte> payload;  ///< valid until the channel is cleared
};

/// Shared by a process and the children that it forks. One writer at a time; `frames` and `clear`
/// only while nobody writes.
class Channel {
 public:
  static Result<Channel> make(std::size_t bytes);
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;
  Channel(Channel&& other) noexcept
      : memory_(std::exchange(other.memory_, nullptr)), bytes_(other.bytes_) {}
  Channel& operator=(Channel&&) = delete;
  ~Channel();

  /// False, and nothing is written, when it is full.
  bool put(FrameKind kind, std::span<const std::byte> payload);
  std::size_t bytes_free() const;
  std::vector<Frame> frames() const;
  void clear();

 private:
  Channel(std::byte* memory, std::size_t bytes) : memory_(memory), bytes_(bytes) {}
  std::byte* memory_;
  std::size_t bytes_;
};

}  // namespace oncelog::torture
