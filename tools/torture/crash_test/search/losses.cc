// Tears a write at the boundaries of pages and sectors.
#include "tools/torture/crash_test/search/losses.h"

#include <optional>

namespace oncelog::crash_test {
namespace {

/// The boundary of a page, or else of a sector, that is `percent` of the way through a write.
std::optional<std::int64_t> tear_boundary(const Operation& write, std::uint64_t percent) {
  for (const std::int64_t unit : {sim::kPageBytes, sim::kSectorBytes}) {
    const std::int64_t first = write.position / unit + 1;
    const std::int64_t count = (write.position + std::ssize(write.data) - 1) / unit - first + 1;
    if (count > 0) return (first + count * static_cast<std::int64_t>(percent) / 100) * unit;
  }
  return std::nullopt;
}

/// The pages or sectors that a write touches.
struct WrittenUnits {
  WrittenUnits(const Operation& write, std::int64_t unit_bytes)
      : first(write.position / unit_bytes),
        count((write.position + std::ssize(write.data) - 1) / unit_bytes - first + 1) {}

  bool has_middle() const { return count > 2; }

  std::int64_t first;
  std::int64_t count;
};

/// Loses one page, or else one sector, and keeps both ends of the write.
std::optional<Loss> lose_middle(const Operation& write, std::size_t index, std::uint64_t percent) {
  for (const std::int64_t unit : {sim::kPageBytes, sim::kSectorBytes}) {
    const WrittenUnits units(write, unit);
    if (!units.has_middle()) continue;
    const std::int64_t lost =
        units.first + 1 + (units.count - 2) * static_cast<std::int64_t>(percent) / 100;
    return Loss{index, LossKind::kDataOfMiddle, lost * unit, (lost + 1) * unit};
  }
  return std::nullopt;
}

}  // namespace

std::size_t first_point(const Trace& trace) {
  if (trace.restart) return *trace.restart + 1;
  return trace.fault ? *trace.fault + 1 : trace.begin;
}

std::vector<Loss> possible_losses(const Trace& trace, std::size_t index, std::uint64_t percent) {
  const Operation& change = trace.operations[index];
  std::vector<Loss> losses{{index}};
  if (change.kind != OperationKind::kWrite) return losses;
  if (change.grows_file) losses.push_back({index, LossKind::kData});
  if (const std::optional<Loss> middle = lose_middle(change, index, percent))
    losses.push_back(*middle);
  if (const std::optional<std::int64_t> boundary = tear_boundary(change, percent)) {
    losses.push_back({index, LossKind::kTail, *boundary});
    // Zeros in a part of a new page need two faults: a torn page, and a size that overtook it.
    // That state is left out. RocksDB's manifest, for one, does not survive it.
    if (change.grows_file && *boundary % sim::kPageBytes != 0) return losses;
    if (change.grows_file) losses.push_back({index, LossKind::kDataOfTail, *boundary});
    losses.push_back({index, LossKind::kDataOfHead, *boundary});
  }
  return losses;
}

Loss draw_loss(const Trace& trace, std::size_t index, sim::Random& random) {
  std::vector<Loss> losses = possible_losses(trace, index, random.below(100));
  if (has_many_tears(trace.operations[index]))
    losses.push_back({.operation = index, .kind = LossKind::kDataOfSectors, .seed = random.next()});
  return losses[random.below(losses.size())];
}

bool has_many_tears(const Operation& operation) {
  return operation.kind == OperationKind::kWrite &&
         WrittenUnits(operation, sim::kSectorBytes).has_middle();
}

}  // namespace oncelog::crash_test
