// Keeps the state of a writer's clients, so that the next process can retry their batches.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/types.h"

#include "tools/torture/load/workload.h"

namespace oncelog::torture {

/// Runs in the parent, which outlives the writers.
class ClientTracker {
 public:
  explicit ClientTracker(std::vector<LogOptions> options) { state_.options = std::move(options); }

  void keep(LogNumber log, SentCopy copy);
  void follow(const Event& event);
  /// The state for the next process.
  ClientState next_generation();

 private:
  struct Copy {
    ProducerId producer_id = kNoProducerId;
    std::uint64_t content = 0;
    SentCopy sent;
  };
  using Copies = std::deque<Copy>;  // oldest first, of one log

  ClientState state_;
  std::map<LogNumber, Copies> copies_;
  std::map<BatchNumber, std::uint64_t> pending_;  // content hashes, also of retries
};

}  // namespace oncelog::torture
