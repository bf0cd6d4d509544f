// Corrupts blocks of the simulated disk; see the fault model in oncelog/sim_disk.h.
#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "storage/sim/disk_state.h"
#include "storage/sim/random.h"

namespace oncelog::sim {
namespace {

struct Block {
  InodeId inode = kNoInode;
  std::int64_t index = 0;
  PagePtr bytes;
};

/// Appends the file's durable blocks to `out`.
void add_blocks(InodeId inode, const FileNode& node, std::vector<Block>& out) {
  const std::vector<PagePtr>& pages = node.durable().pages;
  for (std::size_t i = 0; i < pages.size(); ++i) {
    if (pages[i]) out.push_back({inode, static_cast<std::int64_t>(i), pages[i]});
  }
}

Damage damage_of(const FileNode& node, const Block& block, BlockFault fault) {
  const std::int64_t position = block.index * kPageBytes;
  return {block.inode, position, std::min(kPageBytes, node.durable().size - position), fault};
}

}  // namespace

std::vector<PagePtr> DiskState::durable_pages() const {
  std::vector<Block> blocks;
  for (const auto& [inode, node] : files_)
    add_blocks(inode, *node, blocks);
  std::vector<PagePtr> pages;
  pages.reserve(blocks.size());
  for (const Block& block : blocks)
    pages.push_back(block.bytes);
  return pages;
}

int DiskState::write_lost(InodeId inode, std::int64_t position, std::span<const std::byte> bytes,
                          std::int64_t now_ms) {
  if (bytes.empty()) return 0;
  const auto count = static_cast<std::int64_t>(bytes.size());
  if (position > kFileBytesMax - count) return EFBIG;
  const std::int64_t pages_max = new_pages_max();
  const std::size_t written =
      mutable_file(inode).write_lost(position, bytes, {next_sequence(), now_ms}, pages_max);
  note_damage({inode, position, static_cast<std::int64_t>(written), BlockFault::kStale});
  return written == bytes.size() ? 0 : ENOSPC;
}

int DiskState::write_misdirected(InodeId inode, std::int64_t position,
                                 std::span<const std::byte> bytes, std::int64_t now_ms,
                                 std::uint64_t seed) {
  Random random(seed);
  std::vector<Block> victims;
  for (const auto& [other, node] : files_)
    add_blocks(other, *node, victims);
  const int error = write_lost(inode, position, bytes, now_ms);
  if (error != 0) return error;
  const PagePtr sent = file(inode).live().page(position / kPageBytes);
  std::erase_if(victims, [&](const Block& block) {
    return block.inode == inode && block.index == position / kPageBytes;
  });
  if (!sent || victims.empty()) return 0;
  const Block& victim = victims[random.below(victims.size())];
  FileNode& node = mutable_file(victim.inode);
  node.damage_page(victim.index, sent, false);
  note_damage(damage_of(node, victim, BlockFault::kMisdirected));
  return 0;
}

std::optional<Damage> DiskState::damage(BlockFault fault, std::uint64_t seed,
                                        std::span<const InodeId> files) {
  Random random(seed);
  std::vector<Block> blocks;
  for (const InodeId inode : files) {
    const FileNode& node = file(inode);
    if (fault != BlockFault::kStale) {
      add_blocks(inode, node, blocks);
    } else if (node.overwritten().index >= 0 &&
               node.overwritten().index * kPageBytes < node.durable().size) {
      blocks.push_back({inode, node.overwritten().index, node.overwritten().bytes});
    }
  }
  if (blocks.empty()) return std::nullopt;
  const Block block = blocks[random.below(blocks.size())];
  Damage out = damage_of(file(block.inode), block, fault);
  PagePtr bytes = block.bytes;
  if (fault == BlockFault::kBitFlip) {
    out.position += static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(out.bytes)));
    out.bytes = 1;
    auto flipped = std::make_shared<Page>(*block.bytes);
    (*flipped)[static_cast<std::size_t>(out.position % kPageBytes)] ^= std::byte{1}
                                                                       << random.below(8);
    bytes = std::move(flipped);
  } else if (fault == BlockFault::kMisdirected) {
    std::vector<PagePtr> others = durable_pages();
    std::erase_if(others, [&](const PagePtr& other) { return *other == *block.bytes; });
    if (others.empty()) return std::nullopt;
    bytes = others[random.below(others.size())];
  }
  mutable_file(block.inode).damage_page(block.index, std::move(bytes), true);
  ++changes_from_outside_;
  note_damage(out);
  return out;
}

}  // namespace oncelog::sim
