// ISA-L has no option to stop after a block, so each block is presented to it as a last one.
#include "storage/base/igzip.h"

#include <algorithm>
#include <array>

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>

namespace oncelog {

static_assert(sizeof(inflate_state) <= BlockInflater::kMemoryBytesMax);

std::uint32_t gzip_crc(std::span<const std::byte> bytes) noexcept {
  return crc32_gzip_refl(0, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
}

BlockInflater::BlockInflater() : state_(std::make_unique<inflate_state>()) {}
BlockInflater::~BlockInflater() = default;

bool BlockInflater::is_available() {
  static const bool has_decoded = [] {
    constexpr std::array kEmptyBlock{std::byte{0x03}, std::byte{0x00}};
    std::array<std::byte, 1> out{};
    return BlockInflater().inflate_block(kEmptyBlock, out, {}).has_value();
  }();
  return has_decoded;
}

std::optional<BlockInflater::Position> BlockInflater::inflate_block(
    std::span<const std::byte> stream, std::span<std::byte> out, Position from) {
  constexpr std::uint64_t kIsLastBlock = 1;
  inflate_state& state = *state_;
  isal_inflate_init(&state);
  auto* const next_out = reinterpret_cast<std::uint8_t*>(out.data()) + from.written_bytes;
  const auto history =
      static_cast<std::uint32_t>(std::min<std::size_t>(from.written_bytes, ISAL_DEF_HIST_SIZE));
  if (history > 0 && isal_inflate_set_dict(&state, next_out - history, history) != COMP_OK)
    return std::nullopt;
  // The block's bits in its first byte go into the decoder's bit buffer.
  const std::span<const std::byte> rest = stream.subspan(from.read_bits / 8 + 1);
  const std::size_t skipped_bits = from.read_bits % 8;
  state.read_in =
      std::to_integer<std::uint64_t>(stream[from.read_bits / 8]) >> skipped_bits | kIsLastBlock;
  state.read_in_length = static_cast<std::int32_t>(8 - skipped_bits);
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the field is not const, but only read.
  state.next_in = const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(rest.data()));
  state.avail_in = static_cast<std::uint32_t>(rest.size());
  state.next_out = next_out;
  state.avail_out = static_cast<std::uint32_t>(out.size() - from.written_bytes);
  if (isal_inflate(&state) != ISAL_DECOMP_OK || state.block_state != ISAL_BLOCK_FINISH ||
      state.read_in_length < 0)
    return std::nullopt;
  return Position{.read_bits = 8 * (stream.size() - state.avail_in) -
                               static_cast<std::size_t>(state.read_in_length),
                  .written_bytes = out.size() - state.avail_out};
}

}  // namespace oncelog
