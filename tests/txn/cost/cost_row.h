// A public call and the limits of its I/O.
#pragma once

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "tests/txn/cost/cost_world.h"

namespace oncelog::testing {

/// For the base size, and for ten times the bytes per segment, the segments and the logs.
using Limits = std::array<std::int64_t, 4>;

struct CostRow {
  const char* name = "";
  Limits read_kb{};
  Limits written_kb{};
  Limits syncs{};
  void (*call)(CostWorld&) = nullptr;
  Limits requests{};  ///< to the bucket
};

inline Buffer small_batch() {
  RecordBatchBuilder builder(RecordBatchOptions{});
  builder.add({.timestamp_ms = SimClock::kStartMs, .key = "k", .value = "v"});
  return std::move(builder).finish();
}

std::vector<CostRow> transaction_rows();
std::vector<CostRow> tiered_rows();

}  // namespace oncelog::testing
