// Decodes a deflate stream with ISA-L, which is about twice as fast as zlib.
//
// ISA-L accepts incomplete Huffman codes. zlib rejects them, so a batch with one would stop Kafka's
// consumers. Therefore zlib checks the header of each block, and ISA-L decodes only after that.
#include <limits>

// Makes zlib's input pointers const.
#define ZLIB_CONST  // NOLINT(readability-identifier-naming)
#include <zlib.h>

#include "storage/base/igzip.h"
#include "storage/format/codec_streams.h"

namespace oncelog::gzip {
namespace {

/// zlib's state, and the window that it would need for output.
constexpr std::size_t kHeaderCheckBytesMax = std::size_t{48} << 10;
static_assert(BlockInflater::kMemoryBytesMax + kHeaderCheckBytesMax <= kKeptInflaterBytesMax);

class Inflater {
 public:
  Inflater() : is_ready_(inflateInit2(&z_, -MAX_WBITS) == Z_OK) {}
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;
  ~Inflater() { inflateEnd(&z_); }

  bool is_worth_keeping() const { return is_ready_; }

  std::optional<Inflated> run(std::span<const std::byte> bytes, std::span<std::byte> out) {
    // Each block has a setup cost, so zlib is faster for a stream of many small ones.
    constexpr std::size_t kSmallBlocksMax = 4;
    constexpr std::size_t kBlockBytesMin = 4096;
    BlockInflater::Position at;
    for (std::size_t count = 0; count < kSmallBlocksMax + at.written_bytes / kBlockBytesMin;
         ++count) {
      if (at.read_bits / 8 >= bytes.size()) break;
      const std::span<const std::byte> block = bytes.subspan(at.read_bits / 8);
      const auto skipped_bits = static_cast<int>(at.read_bits % 8);
      if (!has_valid_header(block, skipped_bits)) break;
      const std::optional<BlockInflater::Position> end = blocks_.inflate_block(bytes, out, at);
      if (!end) break;
      at = *end;
      const bool is_last = (block[0] >> skipped_bits & std::byte{1}) != std::byte{0};
      if (is_last) return Inflated{(at.read_bits + 7) / 8, at.written_bytes};
    }
    return std::nullopt;
  }

 private:
  bool has_valid_header(std::span<const std::byte> block, int skipped_bits) {
    constexpr int kAfterHeader = 256;  // in `data_type`
    if (!is_ready_ || inflateReset(&z_) != Z_OK ||
        inflatePrime(&z_, 8 - skipped_bits, std::to_integer<int>(block[0] >> skipped_bits)) != Z_OK)
      return false;
    z_.next_in = reinterpret_cast<const Bytef*>(block.data() + 1);
    z_.avail_in = static_cast<uInt>(block.size() - 1);
    z_.next_out = &no_output_;
    z_.avail_out = 0;
    // Z_BUF_ERROR: the header is within the first byte, so the call has read nothing.
    const int code = inflate(&z_, Z_TREES);
    return (code == Z_OK || code == Z_BUF_ERROR) && (z_.data_type & kAfterHeader) != 0;
  }

  BlockInflater blocks_;
  z_stream z_{};
  Bytef no_output_ = 0;
  bool is_ready_;
};

}  // namespace

std::optional<Inflated> try_inflate(std::span<const std::byte> bytes, std::span<std::byte> out) {
  constexpr std::size_t kSpanBytesMax = std::numeric_limits<std::uint32_t>::max();
  if (!BlockInflater::is_available() || bytes.size() > kSpanBytesMax || out.size() > kSpanBytesMax)
    return std::nullopt;
  return ThreadLoan<Inflater>()->run(bytes, out);
}

}  // namespace oncelog::gzip
