// The seeds of a torture run: given on the command line, or from a random start.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::tools {

inline constexpr std::string_view kSeedsHelp =
    "A..B, A.. (from A) or A (default: from a random seed, printed on stderr)";
inline constexpr std::string_view kSecondsHelp =
    "time limit (default: 60, or none if --seeds has a last seed)";

struct SeedRange {
  std::uint64_t first = 0;
  std::optional<std::uint64_t> last = {};  ///< inclusive; empty: the range is open

  /// The number of seeds, or `otherwise` for an open range.
  std::int64_t count_or(std::int64_t otherwise) const;
  /// The time limit that kSecondsHelp describes.
  double seconds(std::optional<std::int64_t> requested) const;
};

/// Interprets `--seeds` and a mode's own option for its first seed, of which at most one may be
/// given. With neither, it draws a first seed and prints it at once, so that a run that crashes can
/// be repeated.
Result<SeedRange> choose_seeds(std::string_view seeds, std::optional<std::int64_t> first = {});

}  // namespace oncelog::tools
