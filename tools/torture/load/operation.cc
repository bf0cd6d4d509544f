// Names and draws of operations.
#include "tools/torture/load/operation.h"

#include "storage/base/assert.h"
#include "storage/sim/random.h"

namespace oncelog::torture {
namespace {

constexpr std::array<std::string_view, kOperationKinds> kNames{
    "append",         "markers",  "retry",          "fenced",    "out_of_order", "bump_epoch",
    "roll",           "truncate", "delete_records", "retention", "checkpoint",   "flush",
    "high_watermark", "clock",    "options",        "reopen",    "fault",        "crash",
    "compact",        "shortage", "fail_directory", "drop"};

}  // namespace

std::string_view to_string(OperationKind kind) noexcept {
  return kNames[static_cast<std::size_t>(kind)];
}

Operation draw_operation(const OperationWeights& weights, std::uint64_t random) {
  sim::Random draw(random);
  std::uint64_t sum = 0;
  for (const std::uint32_t weight : weights)
    sum += weight;
  ONCELOG_ASSERT(sum > 0);
  std::uint64_t at = draw.below(sum);
  std::size_t kind = 0;
  while (at >= weights[kind]) {
    at -= weights[kind];
    ++kind;
  }
  return {static_cast<OperationKind>(kind), draw.next()};
}

}  // namespace oncelog::torture
