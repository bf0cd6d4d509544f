// The findings and actions of log recovery.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/types.h"

namespace oncelog {

/// Classifies the bytes after the last valid batch; see docs/internals/recovery.md#verdicts.
enum class Verdict : std::uint8_t {
  kNone,       ///< the log ends with its last batch, or with zeros
  kTornTail,   ///< an incomplete unsynced write with nothing valid after it; truncated
  kHoledTail,  ///< valid batches follow an incomplete unsynced write; see OnHoledTail
  kDamage,     ///< durable data is corrupt or missing
};
/// "none", "torn_tail", "holed_tail", "damage".
std::string_view to_string(Verdict verdict) noexcept;

/// One location of corrupt or missing durable data.
struct DamageFinding {
  enum class Kind : std::uint8_t {
    kBad,    ///< invalid bytes
    kShort,  ///< the log ends below its durable floor
  };
  Kind kind = Kind::kBad;
  std::string file;                 ///< file name; empty if the log has no segment
  std::int64_t position = 0;        ///< first invalid byte; -1 without a file
  Offset first_offset = kNoOffset;  ///< first offset that cannot be served
  Offset last_offset = kNoOffset;   ///< last one, -1 when not known
  std::string what;                 ///< description
};

/// "file at byte N, offsets A to B: what".
std::string to_string(const DamageFinding& finding);

/// Offsets for which no segment exists.
struct GapFinding {
  Offset first_offset = 0;
  Offset last_offset = 0;
};

/// Corrupt offsets of a log opened read-only. Fetching them returns kDamaged.
struct DamagedRange {
  Offset first_offset = 0;
  Offset last_offset = 0;
};

struct RecoveryPhase {
  std::string name;  ///< "list", "scan", "indexes", "producers", "effects", "sync"
  std::int64_t files = 0;
  std::int64_t bytes = 0;
  std::int64_t duration_ns = 0;
};

struct RecoveryReport {
  bool clean = false;  ///< a valid clean-shutdown marker was found
  Verdict verdict = Verdict::kNone;
  char rule = '-';                   ///< label of the verdict table's row
  std::int64_t truncated_bytes = 0;  ///< removed from .log files, including trailing zeros
  std::int64_t kept_bytes = 0;       ///< the part saved in oncelog-damaged-* files
  std::vector<std::string> kept_files;
  std::vector<DamageFinding> damage;
  std::vector<GapFinding> gaps;
  std::vector<std::string> rebuilt;  ///< names of derived files that were missing or wrong
  std::vector<std::string> removed;  ///< files removed or set aside
  std::vector<std::string> foreign;  ///< unknown files, which were not changed
  Offset snapshot_used = kNoOffset;  ///< -1: producer state came from the log or the sidecar
  bool sidecar_used = false;
  bool duplicate_window_full = true;  ///< false: only retries of replayed batches are detected
  std::int64_t bytes_scanned = 0;
  std::int64_t batches_scanned = 0;
  Offset durable_floor = 0;  ///< data below this offset was known to be durable
  std::vector<RecoveryPhase> phases;
  std::vector<std::string> notes;
  /// With `InspectOptions::trusts_sealed_segments`: the end of the last segment that was not read.
  Offset trusted_end = 0;
};

/// Formats a human-readable report of several lines, without a final newline.
std::string to_string(const RecoveryReport& report);

}  // namespace oncelog
