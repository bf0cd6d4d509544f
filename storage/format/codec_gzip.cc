// gzip: one or more concatenated RFC 1952 members.
#include <algorithm>
#include <limits>

// Makes zlib's input pointers const.
#define ZLIB_CONST  // NOLINT(readability-identifier-naming)
#include <zlib.h>

#include "storage/base/assert.h"
#include "storage/base/igzip.h"
#include "storage/format/codec_streams.h"

namespace oncelog::gzip {
namespace {

constexpr int kWindowBits = 15 + 16;  // 16: a gzip header, not a zlib one
constexpr int kMemoryLevel = 8;
constexpr std::size_t kZlibCallBytesMax = std::numeric_limits<uInt>::max();

uInt chunk_size(std::size_t bytes) {
  return static_cast<uInt>(std::min(bytes, kZlibCallBytesMax));
}

/// Frees the zlib stream at the end of the scope.
struct InflateStream {
  InflateStream() = default;
  InflateStream(const InflateStream&) = delete;
  InflateStream& operator=(const InflateStream&) = delete;
  InflateStream(InflateStream&&) = delete;
  InflateStream& operator=(InflateStream&&) = delete;
  ~InflateStream() { inflateEnd(&z); }
  z_stream z{};
};

/// Decodes the form that Kafka's clients write: one member, without optional header fields. Returns
/// false if zlib must decide, which is therefore the source of every error.
bool try_plain_member(std::span<const std::byte> bytes, BoundedOutput& out) {
  constexpr std::uint32_t kMagicMethodAndFlags = 0x00088b1f;
  constexpr std::size_t kMemberHeaderBytes = 10;
  constexpr std::size_t kTrailerBytes = 8;       // the CRC and the size of the output
  constexpr std::size_t kOutputBytesMin = 1536;  // for less, ISA-L's setup costs more than it saves
  if (bytes.size() <= kMemberHeaderBytes + kTrailerBytes ||
      load_le32(bytes) != kMagicMethodAndFlags)
    return false;
  const std::size_t size = load_le32(bytes.last(4));
  if (size < kOutputBytesMin || size > std::min(out.left(), BoundedOutput::kSinglePassBytesMax))
    return false;
  const auto stream = bytes.first(bytes.size() - kTrailerBytes).subspan(kMemberHeaderBytes);
  const std::span<std::byte> room = out.block_room(size);
  const std::optional<Inflated> inflated = try_inflate(stream, room);
  if (!inflated || inflated->read_bytes != stream.size() || inflated->written_bytes != size ||
      gzip_crc(room) != load_le32(bytes.last(kTrailerBytes)))
    return false;
  out.wrote(size);
  return true;
}

}  // namespace

Status decompress(std::span<const std::byte> bytes, const DecompressOptions& options,
                  BoundedOutput& out) {
  if (try_plain_member(bytes, out)) return {};
  InflateStream stream;
  z_stream& z = stream.z;
  if (inflateInit2(&z, kWindowBits) != Z_OK) return codec_error(Codec::kGzip, "out of memory");
  std::span<const std::byte> rest = bytes;
  while (true) {
    const auto room = out.room();
    z.next_in = reinterpret_cast<const Bytef*>(rest.data());
    z.avail_in = chunk_size(rest.size());
    z.next_out = reinterpret_cast<Bytef*>(room.data());
    z.avail_out = chunk_size(room.size());
    const uInt in_before = z.avail_in;
    const uInt out_before = z.avail_out;
    const int code = inflate(&z, Z_NO_FLUSH);
    rest = rest.subspan(in_before - z.avail_in);
    out.wrote(out_before - z.avail_out);
    if (out.overflowed()) return codec_overflow(Codec::kGzip, options.bytes_max);
    if (code == Z_STREAM_END) {
      // Kafka stores, and ignores, trailing bytes that do not start another member.
      const bool has_member =
          rest.size() >= 2 && rest[0] == std::byte{0x1f} && rest[1] == std::byte{0x8b};
      if (!has_member) return {};
      if (inflateReset(&z) != Z_OK) return codec_error(Codec::kGzip, "cannot start a member");
      continue;
    }
    if (code != Z_OK) {
      return codec_error(Codec::kGzip, code == Z_BUF_ERROR ? "truncated" : "corrupt stream");
    }
    // The input is exhausted and output space remains, so further calls would make no progress.
    if (rest.empty() && z.avail_out != 0) return codec_error(Codec::kGzip, "truncated");
  }
}

std::vector<std::byte> compress(std::span<const std::byte> bytes, int level) {
  const int used = level == 0 ? Z_DEFAULT_COMPRESSION : std::clamp(level, 1, Z_BEST_COMPRESSION);
  z_stream z{};
  const int init =
      deflateInit2(&z, used, Z_DEFLATED, kWindowBits, kMemoryLevel, Z_DEFAULT_STRATEGY);
  ONCELOG_ASSERT(init == Z_OK);
  gz_header header{};  // no name, no time and OS 0, as Kafka writes it
  deflateSetHeader(&z, &header);
  std::vector<std::byte> out(deflateBound(&z, static_cast<uLong>(bytes.size())));
  std::span<const std::byte> in = bytes;
  std::size_t written = 0;
  int code = Z_OK;
  while (code != Z_STREAM_END) {
    z.next_in = reinterpret_cast<const Bytef*>(in.data());
    z.avail_in = chunk_size(in.size());
    z.next_out = reinterpret_cast<Bytef*>(out.data() + written);
    z.avail_out = chunk_size(out.size() - written);
    const uInt in_before = z.avail_in;
    const uInt out_before = z.avail_out;
    code = deflate(&z, in_before == in.size() ? Z_FINISH : Z_NO_FLUSH);
    ONCELOG_ASSERT(code == Z_OK || code == Z_STREAM_END);
    in = in.subspan(in_before - z.avail_in);
    written += out_before - z.avail_out;
  }
  deflateEnd(&z);
  out.resize(written);
  return out;
}

}  // namespace oncelog::gzip
