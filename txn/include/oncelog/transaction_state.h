// The state of a transactional id in the transaction coordinator.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <string_view>

#include "oncelog/cxx20.h"

namespace oncelog {

/// The values are those stored in Kafka's __transaction_state topic.
enum class TransactionState : std::int8_t {
  kEmpty = 0,          ///< no transaction has begun
  kOngoing = 1,        ///< a transaction is open
  kPrepareCommit = 2,  ///< decided; markers are being written
  kPrepareAbort = 3,
  kCompleteCommit = 4,  ///< every partition has its marker
  kCompleteAbort = 5,
  kDead = 6,               ///< the id is expiring; in memory only
  kPrepareEpochFence = 7,  ///< its producer is being fenced; in memory only
};

/// Kafka's name, e.g. "PrepareCommit".
std::string_view to_string(TransactionState state) noexcept;

}  // namespace oncelog
