// Runs the user's commands, and counts crash states.
#include "tools/torture/crash_test/session.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "storage/io/os_error.h"
#include "tools/common/interrupt.h"
#include "tools/common/shell_word.h"
#include "tools/common/text.h"
#include "tools/torture/crash_test/trace/directory.h"
#include "tools/torture/crash_test/trace/owner_access.h"
#include "tools/torture/disk/folder.h"

namespace oncelog::crash_test {
namespace {

Error interrupt_error() {
  return make_error(ErrorCode::kBusy, "interrupted");
}

Status run_to_end(const std::string& name, const ShellCommand& command) {
  ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
  ONCELOG_TRY_ASSIGN(const auto job, ShellJob::start(command, out, out));
  const int exit_code = job->wait([] { return false; }).value_or(-1);
  return exit_code == 0 ? Status()
                        : command_error(name, exit_code, out.tail(OutputFile::kShownBytes));
}

/// File systems reject writes shortly before their free space reaches zero.
bool is_disk_full(const std::string& directory) {
  constexpr std::uint64_t kSlackBytesMax = 1 << 20;
  struct statvfs disk {};
  if (::statvfs(directory.c_str(), &disk) != 0) return false;
  const std::uint64_t slack_bytes =
      std::min<std::uint64_t>(kSlackBytesMax, disk.f_blocks * disk.f_frsize / 64);
  return disk.f_bavail * disk.f_frsize < slack_bytes || (disk.f_files > 0 && disk.f_favail == 0);
}

Error full_disk_error(const std::string& directory, Method method) {
  return make_error(
             ErrorCode::kDiskFull,
             tools::text("the disk was full while the check ran, so its failure proves nothing; {}",
                         method == Method::kBlocks
                             ? "raise --disk-mib"
                             : "free some space or choose another disk with --keep"))
      .at(directory);
}

/// Changes with any name, size or modification time in the directory.
std::uint64_t fingerprint(const std::string& directory) {
  const UnlockedDirectory unlocked(directory);
  std::vector<std::string> paths = unlocked.paths();
  paths.emplace_back(".");
  std::uint64_t hash = 0;
  for (const std::string& path : paths) {
    struct stat file {};
    ::lstat((directory + '/' + path).c_str(), &file);
    hash = combine_hashes(hash, hash_of(tools::text("{} {} {} {}", path, file.st_size,
                                                    file.st_mtim.tv_sec, file.st_mtim.tv_nsec)));
  }
  return hash;
}

}  // namespace

std::string_view complete_lines(std::string_view output) {
  return output.substr(0, output.rfind('\n') + 1);
}

std::string crash_text(const std::string& crash, std::string_view lines) {
  return tools::text("{}; lines acknowledged: {}", crash, std::ranges::count(lines, '\n'));
}

bool is_exec_failure(int exit_code) {
  return exit_code == 126 || exit_code == 127;
}

Error command_error(const std::string& name, int exit_code, std::string output) {
  if (output.ends_with('\n')) output.pop_back();
  if (is_exec_failure(exit_code)) output += "; it runs in another directory, so use absolute paths";
  return make_error(
      ErrorCode::kInvalidArgument,
      name + " exited with " + std::to_string(exit_code) + (output.empty() ? "" : ": " + output));
}

Error no_changes_error() {
  return make_error(ErrorCode::kInvalidArgument,
                    "nothing was tested: the workload changed no file in its working directory");
}

Status copy_directory(const std::string& from, const std::string& to) {
  ONCELOG_TRY(remove_directory(to));
  const std::string command =
      "cp -a -- " + tools::shell_word(from + "/.") + ' ' + tools::shell_word(to);
  const UnlockedDirectory source(from);
  ONCELOG_TRY(run_to_end(command, {command, "."}));
  return source.lock_copy(to);
}

double Session::elapsed() const {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
}

bool Session::has_failed() const {
  return !result_.failures.empty() &&
         !(options_.keeps_going && result_.method == Method::kSystemCalls);
}

bool Session::must_stop() const {
  return has_failed() || tools::stop_wanted() || result_.states >= options_.states;
}

bool Session::is_over() const {
  return must_stop() || (result_.states > 0 && elapsed() >= options_.seconds);
}

std::string Session::kept_directory() const {
  return kept_states_ == 0 ? home_ : tools::text("{}/failure-{}", home_, kept_states_ + 1);
}

Status Session::prepare_work() {
  ONCELOG_TRY(remove_directory(work_));
  if (::mkdir(work_.c_str(), 0755) != 0) return os_error(errno, "cannot create a directory", work_);
  if (!options_.setup.empty()) ONCELOG_TRY(run_to_end("the setup", {options_.setup, work_}));
  if (!first_workload_) probe_states_.save_start(work_);
  return {};
}

Status Session::run_workload(const OutputFile& out, const Deadline& deadline,
                             const std::function<Status()>& before_kill) {
  ++result_.workloads;
  const std::uint64_t before = fingerprint(work_);
  ONCELOG_TRY_ASSIGN(const OutputFile errors, OutputFile::make());
  ONCELOG_TRY_ASSIGN(auto job, ShellJob::start({options_.workload, work_}, out, errors));
  const std::optional<int> exit_code = job->wait(deadline);
  ONCELOG_TRY(before_kill());
  job.reset();
  if (fingerprint(work_) != before) has_changed_file_ = true;
  if (exit_code.value_or(0) != 0)
    return command_error("the workload", *exit_code, errors.tail(OutputFile::kShownBytes));
  if (!first_workload_) note_workload(out.read(), !exit_code);
  return {};
}

void Session::note_workload(std::string_view output, bool was_stopped) {
  if (first_workload_) return;
  first_workload_ = FirstWorkload{was_stopped};
  probe_states_.save_end(work_, complete_lines(output));
  if (was_stopped && options_.workload_ms && !tools::stop_wanted())
    warn("the workload was stopped before its end; raise --workload-seconds to test more");
}

Status Session::require_changes() const {
  return has_changed_file_ ? Status() : no_changes_error();
}

Result<Verdict> Session::check_in(const std::string& directory, std::size_t job,
                                  std::string_view lines) const {
  const std::string command = tools::text("export ONCELOG_JOB={}; {}", job, options_.check);
  ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
  ONCELOG_TRY_ASSIGN(const auto shell, ShellJob::start({command, directory, lines}, out, out));
  const Deadline expired = deadline_after(static_cast<double>(options_.check_ms) / 1000);
  // Sampled while the check runs, because it may remove its files when a write fails.
  bool was_full = false;
  const std::optional<int> exit_code = shell->wait([&] {
    was_full = was_full || is_disk_full(directory);
    return expired();
  });
  if (tools::stop_wanted()) return interrupt_error();
  if (exit_code == 0) return Verdict();
  std::string output = out.tail(OutputFile::kShownBytes);
  // A failed fallocate leaves the space free. After an injected fault, the message may be an old
  // one.
  const bool lacked_space =
      std::ranges::count(options_.faults, FaultKind::kSpace) == 0 &&
      (output.contains("No space left on device") || output.contains("no space left on device"));
  if (was_full || lacked_space || is_disk_full(directory))
    return full_disk_error(directory, result_.method);
  if (!exit_code) {
    return Verdict{tools::text("the check exceeded {} ms or its output limit", options_.check_ms),
                   std::move(output)};
  }
  if (is_exec_failure(*exit_code)) return command_error("the check", *exit_code, std::move(output));
  return Verdict{tools::text("the check exited with {}", *exit_code), std::move(output)};
}

void Session::count_state(std::string_view lines) {
  ++result_.states;
  probe_states_.note_lines(lines);
  if (!lines.empty()) ++result_.states_with_lines;
  show_progress([&] { return count_text(result_.states, "crash state"); });
}

void Session::count_state(const Verdict& verdict, std::string_view lines,
                          const std::string& crash) {
  count_state(lines);
  if (!verdict.failure.empty())
    result_.failures.push_back({crash_text(crash, lines), verdict.failure, verdict.output});
}

Status Session::keep(std::string_view lines, std::string_view operations) {
  for (const auto& [name, content] :
       {std::pair("acknowledged", lines), {"operations", operations}}) {
    torture::disk::Folder folder(kept_directory());
    folder.write(name, content);
    folder.truncate(name, content.size());
    ONCELOG_TRY(folder.status());
  }
  result_.failures.back().kept = kept_directory();
  ++kept_states_;
  return {};
}

void Session::warn(const std::string& warning) {
  if (std::ranges::count(result_.warnings, warning) > 0) return;
  result_.warnings.push_back(warning);
  options_.on_progress("");
  options_.on_warning(warning);
}

void Session::show_progress(const std::function<std::string()>& stage) {
  if (elapsed() < progress_seconds_ + 0.5) return;
  progress_seconds_ = elapsed();
  options_.on_progress(tools::text("{:.0f} s: {}", progress_seconds_, stage()));
}

}  // namespace oncelog::crash_test
