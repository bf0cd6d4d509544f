// The error for a corrupt derived file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "oncelog/result.h"

namespace oncelog {

/// A kDamaged error at a byte position in a file. The caller adds the path.
inline Error damaged_at(std::size_t position, std::string what) {
  return make_error(ErrorCode::kDamaged, std::move(what))
      .at({}, static_cast<std::int64_t>(position));
}

}  // namespace oncelog
