// Parses --seeds and draws the default.
#include "tools/torture/commands/seed_range.h"

#include <algorithm>
#include <charconv>
#include <random>
#include <system_error>

#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

std::optional<std::uint64_t> parse_seed(std::string_view digits) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  return value;
}

std::optional<SeedRange> parse_seed_range(std::string_view seeds) {
  const std::size_t dots = seeds.find("..");
  const auto first = parse_seed(seeds.substr(0, dots));
  if (!first) return std::nullopt;
  if (dots == std::string_view::npos) return SeedRange{*first, first};
  if (dots + 2 == seeds.size()) return SeedRange{*first};
  const auto last = parse_seed(seeds.substr(dots + 2));
  if (!last || *last < *first) return std::nullopt;
  return SeedRange{*first, last};
}

}  // namespace

std::int64_t SeedRange::count_or(std::int64_t otherwise) const {
  if (!last) return otherwise;
  return static_cast<std::int64_t>(std::min<std::uint64_t>(*last - first, INT64_MAX - 1)) + 1;
}

double SeedRange::seconds(std::optional<std::int64_t> requested) const {
  constexpr std::int64_t kDefault = 60;
  constexpr std::int64_t kNoLimit = 1'000'000'000;  // still fits a deadline in nanoseconds
  return static_cast<double>(requested.value_or(last ? kNoLimit : kDefault));
}

Result<SeedRange> choose_seeds(std::string_view seeds, std::optional<std::int64_t> first) {
  if (first && !seeds.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--seeds cannot be combined with another seed option");
  }
  if (first) return SeedRange{static_cast<std::uint64_t>(*first)};
  if (seeds.empty()) {
    const std::uint64_t drawn = std::random_device()();
    print_error(text("starting at random seed {0}; repeat with --seeds {0}..", drawn));
    return SeedRange{drawn};
  }
  if (const auto range = parse_seed_range(seeds)) return *range;
  return make_error(ErrorCode::kInvalidArgument,
                    text("--seeds takes A..B with A <= B, A.. or A, not '{}'", seeds));
}

}  // namespace oncelog::tools
