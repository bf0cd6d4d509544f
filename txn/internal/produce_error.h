// The part of `response_error_of` for Produce, for callers that continue with an `Error`.
#pragma once

#include <cstdint>

#include "oncelog/result.h"

namespace oncelog {

/// Replaces an error of a transaction's verification or of an append with the one that Kafka
/// returns to a Produce request of `api_version`, so that the client retries, aborts or gives up.
ErrorCode produce_error_of(ErrorCode code, std::int16_t api_version) noexcept;

}  // namespace oncelog
