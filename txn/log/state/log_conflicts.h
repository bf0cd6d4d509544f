// The operations of an open log, and which of them may run at the same time. `LogGate` applies
// this table. docs/internals/architecture.md#the-gate has a copy, which a test compares with it.
//
// Deletions run one at a time, so that a reader in another process finds no gap between segments.
// Such readers do not use the gate, and check the files themselves.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace oncelog {

enum class LogOperation : std::uint8_t {
  kAppend,        ///< until the writer has it
  kFlush,         ///< or a roll, until the writer has it
  kRoleChange,    ///< of the leadership, or of the log's relation to its bucket
  kTruncation,    ///< this and the next three pause the log
  kMove,          ///< the switch to the copy
  kClose,         ///< after the closing maintenance
  kReload,        ///< after a recoverable write error
  kSettings,      ///< `set_options`
  kRetention,     ///< raises the log start offset, also for `delete_records`
  kManifestSave,  ///< a step of the last two, or of an upload
  kDeletion,      ///< renames segments below the log start offset
  kCompaction,    ///< a pass; it changes segments only in a swap
  kSwap,          ///< a compacted segment replaces its sources
  kIndexWrite,    ///< from a roll until the segment's derived files are saved
  kIndexRepair,   ///< a step of a scrub
  kScrub,
  kBackup,  ///< it has segments only as part of a backup of the store
  kUpload,  ///< or any other call that compares the log with its bucket
};
inline constexpr std::size_t kLogOperationCount = 18;

/// What a new operation does about an earlier one.
enum class Conflict : char {
  kNone = '.',
  kWaits = 'w',
  kIsRefused = 'r',
  kAvoidsSegments = 's',
  kCancels = 'c',
};

struct ConflictRow {
  std::string_view name;
  std::string_view cells;  ///< one for each earlier operation, in the order of the rows
};

// clang-format off
inline constexpr std::array<ConflictRow, kLogOperationCount> kConflicts{{
    //                 ap fl ro tr mo cl rl se re ma de co sw iw ir sc ba up
    {"append",        ".  w  w  w  w  w  w  .  .  .  .  .  .  .  .  .  .  ."},
    {"flush, roll",   "w  w  w  w  w  w  w  .  .  .  .  .  .  .  .  .  .  ."},
    {"role change",   "w  w  w  w  w  w  w  .  .  .  .  .  .  .  .  .  .  c"},
    {"truncation",    "w  w  w  w  w  w  w  w  w  w  w  c  w  .  w  c  c  c"},
    {"move",          "w  w  w  w  w  w  w  w  w  w  w  c  w  .  w  c  c  c"},
    {"close",         "w  w  w  w  w  w  w  w  w  w  w  c  w  .  w  c  c  c"},
    {"reload",        ".  .  .  w  w  w  w  .  .  .  .  c  .  .  .  c  c  c"},
    {"settings",      ".  .  .  w  w  w  w  w  w  .  .  .  .  .  .  .  .  ."},
    {"retention",     ".  .  .  w  w  w  w  w  .  .  .  .  .  .  .  .  .  ."},
    {"manifest save", ".  .  .  w  w  w  w  .  .  w  .  .  .  .  .  .  .  ."},
    {"deletion",      ".  .  .  w  w  w  w  .  .  .  w  .  w  s  w  .  s  ."},
    {"compaction",    ".  .  .  r  r  r  r  .  .  .  .  r  r  s  r  .  s  ."},
    {"swap",          ".  .  .  r  r  r  r  .  .  .  s  .  r  s  r  .  s  ."},
    {"index write",   ".  .  .  .  .  .  .  .  .  .  s  .  s  .  s  .  .  ."},
    {"index repair",  ".  .  .  r  r  r  r  .  .  .  s  r  r  s  r  .  .  ."},
    {"scrub",         ".  .  .  w  w  w  w  .  .  .  .  .  .  .  .  .  .  ."},
    {"backup",        ".  .  .  w  w  w  w  .  .  .  .  .  w  .  .  .  .  ."},
    {"upload",        ".  .  w  w  w  w  w  .  .  .  .  .  .  .  .  .  .  ."},
}};
// clang-format on

constexpr std::size_t row_of(LogOperation operation) {
  return static_cast<std::size_t>(operation);
}

constexpr Conflict conflict_of(LogOperation wanted, LogOperation earlier) {
  return static_cast<Conflict>(kConflicts.at(row_of(wanted)).cells.at(3 * row_of(earlier)));
}

/// How often each operation (the first index) started beside, or cancelled, a running one.
using OverlapCounts = std::array<std::array<std::int64_t, kLogOperationCount>, kLogOperationCount>;

/// Makes the logs that this thread drives add to `counts`, until the next call. For simulations.
void count_overlaps_in(OverlapCounts* counts);

}  // namespace oncelog
