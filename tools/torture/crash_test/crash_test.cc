// Creates the run's directory, selects the method, and removes everything but the failing states.
#include "tools/torture/crash_test/crash_test.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "storage/io/os_error.h"
#include "tools/common/interrupt.h"
#include "tools/common/text.h"
#include "tools/torture/crash_test/check_probe.h"
#include "tools/torture/crash_test/methods.h"
#include "tools/torture/crash_test/trace/directory.h"
#include "tools/torture/disk/folder.h"

namespace oncelog::crash_test {
namespace {

Result<std::string> make_home(const std::string& keep) {
  std::error_code error;
  std::filesystem::path parent = keep.empty() ? std::filesystem::temp_directory_path(error)
                                              : std::filesystem::absolute(keep, error);
  if (!error) std::filesystem::create_directories(parent, error);
  if (!error) parent = std::filesystem::canonical(parent, error);
  if (error) return os_error(error.value(), "cannot create a directory", keep);
  std::string home = parent / "oncelog-run-XXXXXX";
  if (::mkdtemp(home.data()) == nullptr) return os_error(errno, "cannot create a directory", home);
  if (::geteuid() == 0) ::chmod(home.c_str(), 0711);  // a command may switch to another user
  return home;
}

Status replay_kept_state(Session& session) {
  const std::string& kept = session.options().replay;
  const std::optional<std::string> lines = torture::disk::Folder(kept).read("acknowledged");
  if (!lines) return os_error(errno, "cannot read a kept state", kept + "/acknowledged");
  ONCELOG_TRY(copy_directory(kept + "/state", session.work()));
  ONCELOG_TRY_ASSIGN(const Verdict verdict, session.check(*lines));
  session.count_state(verdict, *lines, "a kept state");
  if (session.has_failed()) session.result().failures.back().kept = kept;
  return {};
}

Status run_method(Session& session) {
  const Method& method = session.result().method;
  if (method == Method::kReplay) return replay_kept_state(session);
  if (method == Method::kKill) return test_kills(session);
  if (method == Method::kSystemCalls) ONCELOG_TRY(test_system_calls(session));
  return method == Method::kBlocks ? test_blocks(session) : Status();
}

/// The gaps that are the same for every method.
void add_gaps_of_commands(Session& session) {
  TestResult& result = session.result();
  if (!session.first_workload() || session.has_failed() || result.states == 0) return;
  if (result.states_with_lines == 0) {
    result.gaps.push_back(
        {"no_lines", "the workload printed no line before any crash",
         "print and flush a line for each acknowledgement, or use --accept-gap no_lines if the "
         "program acknowledges nothing"});
  }
  if (session.first_workload()->was_stopped && !session.options().workload_ms) {
    result.gaps.push_back(
        {"workload_stopped",
         tools::text("the default limit of {:g} s stopped the workload before its end",
                     session.workload_seconds()),
         "set --workload-seconds to the time that it needs, or that you want to test"});
  }
  if (!result.failures.empty()) return;  // so the check can fail
  if (const std::optional<Gap> gap = probe_check(session)) result.gaps.push_back(*gap);
}

}  // namespace

const CheckFailure* TestResult::failure() const {
  const auto found = std::ranges::find(failures, false, &CheckFailure::is_in_baseline);
  return found == failures.end() ? nullptr : &*found;
}

Result<TestResult> run_crash_test(const TestOptions& options) {
  ONCELOG_TRY_ASSIGN(const std::string home, make_home(options.keep));
  tools::stop_on_signals();
  Session session(options, home);
  TestResult& result = session.result();
  result.method = options.method;
  const Status status = run_method(session);
  if (status.ok() && !tools::stop_wanted()) add_gaps_of_commands(session);
  result.seconds = session.elapsed();
  result.interrupted = tools::stop_wanted();
  const bool keeps = std::ranges::count(result.failures, home, &CheckFailure::kept) > 0;
  for (const std::string& directory :
       {session.probe_states().directory(), keeps ? home + "/work" : home}) {
    if (const Status removed = remove_directory(directory); !removed.ok())
      session.warn(to_string(removed.error()));
  }
  if (result.interrupted) {
    session.warn("the run was interrupted");
    result.gaps.push_back({"ended_early", "the run was interrupted", "run it again"});
  } else if (!status.ok()) {
    if (result.failure() == nullptr) return status.error();
    const std::string error = to_string(status.error());
    session.warn("the run ended early: " + error);
    if (options.keeps_going)
      result.gaps.push_back({"ended_early", "the search ended early: " + error, "correct that"});
  }
  return std::move(result);
}

}  // namespace oncelog::crash_test
