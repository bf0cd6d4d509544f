// Writes the history of a run as JSON lines. tests/README.md#histories describes the
// format.
#pragma once

#include <cstdint>
#include <ostream>
#include <string_view>

#include "tools/common/json.h"
#include "tools/torture/check/event.h"
#include "tools/torture/check/violation.h"

namespace oncelog::torture {

using tools::Json;

/// LIFETIME  borrows the stream, whose state reports a failed write.
class HistoryWriter {
 public:
  /// Writes the first line, which names the mode and the seed.
  HistoryWriter(std::ostream& out, std::string_view mode, std::uint64_t seed);

  /// Writes {"index": N, "type": TYPE, ...fields}.
  void add(std::string_view type, const Json& fields);
  void event(const Event& event);
  /// Free text, without its indentation.
  void note(std::string_view text);
  /// `how` describes the crash that led to the violation.
  void violation(const Violation& violation, std::string_view how);

 private:
  std::ostream& out_;
  std::uint64_t lines_ = 0;
};

}  // namespace oncelog::torture
