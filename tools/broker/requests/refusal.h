// The error code and message of one element of an admin response.
#pragma once

#include <optional>
#include <string>

#include "oncelog/result.h"

#include "tools/broker/protocol/errors.h"

namespace oncelog::tools::broker {

struct Refusal {
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
};

/// `invalid` is the API's code for kInvalidArgument.
inline Refusal refusal_of(const Status& status, KafkaError invalid) {
  if (status.ok()) return {};
  const bool is_invalid = status.error().code == ErrorCode::kInvalidArgument;
  return {is_invalid ? invalid : error_of(status), to_string(status.error())};
}

template <class Element>
void report(Element& element, const Refusal& refusal) {
  element.error = refusal.error;
  element.message = refusal.message;
}

}  // namespace oncelog::tools::broker
