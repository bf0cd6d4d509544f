// Collects every reason to refuse a migration, so that one run reports them all.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools::migrate {

struct Findings {
  std::vector<std::string> refusals;
  std::vector<std::string> notes;
  /// The target may hold aborted records of an interrupted run.
  bool needs_read_committed = false;
  bool complete = true;  ///< false if a note says that records or offsets may be missing

  /// For a step that can be repeated.
  void note_once(std::string note) {
    if (std::ranges::count(notes, note) == 0) notes.push_back(std::move(note));
  }
  void note_omission(std::string note) {
    notes.push_back(std::move(note));
    complete = false;
  }

  /// Turns the cluster's rejection of a request into a refusal. Returns only kBusy.
  Status refuse_unless(const Status& accepted) {
    if (accepted.ok() || accepted.error().code == ErrorCode::kBusy) return accepted;
    refusals.push_back(accepted.error().message);
    return {};
  }

  /// kPolicyViolation if there are refusals.
  Status verdict() const {
    if (refusals.empty()) return {};
    return make_error(ErrorCode::kPolicyViolation, "the migration was refused");
  }
};

}  // namespace oncelog::tools::migrate
