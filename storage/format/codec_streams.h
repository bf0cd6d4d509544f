// The bounded output buffer that the codecs share, and each codec's pair of functions.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "storage/base/endian.h"
#include "storage/format/codec.h"
#include "storage/format/codec_memory.h"

namespace oncelog {

/// An output buffer that grows on demand up to a limit. It offers one extra byte, to distinguish a
/// stream that ends exactly at the limit from one that exceeds it.
///
/// It begins in memory that the thread keeps, and never zeroes spare room. A buffer that grows
/// needs up to three times its size. So large output is only counted, and the caller decompresses
/// it again into a buffer of the right size.
class BoundedOutput {
 public:
  /// Larger output is decompressed twice.
  static constexpr std::size_t kSinglePassBytesMax = std::size_t{8} << 20;

  explicit BoundedOutput(std::int64_t bytes_max)
      : bytes_max_(bytes_max < 0 ? 0 : static_cast<std::size_t>(bytes_max)) {}

  /// Space for at least one more byte. REQUIRES: not `overflowed`.
  std::span<std::byte> room();
  /// Space for `count` more bytes, even past the limit. After `restart`, it may be less, but holds
  /// the rest of the output.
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
  /// The output, without spare capacity but for a few bytes after `restart`.
  std::vector<std::byte> take() &&;

 private:
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): only written bytes are read.
  struct FirstBuffer {
    static bool is_worth_keeping() { return true; }
    std::array<std::byte, kKeptOutputBytes> bytes;
  };

  std::size_t written() const { return discarded_ + used_; }
  bool is_restarted() const { return !measured_.empty(); }
  void make_room(std::size_t count);

  std::size_t bytes_max_;
  std::size_t discarded_ = 0;
  std::size_t used_ = 0;
  ThreadLoan<FirstBuffer> first_;
  std::unique_ptr<std::byte[]> grown_;
  std::vector<std::byte> measured_;
  std::span<std::byte> buffer_ = first_->bytes;  // the latest of those three
};

/// lz4 and gzip store their numbers this way. REQUIRES: four bytes.
inline std::uint32_t load_le32(std::span<const std::byte> bytes) {
  return std::byteswap(load_be<std::uint32_t>(bytes));
}

Error codec_error(Codec codec, const std::string& what);
Error codec_overflow(Codec codec, std::int64_t bytes_max);

namespace gzip {
struct Inflated {
  std::size_t read_bytes = 0;
  std::size_t written_bytes = 0;
};
/// Decodes the raw deflate stream at the start of `bytes` with ISA-L. Succeeds only if zlib would,
/// and with the same result. A failure says nothing about the stream: `out` may be too small, or
/// the program may be linked without ISA-L.
std::optional<Inflated> try_inflate(std::span<const std::byte> bytes, std::span<std::byte> out);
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
