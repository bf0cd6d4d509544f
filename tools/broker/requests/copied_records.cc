// Copies records into the blocks of a pool.
#include "tools/broker/requests/copied_records.h"

#include <utility>

#include "tools/broker/requests/shared_pool.h"

namespace oncelog::tools::broker {
namespace {

SharedPool<ResponseCopies::Block>& block_pool() {
  static SharedPool<ResponseCopies::Block> pool(CopiedRecords::kBudgetBytes);
  return pool;
}

}  // namespace

ResponseCopies::~ResponseCopies() {
  for (std::unique_ptr<Block>& block : blocks_)
    block_pool().give_back(std::move(block), sizeof(Block));
}

void ResponseCopies::append(std::span<const std::byte> bytes,
                            std::vector<std::span<std::byte>>& pieces) {
  while (!bytes.empty()) {
    const bool continues_piece = !pieces.empty() && !room_.empty();
    if (room_.empty()) room_ = *blocks_.emplace_back(block_pool().take());
    const std::size_t count = std::min(bytes.size(), room_.size());
    std::copy_n(bytes.data(), count, room_.data());
    if (continues_piece) {
      pieces.back() = {pieces.back().data(), pieces.back().size() + count};
    } else {
      pieces.emplace_back(room_.first(count));
    }
    bytes = bytes.subspan(count);
    room_ = room_.subspan(count);
  }
}

}  // namespace oncelog::tools::broker
