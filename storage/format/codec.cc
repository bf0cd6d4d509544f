// Dispatch to the codecs, and their bounded output.
#include "storage/format/codec.h"

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>

#include "storage/format/codec_streams.h"

namespace oncelog {
namespace {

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

void BoundedOutput::make_room(std::size_t count) {
  if (count <= buffer_.size() - used_ || is_restarted()) return;
  if (used_ + count > kSinglePassBytesMax) discarded_ += std::exchange(used_, 0);
  if (count <= buffer_.size() - used_) return;
  if (used_ == 0) grown_.reset();  // frees the old buffer first
  const std::size_t size =
      std::max(used_ + count, std::min(2 * buffer_.size(), kSinglePassBytesMax));
  auto larger = std::make_unique_for_overwrite<std::byte[]>(size);
  std::copy_n(buffer_.data(), used_, larger.get());
  grown_ = std::move(larger);
  buffer_ = {grown_.get(), size};
}

std::span<std::byte> BoundedOutput::room() {
  make_room(1);
  return buffer_.subspan(used_, std::min(left() + 1, buffer_.size() - used_));
}

std::span<std::byte> BoundedOutput::block_room(std::size_t count) {
  make_room(count);
  return buffer_.subspan(used_, std::min(count, buffer_.size() - used_));
}

void BoundedOutput::restart() {
  // liblz4 applies stricter rules near the end of its space, and both passes must agree.
  constexpr std::size_t kSpareBytes = 64;
  grown_.reset();  // frees the old buffer first
  measured_.resize(written() + kSpareBytes);
  buffer_ = measured_;
  discarded_ = 0;
  used_ = 0;
}

std::vector<std::byte> BoundedOutput::take() && {
  if (!is_restarted()) return {buffer_.data(), buffer_.data() + used_};
  measured_.resize(used_);
  return std::move(measured_);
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
