// `torture run`: crashes a user's workload, and runs the user's check on each crash state.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/sim_disk.h"

#include "tools/torture/crash_test/baseline.h"
#include "tools/torture/crash_test/search/diagnosis.h"
#include "tools/torture/crash_test/search/timeline.h"
#include "tools/torture/disk/devices.h"

namespace oncelog::crash_test {

enum class Method : std::uint8_t {
  kSystemCalls,  ///< power loss on the simulated disk
  kBlocks,       ///< power loss on a real file system
  kKill,
  kReplay,
};

inline constexpr std::int64_t kDefaultWorkloadMs = 2000;

struct TestOptions {
  std::string workload;
  std::string check;
  std::string setup;
  std::string recover;  ///< requires kSystemCalls, as `faults` do
  std::vector<FaultKind> faults;
  Method method = Method::kSystemCalls;
  MetadataMode ordering = MetadataMode::kStrict;
  torture::disk::FileSystemKind file_system = torture::disk::FileSystemKind::kExt4;
  std::int64_t disk_mib = 512;
  std::int64_t recording_mib = 1024;
  /// Unset: kDefaultWorkloadMs, and a workload that it stops makes the run incomplete.
  std::optional<std::int64_t> workload_ms;
  std::int64_t check_ms = 60'000;
  double seconds = 60;
  std::uint64_t states = UINT64_MAX;
  std::uint64_t seed = 1;
  std::string keep;    ///< the parent of the run's directory; empty: the temporary directory
  std::string replay;  ///< the kept state for kReplay
  bool keeps_going =
      false;  ///< after a failure; only kSystemCalls uses this, `baseline` and `jobs`
  Baseline baseline;
  std::int64_t jobs = 1;
  bool is_strict = false;                  ///< every gap prevents a pass
  std::vector<std::string> accepted_gaps;  ///< each `Gap::kind` that passes, unless it is fatal
  std::function<void(std::string_view)> on_progress;
  std::function<void(const std::string&)> on_warning;
};

struct CheckFailure {
  std::string crash;
  std::string what;
  std::string output;     ///< the end of what the check printed
  std::string kept = {};  ///< a directory for `TestOptions::replay`
  std::optional<Diagnosis> diagnosis = {};
  std::string id = {};  ///< see `cause_id`; empty if no cause was established
  bool is_in_baseline = false;
  bool is_repeatable = true;  ///< false if the check gave different results for one state
  std::vector<TimelineEvent> timeline = {};
};

/// Something that a run did not test, which makes it incomplete.
struct Gap {
  std::string_view kind;  ///< a literal, for JSON
  std::string reason;
  std::string remedy;
  bool is_fatal = false;  ///< the run could hardly have found a bug, whatever the program is

  /// The acknowledgements were not tested, which suits only some programs.
  bool needs_acceptance() const {
    return kind == "check" || kind == "no_lines" || kind == "late_lines";
  }
};

struct Share {
  std::uint64_t covered = 0;
  std::uint64_t total = 0;
};

/// A state that equals a checked one counts as covered.
struct Coverage {
  Share call_sites;
  Share acknowledgements;
  Share single_operations;
  Share pairs;
  Share prefixes;
  Share faults;
  std::uint64_t random_subsets = 0;
  std::uint64_t recovery_states = 0;
};

struct TestResult {
  Method method = Method::kSystemCalls;  ///< kBlocks for a workload that needs asynchronous I/O
  double seconds = 0;
  std::uint64_t workloads = 0;
  std::uint64_t states = 0;
  std::uint64_t states_with_lines = 0;
  std::optional<Coverage> coverage;     ///< of kSystemCalls
  std::vector<TimelineEvent> timeline;  ///< the end of the first recording
  std::vector<std::string> warnings;
  std::vector<Gap> gaps;
  std::vector<CheckFailure> failures;  ///< one for each cause
  bool interrupted = false;

  /// The first failure that is not in the baseline, or null.
  const CheckFailure* failure() const;
};

/// Fails if the workload fails or changes no file, or if a command cannot be executed.
/// REQUIRES: this process has one thread.
Result<TestResult> run_crash_test(const TestOptions& options);

/// Why the block recorder cannot test this file system here, or nothing.
std::optional<std::string> why_no_block_recorder(torture::disk::FileSystemKind kind);

}  // namespace oncelog::crash_test
