// What the torture modes print: failures as JSON lines, the summary as text or as JSON.
#pragma once

#include <cstdint>
#include <string_view>

#include "tools/common/json.h"
#include "tools/torture/check/tally.h"
#include "tools/torture/sim/seeds.h"

namespace oncelog::tools {

/// Returns 0 if `whole` is 0.
double percent(std::uint64_t part, std::uint64_t whole);
std::int64_t per_minute(std::uint64_t count, double seconds);
/// To two decimals.
double rounded(double value);

/// One JSON line on stdout.
void print_failure(std::string_view mode, const torture::Failure& failure);
/// Has a seed that crashes the process or does not return print its number. `mode` is a literal.
void name_seed_on_crash(std::string_view mode, torture::SeedsOptions& seeds);
Json summary_json(std::string_view mode, const torture::SeedsResult& result);
void print_summary(const torture::SeedsResult& result);

}  // namespace oncelog::tools
