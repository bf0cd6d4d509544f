// Distinguishes the intact file of another release from a corrupt one.
#pragma once

#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog {

/// The message is "unknown version" followed by `rest`. The public `StateFile` uses kDamaged.
inline Error unknown_version_error(ErrorCode code, std::string_view rest) {
  return make_error(code, std::string("unknown version").append(rest))
      .with_cause(Error::Cause::kUnknownVersion);
}

inline bool is_unknown_version(const Error& error) {
  return error.cause == Error::Cause::kUnknownVersion;
}

/// Callers replace or set aside a file that is kDamaged, which must not happen to this one.
inline Error unsupported_if_unknown_version(Error error) {
  if (is_unknown_version(error)) error.code = ErrorCode::kUnsupportedFormat;
  return error;
}

}  // namespace oncelog
