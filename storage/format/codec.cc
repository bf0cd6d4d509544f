// Dispatch to the codecs, and their bounded output.
#include "storage/format/codec.h"

#include <algorithm>
#include <cerrno>
#include <string>

#include "storage/format/codec_streams.h"

namespace oncelog {
namespace {

constexpr std::size_t kFirstRoomBytes = std::size_t{16} << 10;
constexpr std::size_t kSinglePassBytesMax = std::size_t{8} << 20;

Status run_decompressor(Codec codec, std::span<const std::byte> bytes,
                        const DecompressOptions& options, BoundedOutput& out) {
  switch (codec) {
    case Codec::kNone:
      break;
    case Codec::kGzip:
      return gzip::decompress(bytes, options, out);
    case Codec::kSnappy:
      return xerial::decompress(bytes, options, out);
    case Codec::kLz4:
      return lz4::decompress(bytes, options, out);
    case Codec::kZstd:
      return zstd::decompress(bytes, options, out);
  }
  return codec_error(codec, "unknown codec");
}

}  // namespace

std::span<std::byte> BoundedOutput::room() {
  if (used_ == bytes_.size()) {
    if (used_ >= kSinglePassBytesMax) {
      discarded_ += std::exchange(used_, 0);
    } else {
      bytes_.resize(std::min(std::max(kFirstRoomBytes, used_ * 2), bytes_max_ + 1));
    }
  }
  return std::span(bytes_).subspan(used_, std::min(left() + 1, bytes_.size() - used_));
}

std::span<std::byte> BoundedOutput::block_room(std::size_t count) {
  room_end_ = std::max(room_end_, written() + count);
  if (used_ + count > std::max(bytes_.size(), kSinglePassBytesMax)) {
    discarded_ += std::exchange(used_, 0);
    if (count > bytes_.capacity()) bytes_ = std::vector<std::byte>();
  }
  if (used_ + count > bytes_.size()) bytes_.resize(used_ + count);
  return std::span(bytes_).subspan(used_, count);
}

void BoundedOutput::restart() {
  bytes_ = std::vector<std::byte>();  // frees the old buffer first
  bytes_.resize(std::max(room_end_, written() + 1));
  discarded_ = 0;
  used_ = 0;
}

Error codec_error(Codec codec, const std::string& what) {
  return make_error(ErrorCode::kCorruptBatch, std::string(to_string(codec)) + " data: " + what);
}

Error codec_overflow(Codec codec, std::int64_t bytes_max) {
  Error error =
      codec_error(codec, "decompressed size exceeds " + std::to_string(bytes_max) + " bytes");
  error.sys_errno = EMSGSIZE;  // distinguishes the limit from corruption, which has the same code
  return error;
}

std::optional<Codec> codec_from_bits(int bits) {
  if (bits < 0 || bits > static_cast<int>(Codec::kZstd)) return std::nullopt;
  return static_cast<Codec>(bits);
}

Result<std::vector<std::byte>> decompress(Codec codec, std::span<const std::byte> bytes,
                                          const DecompressOptions& options) {
  if (codec == Codec::kNone) {
    if (std::ssize(bytes) > options.bytes_max) return codec_overflow(codec, options.bytes_max);
    return std::vector<std::byte>(bytes.begin(), bytes.end());
  }
  BoundedOutput out(options.bytes_max);
  ONCELOG_TRY(run_decompressor(codec, bytes, options, out));
  if (!out.is_complete()) {
    out.restart();
    ONCELOG_TRY(codec == Codec::kZstd ? zstd::decompress_measured(bytes, out)
                                      : run_decompressor(codec, bytes, options, out));
  }
  return std::move(out).take();
}

std::vector<std::byte> compress(Codec codec, std::span<const std::byte> bytes, int level) {
  switch (codec) {
    case Codec::kNone:
      break;
    case Codec::kGzip:
      return gzip::compress(bytes, level);
    case Codec::kSnappy:
      return xerial::compress(bytes);
    case Codec::kLz4:
      return lz4::compress(bytes, level);
    case Codec::kZstd:
      return zstd::compress(bytes, level);
  }
  return {bytes.begin(), bytes.end()};
}

}  // namespace oncelog
