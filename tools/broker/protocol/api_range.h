// The versions of an API that the broker can send.
#pragma once

#include <cstdint>

namespace oncelog::tools::broker {

struct ApiRange {
  std::int16_t key = 0;
  std::int16_t lowest = 0;
  std::int16_t highest = 0;
  std::int16_t flexible_from = 0;  ///< the first version with compact fields and tags
};

}  // namespace oncelog::tools::broker
