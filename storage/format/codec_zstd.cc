// zstd: streamed frames without a content size, as Kafka's encoder writes them.
#include <algorithm>
#include <optional>

#include <zstd.h>

#include "storage/base/assert.h"
#include "storage/format/codec_streams.h"

namespace oncelog::zstd {
namespace {

constexpr int kLevelMin = -131072;
constexpr int kLevelMax = 22;
/// libzstd omits some checks if a frame states a size that fits the output space. Kafka's reader
/// offers this much.
constexpr std::size_t kStreamRoomBytes = std::size_t{16} << 10;

struct Decoder {
  Decoder() = default;
  Decoder(const Decoder&) = delete;
  Decoder& operator=(const Decoder&) = delete;
  ~Decoder() { ZSTD_freeDCtx(context); }
  /// Not with a window: a later frame could refer further back in it than its header allows, so the
  /// same batch would be valid on one thread and invalid on another.
  bool is_worth_keeping() const {
    return context != nullptr && ZSTD_sizeof_DCtx(context) == initial_bytes &&
           initial_bytes <= kKeptZstdDecoderBytesMax;
  }
  ZSTD_DCtx* context = ZSTD_createDCtx();
  std::size_t initial_bytes = ZSTD_sizeof_DCtx(context);
};

struct Encoder {
  Encoder() = default;
  Encoder(const Encoder&) = delete;
  Encoder& operator=(const Encoder&) = delete;
  ~Encoder() { ZSTD_freeCCtx(context); }
  bool is_worth_keeping() const { return ZSTD_sizeof_CCtx(context) <= kKeptZstdEncoderBytesMax; }
  ZSTD_CCtx* context = ZSTD_createCCtx();
};

/// If `bytes` is a streamed frame whose content is in one block, the most that this may expand to.
///
/// The streaming decoder would allocate the frame's window, which has 2 MiB at Kafka's default
/// level. Decoding in one call needs none, but does not check the sizes of the window and the
/// blocks. Consumers stream, so those sizes are checked here.
std::optional<std::size_t> single_block_bytes_max(std::span<const std::byte> bytes) {
  constexpr std::size_t kDescriptorAt = 4;
  constexpr std::size_t kWindowAt = 5;
  constexpr std::size_t kContentAt = 9;    // after the block's header of three bytes
  constexpr std::size_t kEndBytesMax = 7;  // an empty last block, and a checksum
  constexpr std::byte kHasChecksum{0x04};
  constexpr unsigned kWindowLogMin = 10;
  constexpr unsigned kWindowLogMax = 27;  // libzstd's default limit, and the window of level 22
  constexpr std::uint32_t kRunLengthBlock = 1;
  if (bytes.size() < kContentAt || load_le32(bytes) != ZSTD_MAGICNUMBER ||
      (bytes[kDescriptorAt] & ~kHasChecksum) != std::byte{0})
    return std::nullopt;
  const unsigned window_log = kWindowLogMin + (std::to_integer<unsigned>(bytes[kWindowAt]) >> 3U);
  const bool has_fraction = (bytes[kWindowAt] & std::byte{7}) != std::byte{0};
  if (window_log + (has_fraction ? 1U : 0U) > kWindowLogMax) return std::nullopt;
  const std::size_t bytes_max =
      std::min<std::size_t>(std::size_t{1} << window_log, ZSTD_BLOCKSIZE_MAX);
  const std::uint32_t block = load_le32(bytes.subspan(kWindowAt)) >> 8U;
  const std::size_t block_bytes = block >> 3U;
  if ((block >> 1U & 3U) == kRunLengthBlock || block_bytes > bytes_max ||
      bytes.size() > kContentAt + block_bytes + kEndBytesMax)
    return std::nullopt;
  return bytes_max;
}

/// Returns false if the streaming decoder must decide.
bool try_single_block(ZSTD_DCtx* context, std::span<const std::byte> bytes, BoundedOutput& out) {
  const std::optional<std::size_t> bytes_max = single_block_bytes_max(bytes);
  if (!bytes_max) return false;
  const std::span<std::byte> room = out.block_room(*bytes_max);
  const std::size_t size =
      ZSTD_decompressDCtx(context, room.data(), room.size(), bytes.data(), bytes.size());
  if (ZSTD_isError(size) != 0U || size > out.left()) return false;
  out.wrote(size);
  return true;
}

}  // namespace

Status decompress(std::span<const std::byte> bytes, const DecompressOptions& options,
                  BoundedOutput& out) {
  const ThreadLoan<Decoder> decoder;
  if (decoder->context == nullptr) return codec_error(Codec::kZstd, "out of memory");
  if (try_single_block(decoder->context, bytes, out)) return {};
  // The decoder allocates the window that a frame claims, up to 128 MiB. It touches no more of it
  // than it has produced, so the output limit bounds the memory in use.
  ZSTD_DCtx_reset(decoder->context, ZSTD_reset_session_only);
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  while (true) {
    const auto room = out.room();
    ZSTD_outBuffer to{room.data(), std::min(room.size(), kStreamRoomBytes), 0};
    const std::size_t in_before = in.pos;
    const std::size_t code = ZSTD_decompressStream(decoder->context, &to, &in);
    if (ZSTD_isError(code) != 0U) {
      return codec_error(Codec::kZstd, ZSTD_getErrorName(code));
    }
    out.wrote(to.pos);
    if (out.overflowed()) return codec_overflow(Codec::kZstd, options.bytes_max);
    if (in.pos < in.size) continue;
    if (code == 0) return {};
    // The input ended inside a frame. The remaining output is buffered in the decoder, or missing.
    if (to.pos < to.size && in.pos == in_before) return codec_error(Codec::kZstd, "truncated");
  }
}

Status decompress_measured(std::span<const std::byte> bytes, BoundedOutput& out) {
  const auto room = out.room();
  const std::size_t size = ZSTD_decompress(room.data(), room.size(), bytes.data(), bytes.size());
  if (ZSTD_isError(size) != 0U) return codec_error(Codec::kZstd, ZSTD_getErrorName(size));
  out.wrote(size);
  return {};
}

std::vector<std::byte> compress(std::span<const std::byte> bytes, int level) {
  const ThreadLoan<Encoder> encoder;
  ZSTD_CCtx* const context = encoder->context;
  ONCELOG_ASSERT(context != nullptr);
  const int used = level == 0 ? ZSTD_CLEVEL_DEFAULT : std::clamp(level, kLevelMin, kLevelMax);
  ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, used);
  ZSTD_CCtx_setParameter(context, ZSTD_c_contentSizeFlag, 0);
  ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 0);
  std::vector<std::byte> out(ZSTD_compressBound(bytes.size()));
  const std::size_t size =
      ZSTD_compress2(context, out.data(), out.size(), bytes.data(), bytes.size());
  ONCELOG_ASSERT(ZSTD_isError(size) == 0U);
  out.resize(size);
  return out;
}

}  // namespace oncelog::zstd
