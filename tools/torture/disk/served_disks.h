// The storage behind the files of the FUSE server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace oncelog::torture::disk {

enum class Which : std::uint8_t { kLive, kState };

/// THREADS  the server calls these functions concurrently.
class ServedDisks {
 public:
  ServedDisks() = default;
  ServedDisks(const ServedDisks&) = delete;
  ServedDisks& operator=(const ServedDisks&) = delete;
  virtual ~ServedDisks() = default;

  virtual std::uint64_t size_bytes() const = 0;
  /// Both stop at the end of the disk and return the number of bytes transferred.
  virtual std::size_t read(Which which, std::uint64_t offset, std::span<std::byte> into) = 0;
  virtual std::size_t write(Which which, std::uint64_t offset, std::span<const std::byte> from) = 0;
  virtual void flush(Which which) = 0;
};

}  // namespace oncelog::torture::disk
