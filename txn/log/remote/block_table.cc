// A block table is big-endian 64-bit words: version, block count, the blocks, the transactions.
#include "txn/log/remote/block_table.h"

#include <algorithm>
#include <initializer_list>
#include <string>

#include "storage/base/endian.h"
#include "storage/base/unknown_version.h"

namespace oncelog {
namespace {

constexpr std::int64_t kBlockTableVersion = 1;
constexpr std::size_t kTableWordBytes = 8;
constexpr std::size_t kTableHeaderBytes = 2 * kTableWordBytes;
constexpr std::size_t kBlockEntryBytes = 4 * kTableWordBytes;
constexpr std::size_t kAbortedEntryBytes = 3 * kTableWordBytes;

}  // namespace

std::size_t BlockTable::find(Offset offset) const {
  const auto above = std::ranges::upper_bound(blocks, offset, {}, &RemoteBlock::first_offset);
  return above == blocks.begin() ? 0 : static_cast<std::size_t>(above - blocks.begin()) - 1;
}

std::int64_t BlockTable::memory_bytes() const {
  return static_cast<std::int64_t>(blocks.capacity() * sizeof(RemoteBlock) +
                                   aborted.capacity() * sizeof(AbortedRange));
}

std::vector<std::byte> encode_block_table(const BlockTable& table) {
  std::vector<std::byte> bytes;
  const auto add = [&bytes](std::initializer_list<std::int64_t> words) {
    for (const std::int64_t word : words) {
      bytes.resize(bytes.size() + kTableWordBytes);
      store_be(std::span(bytes), bytes.size() - kTableWordBytes, word);
    }
  };
  add({kBlockTableVersion, std::ssize(table.blocks)});
  for (const RemoteBlock& block : table.blocks)
    add({block.first_offset, block.bytes, block.largest_timestamp,
         static_cast<std::int64_t>(block.hash)});
  for (const AbortedRange& txn : table.aborted)
    add({txn.producer_id, txn.first_offset, txn.last_offset});
  return bytes;
}

Result<BlockTable> decode_block_table(std::span<const std::byte> bytes) {
  std::size_t at = 0;
  const auto next = [&] {
    at += kTableWordBytes;
    return load_be<std::int64_t>(bytes, at - kTableWordBytes);
  };
  const auto invalid = [&at](const std::string& cause) {
    return make_error(ErrorCode::kDamaged, "the block table is invalid: " + cause)
        .at({}, static_cast<std::int64_t>(at));
  };
  if (bytes.size() < kTableHeaderBytes) return invalid("it is truncated");
  if (next() != kBlockTableVersion)
    return unknown_version_error(ErrorCode::kDamaged, " of the block table").at({}, 0);
  const auto count = static_cast<std::size_t>(next());
  const std::size_t rest = bytes.size() - kTableHeaderBytes;
  if (count == 0 || count > rest / kBlockEntryBytes ||
      (rest - count * kBlockEntryBytes) % kAbortedEntryBytes != 0)
    return invalid("its size does not match its block count");
  BlockTable table;
  for (RemoteBlock before{.first_offset = -1}; table.blocks.size() < count;) {
    const RemoteBlock block{next(), before.position + before.bytes, next(), next(),
                            static_cast<std::uint64_t>(next())};
    if (block.first_offset <= before.first_offset || block.bytes <= 0 ||
        block.bytes > kSegmentBytesMax - block.position)
      return invalid("a block is out of order or too large");
    before = table.blocks.emplace_back(block);
  }
  while (at < bytes.size())
    table.aborted.push_back({next(), next(), next()});
  return table;
}

}  // namespace oncelog
