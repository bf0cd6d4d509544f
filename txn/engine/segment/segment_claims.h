// Decides which background work may use the segment files of an open log at the same time.
//
// Each kind of work holds a claim while it runs, and `conflict_of` lists the claims that keep it
// from starting. Truncation, move and close need none: they wait until the log is idle.
//
// THREADS  the shard's driver. A claim that no waiter waits for may be destroyed on any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "oncelog/types.h"

namespace oncelog {

enum class SegmentUse : std::uint8_t {
  kIndexWrite,   ///< the indexes and snapshot of a rolled segment are not written yet
  kIndexRepair,  ///< a scrub rewrites the indexes of a segment
  kCompaction,   ///< a pass; it changes segments only under kSwap, so it claims none itself
  kSwap,         ///< a compacted segment replaces its sources
  kDeletion,     ///< retention renames segments to ".deleted"
};
inline constexpr std::size_t kSegmentUseCount = 5;

enum class UseConflict : std::uint8_t {
  kNone,
  kSegment,  ///< if both claim the same segment
  kLog,      ///< whichever segments they claim
};

/// Whether a `held` claim keeps a `wanted` one from starting. Index writes run in the order of
/// their rolls. A pass notices at its next swap that retention has deleted its sources.
/// Deletions run one at a time, so that a reader in another process finds no gap between segments.
constexpr UseConflict conflict_of(SegmentUse wanted, SegmentUse held) {
  constexpr UseConflict kNone = UseConflict::kNone;
  constexpr UseConflict kSegment = UseConflict::kSegment;
  constexpr UseConflict kLog = UseConflict::kLog;
  // clang-format off
  constexpr std::array<std::array<UseConflict, kSegmentUseCount>, kSegmentUseCount> kTable{{
      // held:
      // write   repair    compaction  swap      deletion        wanted:
      {kNone,    kSegment, kNone,      kSegment, kSegment},   // index write
      {kSegment, kLog,     kLog,       kLog,     kSegment},   // index repair
      {kSegment, kLog,     kLog,       kLog,     kNone},      // compaction
      {kSegment, kLog,     kNone,      kLog,     kSegment},   // swap
      {kSegment, kLog,     kNone,      kLog,     kLog},       // deletion
  }};
  // clang-format on
  return kTable.at(static_cast<std::size_t>(wanted)).at(static_cast<std::size_t>(held));
}

/// The segments whose base offsets are in [first_base, last_base]. Empty by default.
struct SegmentRange {
  Offset first_base = 0;
  Offset last_base = -1;
};

struct SegmentClaimTable;

/// Released when it is destroyed or assigned to, which runs the waiters that it blocked. May
/// outlive its log.
class SegmentClaim {
 public:
  SegmentClaim() = default;
  SegmentClaim(std::shared_ptr<SegmentClaimTable> table, std::uint64_t id);
  SegmentClaim(const SegmentClaim&) = delete;
  SegmentClaim& operator=(const SegmentClaim&) = delete;
  SegmentClaim(SegmentClaim&& other) noexcept = default;
  SegmentClaim& operator=(SegmentClaim&& other) noexcept;
  ~SegmentClaim() { release(); }

  /// Whether it was acquired and not released. It may have been revoked.
  bool is_acquired() const { return table_ != nullptr; }
  bool is_revoked() const;

 private:
  void release();

  std::shared_ptr<SegmentClaimTable> table_;
  std::uint64_t id_ = 0;
};

class SegmentClaims {
 public:
  SegmentClaims();
  SegmentClaims(const SegmentClaims&) = delete;
  SegmentClaims& operator=(const SegmentClaims&) = delete;
  ~SegmentClaims() = default;

  /// The use of a claim that conflicts with the wanted one. Without a range, only conflicts of the
  /// whole log count.
  std::optional<SegmentUse> blocker(SegmentUse wanted, SegmentRange range = {}) const;
  /// The lowest base offset from `first_base` on that has a kSegment conflict with `wanted`, or the
  /// largest offset if there is none.
  Offset available_end(SegmentUse wanted, Offset first_base) const;
  /// REQUIRES: there is no blocker.
  [[nodiscard]] SegmentClaim acquire(SegmentUse use, SegmentRange range = {});
  /// Runs `then` when the last claim that blocks `wanted` in the whole log is released. An earlier
  /// waiter may acquire a new one, so `then` checks again. REQUIRES: there is a blocker.
  void when_unblocked(SegmentUse wanted, std::function<void()> then);
  /// Ends the claims of `use` without waiting for their holders, which check `is_revoked`.
  void revoke(SegmentUse use);

 private:
  const std::shared_ptr<SegmentClaimTable> table_;
};

}  // namespace oncelog
