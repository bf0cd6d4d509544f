// Errors that several calls on a log share.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// Names the log in an error from code that does not know it, such as the checks of settings.
/// `Outcome` is a Status or a Result. An error that already has a path keeps it.
template <class Outcome>
Outcome with_log_name(const TopicPartition& name, Outcome outcome) {
  if (outcome.ok() || !outcome.error().path.empty()) return outcome;
  return std::move(outcome).error().at(to_string(name));
}

inline Error append_budget_error(std::int64_t limit_bytes) {
  return make_error(ErrorCode::kBusy, "the store's append queue is full: the log's shard has " +
                                          std::to_string(limit_bytes) +
                                          " bytes of queue_memory_bytes (queue.memory.bytes)");
}

}  // namespace oncelog
