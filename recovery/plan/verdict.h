// The decision table that classifies the end of a segment's chain of valid batches.
//
// Recovery and the read-only tools share it. TailClassifier gathers the evidence, and only this
// table interprets it. See docs/internals/recovery.md#verdicts.
//
// D, the durable floor, is the offset below which all data is known to have been synced.
// W, the window, is the most bytes that the writer of this tail could have left unsynced.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "oncelog/recovery_report.h"

namespace oncelog {

/// What follows a segment's chain of valid batches.
enum class ChainEnd : std::uint8_t {
  kLogEnd,        ///< nothing or only zeros, in the last segment
  kContinued,     ///< nothing or only zeros, and the next segment starts at the next offset
  kGap,           ///< nothing, and the next segment starts at a higher offset
  kInvalidBatch,  ///< invalid bytes, zeros in place of missing batches, or a known loss
};

struct ChainEndEvidence {
  bool garbage_follows = false;      ///< bytes that are neither a valid batch nor all zero
  bool zeros_follow = false;         ///< at least one byte, all zero
  bool last_segment = true;          ///< no later segment
  bool successor_continues = false;  ///< the next segment's base is the next offset
  bool loss_is_known = false;        ///< a trusted sidecar shows that batches are missing here
};

constexpr ChainEnd chain_end_of(const ChainEndEvidence& evidence) {
  if (evidence.garbage_follows || (evidence.loss_is_known && !evidence.last_segment)) {
    return ChainEnd::kInvalidBatch;
  }
  if (evidence.last_segment) return ChainEnd::kLogEnd;
  if (evidence.successor_continues) return ChainEnd::kContinued;
  return evidence.zeros_follow ? ChainEnd::kInvalidBatch : ChainEnd::kGap;
}

struct VerdictEvidence {
  ChainEnd end = ChainEnd::kLogEnd;
  bool below_floor = false;    ///< the next offset expected there is below D
  bool valid_follows = false;  ///< a valid batch follows, here or in a later segment
  bool within_window = false;  ///< all such batches end within W bytes of the invalid one
};

enum class RuleOutcome : std::uint8_t {
  kSound,        ///< nothing is wrong here
  kTorn,         ///< truncate
  kHoled,        ///< save the bytes, then truncate
  kDamageBad,    ///< durable bytes are invalid
  kDamageShort,  ///< the log ends below the durable floor
};

struct VerdictRule {
  enum class Is : std::uint8_t { kNo, kYes, kAny };

  char label = '-';  ///< named in reports and test names
  ChainEnd end = ChainEnd::kLogEnd;
  Is below_floor = Is::kAny;
  Is valid_follows = Is::kAny;
  Is within_window = Is::kAny;
  RuleOutcome outcome = RuleOutcome::kSound;

  constexpr bool matches(const VerdictEvidence& evidence) const {
    return end == evidence.end && holds(below_floor, evidence.below_floor) &&
           holds(valid_follows, evidence.valid_follows) &&
           holds(within_window, evidence.within_window);
  }

 private:
  static constexpr bool holds(Is expected, bool actual) {
    return expected == Is::kAny || (expected == Is::kYes) == actual;
  }
};

namespace verdict_internal {
inline constexpr VerdictRule::Is kN = VerdictRule::Is::kNo;
inline constexpr VerdictRule::Is kY = VerdictRule::Is::kYes;
inline constexpr VerdictRule::Is kX = VerdictRule::Is::kAny;
}  // namespace verdict_internal

inline constexpr std::array<VerdictRule, 8> kVerdictRules{{
    // label  chain end             below D                valid batch follows    within W
    {'1', ChainEnd::kInvalidBatch, verdict_internal::kY, verdict_internal::kX, verdict_internal::kX,
     RuleOutcome::kDamageBad},
    {'2', ChainEnd::kLogEnd, verdict_internal::kY, verdict_internal::kX, verdict_internal::kX,
     RuleOutcome::kDamageShort},
    {'3', ChainEnd::kInvalidBatch, verdict_internal::kN, verdict_internal::kN, verdict_internal::kX,
     RuleOutcome::kTorn},
    {'4', ChainEnd::kInvalidBatch, verdict_internal::kN, verdict_internal::kY, verdict_internal::kY,
     RuleOutcome::kHoled},
    {'5', ChainEnd::kInvalidBatch, verdict_internal::kN, verdict_internal::kY, verdict_internal::kN,
     RuleOutcome::kDamageBad},
    {'c', ChainEnd::kContinued, verdict_internal::kX, verdict_internal::kX, verdict_internal::kX,
     RuleOutcome::kSound},
    {'e', ChainEnd::kLogEnd, verdict_internal::kN, verdict_internal::kX, verdict_internal::kX,
     RuleOutcome::kSound},
    {'g', ChainEnd::kGap, verdict_internal::kX, verdict_internal::kX, verdict_internal::kX,
     RuleOutcome::kSound},
}};

constexpr std::size_t matching_rules(const VerdictEvidence& evidence) {
  std::size_t count = 0;
  for (const VerdictRule& rule : kVerdictRules) {
    if (rule.matches(evidence)) ++count;
  }
  return count;
}

constexpr bool verdict_table_is_exact() {
  for (const ChainEnd end :
       {ChainEnd::kLogEnd, ChainEnd::kContinued, ChainEnd::kGap, ChainEnd::kInvalidBatch}) {
    for (unsigned bits = 0; bits < 8; ++bits) {
      if (matching_rules({end, (bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0}) != 1) {
        return false;
      }
    }
  }
  return true;
}
static_assert(verdict_table_is_exact(), "all possible evidence must match exactly one rule");

/// The one rule that matches.
constexpr const VerdictRule& rule_for(const VerdictEvidence& evidence) {
  for (const VerdictRule& rule : kVerdictRules) {
    if (rule.matches(evidence)) return rule;
  }
  return kVerdictRules.front();  // not reached: the table is exact
}

constexpr Verdict verdict_of(RuleOutcome outcome) {
  switch (outcome) {
    case RuleOutcome::kSound:
      return Verdict::kNone;
    case RuleOutcome::kTorn:
      return Verdict::kTornTail;
    case RuleOutcome::kHoled:
      return Verdict::kHoledTail;
    case RuleOutcome::kDamageBad:
    case RuleOutcome::kDamageShort:
      return Verdict::kDamage;
  }
  return Verdict::kNone;
}

}  // namespace oncelog
