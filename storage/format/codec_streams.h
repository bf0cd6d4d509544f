// The bounded output buffer that the codecs share, and each codec's pair of functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/format/codec.h"

namespace oncelog {

/// An output buffer that grows on demand up to a limit. It offers one extra byte, to distinguish a
/// stream that ends exactly at the limit from one that exceeds it.
///
/// A vector that grows needs up to three times its size. So large output is only counted, and the
/// caller decompresses it again into a buffer of the right size.
class BoundedOutput {
 public:
  explicit BoundedOutput(std::int64_t bytes_max)
      : bytes_max_(bytes_max < 0 ? 0 : static_cast<std::size_t>(bytes_max)) {}

  /// Space for at least one more byte. REQUIRES: not `overflowed`.
  std::span<std::byte> room();
  /// Space for exactly `count` more bytes, even past the limit.
  std::span<std::byte> block_room(std::size_t count);
  /// Records that the first `count` bytes of the last space were written.
  void wrote(std::size_t count) { used_ += count; }
  /// More than the limit was written.
  bool overflowed() const { return written() > bytes_max_; }
  /// Bytes that may still be written within the limit.
  std::size_t left() const { return overflowed() ? 0 : bytes_max_ - written(); }
  /// Whether the buffer still holds all that was written.
  bool is_complete() const { return discarded_ == 0; }
  /// Empties the buffer, and sizes it to hold the same output completely.
  void restart();
  std::size_t bytes_max() const { return bytes_max_; }
  std::vector<std::byte> take() && {
    bytes_.resize(used_);
    return std::move(bytes_);
  }

 private:
  std::size_t written() const { return discarded_ + used_; }

  std::size_t bytes_max_;
  std::size_t discarded_ = 0;
  std::size_t room_end_ = 0;  // the furthest position in the output that `block_room` has offered
  std::size_t used_ = 0;
  std::vector<std::byte> bytes_;
};

Error codec_error(Codec codec, const std::string& what);
Error codec_overflow(Codec codec, std::int64_t bytes_max);

namespace gzip {
Status decompress(std::span<const std::byte> bytes, const DecompressOptions& options,
                  BoundedOutput& out);
std::vector<std::byte> compress(std::span<const std::byte> bytes, int level);
}  // namespace gzip
namespace xerial {
Status decompress(std::span<const std::byte> bytes, const DecompressOptions& options,
                  BoundedOutput& out);
std::vector<std::byte> compress(std::span<const std::byte> bytes);
}  // namespace xerial
namespace lz4 {
Status decompress(std::span<const std::byte> bytes, const DecompressOptions& options,
                  BoundedOutput& out);
std::vector<std::byte> compress(std::span<const std::byte> bytes, int level);
}  // namespace lz4
namespace zstd {
/// Allocates no window, which can be as large as the output. REQUIRES: `out` was restarted.
Status decompress_measured(std::span<const std::byte> bytes, BoundedOutput& out);
Status decompress(std::span<const std::byte> bytes, const DecompressOptions& options,
                  BoundedOutput& out);
std::vector<std::byte> compress(std::span<const std::byte> bytes, int level);
}  // namespace zstd

}  // namespace oncelog
