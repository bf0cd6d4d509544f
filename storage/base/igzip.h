// ISA-L's decoder of deflate blocks (RFC 1951), and the CRC of gzip.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

struct inflate_state;  // NOLINT(readability-identifier-naming): ISA-L declares it

namespace oncelog {

/// The CRC-32 in the trailer of a gzip member.
std::uint32_t gzip_crc(std::span<const std::byte> bytes) noexcept;

/// Decodes one block at a time, so that the caller can check each block's header: ISA-L accepts
/// some invalid ones.
///
/// THREADS  one at a time.
class BlockInflater {
 public:
  static constexpr std::size_t kMemoryBytesMax = std::size_t{112} << 10;

  /// The start of a block.
  struct Position {
    std::size_t read_bits = 0;
    std::size_t written_bytes = 0;
  };

  BlockInflater();
  BlockInflater(const BlockInflater&) = delete;
  BlockInflater& operator=(const BlockInflater&) = delete;
  ~BlockInflater();

  /// False if the program is linked with the replacement for ISA-L, which decodes nothing.
  static bool is_available();

  /// Decodes the block of `stream` at `from`, and returns the position after it. `out` begins with
  /// the output of the earlier blocks. Fails if the block is invalid or truncated, or does not fit.
  /// REQUIRES: `from` is within `stream`, and both spans are smaller than 4 GiB.
  std::optional<Position> inflate_block(std::span<const std::byte> stream, std::span<std::byte> out,
                                        Position from);

 private:
  std::unique_ptr<inflate_state> state_;
};

}  // namespace oncelog
