// For power losses, one recording of the workload yields many crash states. A kill yields one.
#include "tools/torture/run/program_run.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <utility>
#include <vector>

#include "storage/io/os_error.h"
#include "tools/common/shell_word.h"
#include "tools/torture/disk/folder.h"
#include "tools/torture/disk/recording.h"
#include "tools/torture/disk/rig.h"
#include "tools/torture/disk/sandbox.h"
#include "tools/torture/disk/stop.h"
#include "tools/torture/run/shell_job.h"

namespace oncelog::torture {
namespace {

constexpr std::size_t kShownOutputBytes = 4096;
constexpr std::size_t kStatesPerRecording = 200;
constexpr std::size_t kStatesPerPass = 20;  // sorted, because the recorder rewinds slowly

std::string_view complete_lines(std::string_view output) {
  return output.substr(0, output.rfind('\n') + 1);
}

bool is_exec_failure(int exit_code) {
  return exit_code == 126 || exit_code == 127;
}

Error command_error(const std::string& name, int exit_code, const OutputFile& errors) {
  std::string output = errors.read(kShownOutputBytes);
  if (output.ends_with('\n')) output.pop_back();
  if (is_exec_failure(exit_code)) output += "; it runs in another directory, so use absolute paths";
  return make_error(
      ErrorCode::kInvalidArgument,
      name + " exited with " + std::to_string(exit_code) + (output.empty() ? "" : ": " + output));
}

/// Replaces `to`, and keeps links, holes, owners and times.
Status copy_state(const std::string& from, const std::string& to) {
  std::error_code error;
  std::filesystem::remove_all(to, error);
  if (error) return os_error(error.value(), "cannot remove", to);
  ONCELOG_TRY_ASSIGN(const OutputFile errors, OutputFile::make());
  const std::string command =
      "cp -a -- " + tools::shell_word(from + "/.") + ' ' + tools::shell_word(to);
  ONCELOG_TRY_ASSIGN(const auto job, ShellJob::start(command, ".", {}, errors, errors));
  const int exit_code = job->wait(3600).value_or(-1);
  return exit_code == 0 ? Status() : command_error(command, exit_code, errors);
}

/// A block log, and the workload's output at each position in it.
struct RecordedOutput {
  RecordedOutput(const disk::LogOutline& outline, std::string all) : output(std::move(all)) {
    std::size_t bytes = 0;
    for (const disk::LogOutline::Entry& entry : outline.entries) {
      if (entry.kind == disk::BlockLog::Entry::Kind::kFlush) flushes.push_back(printed.size());
      if (!entry.mark.empty()) std::memcpy(&bytes, entry.mark.data(), sizeof bytes);
      printed.push_back(bytes);
    }
    printed.push_back(bytes);
  }
  std::size_t entries() const { return printed.size() - 1; }
  std::string_view lines_at(std::size_t at) const {
    return complete_lines(std::string_view(output).substr(0, printed[at]));
  }

  std::string output;
  std::vector<std::size_t> flushes;
  std::vector<std::size_t> printed;  // bytes, before the disk received the entry of that index
};

class ProgramTorture {
 public:
  ProgramTorture(const ProgramOptions& options, std::string home)
      : options_(options), home_(std::move(home)), work_(home_ + "/work"), random_(options.seed) {}

  Result<ProgramResult> run() {
    const Status status = !options_.replay.empty() ? replay()
                          : options_.file_system   ? lose_power()
                                                   : kill();
    result_.seconds = elapsed();
    result_.interrupted = disk::stop_wanted();
    const bool keeps = result_.failure && result_.failure->kept == home_;
    std::error_code ignored;
    std::filesystem::remove_all(keeps ? home_ + "/work" : home_, ignored);
    if (status.ok() || result_.interrupted) return std::move(result_);
    if (!result_.failure) return status.error();
    result_.failure->what += "; the state was not kept: " + to_string(status.error());
    return std::move(result_);
  }

 private:
  double elapsed() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
  }
  bool is_over() const {
    return result_.failure || disk::stop_wanted() || result_.states >= options_.states ||
           (result_.states > 0 && elapsed() >= options_.seconds);
  }
  double workload_seconds() const { return static_cast<double>(options_.workload_ms) / 1000; }

  /// Calls `before_kill` when the workload has ended or its time is over.
  Status run_workload(double seconds, const OutputFile& out,
                      const std::function<Status()>& before_kill) {
    ++result_.workloads;
    ONCELOG_TRY_ASSIGN(const OutputFile errors, OutputFile::make());
    ONCELOG_TRY_ASSIGN(const auto job, ShellJob::start(options_.workload, work_, {}, out, errors));
    const int exit_code = job->wait(seconds).value_or(0);
    ONCELOG_TRY(before_kill());
    return exit_code == 0 ? Status() : command_error("the workload", exit_code, errors);
  }

  Status check(std::string_view lines, std::string_view fault, const std::string& crash) {
    ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
    ONCELOG_TRY_ASSIGN(const auto job, ShellJob::start(options_.check, work_, lines, out, out));
    const std::optional<int> exit_code = job->wait(static_cast<double>(options_.check_ms) / 1000);
    if (disk::stop_wanted()) return {};
    if (exit_code && is_exec_failure(*exit_code))
      return command_error("the check", *exit_code, out);
    ++result_.states;
    ++result_.states_by_fault[std::string(fault)];
    if (!lines.empty()) ++result_.states_with_lines;
    result_.seconds = elapsed();
    options_.progress(result_);
    if (exit_code == 0) return {};
    result_.failure = {
        crash + "; lines acknowledged: " + std::to_string(std::ranges::count(lines, '\n')),
        exit_code
            ? "the check exited with " + std::to_string(*exit_code)
            : "the check exceeded " + std::to_string(options_.check_ms) + " ms or its output limit",
        out.read(kShownOutputBytes)};
    return {};
  }

  /// REQUIRES: the failing state was copied.
  Status keep(std::string_view lines) {
    disk::Folder folder(home_);
    folder.write("acknowledged", lines);
    if (folder.status().ok()) result_.failure->kept = home_;
    return folder.status();
  }

  Status replay() {
    const std::optional<std::string> lines = disk::Folder(options_.replay).read("acknowledged");
    if (!lines)
      return os_error(errno, "cannot read a kept state", options_.replay + "/acknowledged");
    ONCELOG_TRY(copy_state(options_.replay + "/state", work_));
    ONCELOG_TRY(check(*lines, "replay", "a kept state"));
    if (result_.failure) result_.failure->kept = options_.replay;
    return {};
  }

  /// The first run measures the workload, so that later kills occur before it ends.
  Status kill() {
    double length = workload_seconds();
    while (!is_over()) {
      std::error_code ignored;
      std::filesystem::remove_all(work_, ignored);
      ONCELOG_TRY(disk::make_directory(home_, "work").status());
      ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
      const double share =
          result_.states == 0 ? 1 : static_cast<double>(random_.below(10'000)) / 10'000;
      double seconds = -elapsed();
      ONCELOG_TRY(run_workload(length * share, out, [&] {
        seconds += elapsed();
        return Status();
      }));
      if (result_.states == 0) length = seconds;
      ONCELOG_TRY(copy_state(work_, home_ + "/state"));
      const std::string output = out.read();
      ONCELOG_TRY(
          check(complete_lines(output), "kill",
                "kill after " + std::to_string(static_cast<std::int64_t>(seconds * 1000)) + " ms"));
      if (result_.failure) return keep(complete_lines(output));
    }
    return {};
  }

  Status lose_power() {
    ONCELOG_TRY_ASSIGN(const disk::ScratchDirectory scratch, disk::ScratchDirectory::make());
    ONCELOG_TRY_ASSIGN(const auto rig, disk::Rig::make(scratch.path()));
    ::chmod(scratch.path().c_str(), 0711);     // a command may switch to another user
    work_ = rig->state_directory() + "/work";  // the root directory has lost+found
    while (!is_over()) {
      ONCELOG_TRY_ASSIGN(const RecordedOutput recorded, record(*rig));
      for (const disk::Cut& cut : draw_cuts(recorded)) {
        if (!is_over()) ONCELOG_TRY(check_cut(*rig, recorded, cut));
      }
    }
    return {};
  }

  Result<RecordedOutput> record(disk::Rig& rig) {
    ONCELOG_TRY_ASSIGN(disk::Mounted live,
                       rig.mount_new(*options_.file_system, rig.state_directory(),
                                     static_cast<std::uint64_t>(options_.disk_mib) << 20U));
    disk::Folder root(live.directory());
    root.make_directory("work");
    root.sync_all();
    ONCELOG_TRY(root.status());
    ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
    ONCELOG_TRY(rig.control().record_with_output(out.descriptor()));
    ONCELOG_TRY(run_workload(workload_seconds(), out, [&] { return rig.control().stop(); }));
    ONCELOG_TRY(live.unmount());
    ONCELOG_TRY_ASSIGN(const disk::LogOutline outline, rig.control().outline(disk::Which::kLive));
    return RecordedOutput(outline, out.read());
  }

  /// The first state has all lines and no unflushed write, which reveals most missing syncs.
  std::vector<disk::Cut> draw_cuts(const RecordedOutput& recorded) {
    std::vector<disk::Cut> cuts{{recorded.entries(), disk::CutMode::kDrop}};
    const std::size_t count = std::min<std::uint64_t>(
        {kStatesPerRecording, 3 * recorded.entries(), options_.states - result_.states});
    while (cuts.size() < count) {
      const std::ptrdiff_t begin = std::ssize(cuts);
      for (std::size_t i = 0; i < kStatesPerPass && cuts.size() < count; ++i)
        cuts.push_back(disk::draw_cut(recorded.entries(), recorded.flushes, random_, false));
      std::ranges::sort(cuts.begin() + begin, cuts.end(), {}, &disk::Cut::at);
    }
    return cuts;
  }

  /// File systems rely on atomic 4 KiB writes for their superblocks.
  Result<disk::Mounted> mount(disk::Rig& rig, disk::Cut cut) const {
    Result<disk::Mounted> mounted = rig.mount_crashed(*options_.file_system, cut);
    if (mounted.ok()) return mounted;
    cut.sector_bytes = disk::kSectorBytesMax;
    return rig.mount_crashed(*options_.file_system, cut);
  }

  Status check_cut(disk::Rig& rig, const RecordedOutput& recorded, const disk::Cut& cut) {
    const std::string fault(to_string(cut.mode));
    {
      ONCELOG_TRY_ASSIGN(disk::Mounted state, mount(rig, cut));
      ONCELOG_TRY(check(recorded.lines_at(cut.at), fault,
                        "power loss (" + fault + ") at event " + std::to_string(cut.at) + " of " +
                            std::to_string(recorded.entries())));
      ONCELOG_TRY(state.unmount());
    }
    if (!result_.failure) return {};
    ONCELOG_TRY_ASSIGN(const disk::Mounted before_check, mount(rig, cut));
    ONCELOG_TRY(copy_state(work_, home_ + "/state"));
    return keep(recorded.lines_at(cut.at));
  }

  const ProgramOptions& options_;
  const std::string home_;  // deleted at the end, unless it has a failing state
  std::string work_;        // of both commands
  sim::Random random_;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  ProgramResult result_;
};

}  // namespace

Result<ProgramResult> torture_program(const ProgramOptions& options) {
  std::error_code error;
  const std::filesystem::path parent = options.keep.empty()
                                           ? std::filesystem::temp_directory_path(error)
                                           : std::filesystem::absolute(options.keep, error);
  if (!error) std::filesystem::create_directories(parent, error);
  std::string home = (parent / "oncelog-run-XXXXXX").lexically_normal();
  if (error || ::mkdtemp(home.data()) == nullptr)
    return os_error(error ? error.value() : errno, "cannot create a directory", home);
  disk::stop_on_signals();
  return ProgramTorture(options, std::move(home)).run();
}

}  // namespace oncelog::torture
