// What all methods of `torture run` share: the directories, the user's commands, limits and result.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "oncelog/result.h"

#include "storage/sim/random.h"
#include "tools/torture/crash_test/crash_test.h"
#include "tools/torture/crash_test/probe_states.h"
#include "tools/torture/crash_test/process/shell_job.h"

namespace oncelog::crash_test {

/// The outcome of one run of the check.
struct Verdict {
  std::string failure;  ///< empty if it passed
  std::string output;
};

/// The first run of the workload, which has no fault and is not crashed early.
struct FirstWorkload {
  bool was_stopped = false;  ///< at its time limit
};

class Session {
 public:
  /// `home` is the run's own directory, as a canonical path.
  Session(const TestOptions& options, std::string home)
      : options_(options), home_(std::move(home)), work_(home_ + "/work"), random_(options.seed) {}

  const TestOptions& options() const { return options_; }
  TestResult& result() { return result_; }
  sim::Random& random() { return random_; }
  /// The directory of the user's commands.
  const std::string& work() const { return work_; }
  void move_work(std::string directory) { work_ = std::move(directory); }
  /// Where the next failing state is kept.
  std::string kept_state() const { return kept_directory() + "/state"; }

  ProbeStates& probe_states() { return probe_states_; }
  const std::optional<FirstWorkload>& first_workload() const { return first_workload_; }

  double elapsed() const;
  /// Whether a failure has ended the run.
  bool has_failed() const;
  /// As `is_over`, but without the time limit.
  bool must_stop() const;
  bool is_over() const;
  double workload_seconds() const {
    return static_cast<double>(options_.workload_ms.value_or(kDefaultWorkloadMs)) / 1000;
  }

  /// Empties the working directory, and runs the setup command.
  Status prepare_work();
  /// Runs the workload unrecorded, and calls `before_kill` once it has ended or must end.
  Status run_workload(const OutputFile& out, const Deadline& deadline,
                      const std::function<Status()>& before_kill);
  /// Only the first call has an effect. REQUIRES: the workload's files are still in `work`.
  void note_workload(std::string_view output, bool was_stopped);
  /// Fails unless a workload of `run_workload` has changed a file.
  Status require_changes() const;
  /// Fails at an interrupt, if the check cannot be executed, and if it fails on a full disk.
  Result<Verdict> check(std::string_view lines) const { return check_in(work_, 0, lines); }
  /// `job` distinguishes the checks that run at the same time.
  Result<Verdict> check_in(const std::string& directory, std::size_t job,
                           std::string_view lines) const;
  void count_state(std::string_view lines);
  /// Counts a crash state, and records its failure if it has one.
  void count_state(const Verdict& verdict, std::string_view lines, const std::string& crash);
  /// REQUIRES: the state of the last failure is in `kept_state`.
  Status keep(std::string_view lines, std::string_view operations = {});

  void warn(const std::string& warning);
  /// At most twice a second.
  void show_progress(const std::function<std::string()>& stage);

 private:
  std::string kept_directory() const;

  const TestOptions& options_;
  const std::string home_;
  std::string work_;
  sim::Random random_;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  double progress_seconds_ = 0;
  std::size_t kept_states_ = 0;
  bool has_changed_file_ = false;
  std::optional<FirstWorkload> first_workload_;
  ProbeStates probe_states_{home_ + "/probe"};
  TestResult result_;
};

Error command_error(const std::string& name, int exit_code, std::string output);
Error no_changes_error();
bool is_exec_failure(int exit_code);
std::string_view complete_lines(std::string_view output);
/// Adds the number of lines to the description of a crash.
std::string crash_text(const std::string& crash, std::string_view lines);
/// Replaces `to`, and keeps links, holes, owners and times.
Status copy_directory(const std::string& from, const std::string& to);

}  // namespace oncelog::crash_test
