// The states that a log passes through while another process reads it, and what that may return.
#pragma once

#include <optional>
#include <vector>

#include "tools/torture/store/store_model.h"

namespace oncelog::torture::store_level {

/// The result of one read or copy. The verdicts of the records are ignored.
struct Reading {
  std::vector<ObservedRecord> records = {};
  Offset start = 0;
  std::optional<Offset> last_stable = {};  ///< set for read_committed
};

class Timeline {
 public:
  /// Call it before the read, and after each change of the log.
  void add(const NameModel& name, const Outcomes& outcomes) { states_.push_back({name, outcomes}); }
  bool may_be_absent() const;
  /// The reading must match one state. It may lack the records appended since the first.
  std::optional<Violation> check(const Reading& reading) const;

 private:
  struct State {
    NameModel name;
    Outcomes outcomes;
  };
  std::optional<Violation> compare(Incarnation log, const Reading& reading) const;
  std::optional<Violation> check_keys(const Reading& reading) const;
  bool was_due(RecordId id, const Reading& reading) const;

  std::vector<State> states_;
};

}  // namespace oncelog::torture::store_level
