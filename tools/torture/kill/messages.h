// What the frames of a life say: payloads for a channel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "tools/torture/check/history.h"
#include "tools/torture/check/violation.h"
#include "tools/torture/load/clients.h"

namespace oncelog::torture {

/// kCopy: log, batch number and bytes; epoch and sequence are in the bytes.
std::vector<std::byte> encode_copy(LogNumber log, const SentCopy& copy);
std::pair<LogNumber, SentCopy> decode_copy(std::span<const std::byte> payload);

/// kViolation.
std::vector<std::byte> encode_violation(const Violation& violation);
Violation decode_violation(std::span<const std::byte> payload);

/// kRecovered.
struct Recovered {
  std::uint64_t acknowledged_checked = 0;
  std::size_t segments_most = 0;
  bool open_txn = false;
  std::vector<RecoveredLog> logs;
};
std::vector<std::byte> encode_recovered(const Recovered& recovered);
Recovered decode_recovered(std::span<const std::byte> payload);

}  // namespace oncelog::torture
