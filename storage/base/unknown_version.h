// Distinguishes the intact file of another release from a corrupt one.
#pragma once

#include <string_view>

#include "oncelog/result.h"

namespace oncelog {

/// Begins the message of such an error. The public `StateFile` gives it the code kDamaged.
inline constexpr std::string_view kUnknownVersionMessage = "unknown version";

inline bool is_unknown_version(const Error& error) {
  return error.message.starts_with(kUnknownVersionMessage);
}

/// Callers replace or set aside a file that is kDamaged, which must not happen to this one.
inline Error unsupported_if_unknown_version(Error error) {
  if (is_unknown_version(error)) error.code = ErrorCode::kUnsupportedFormat;
  return error;
}

}  // namespace oncelog
