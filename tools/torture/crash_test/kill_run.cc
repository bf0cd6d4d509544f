// Kills the workload at random times. Each run of it yields one crash state.
#include "tools/common/text.h"
#include "tools/torture/crash_test/methods.h"

namespace oncelog::crash_test {

Status test_kills(Session& session) {
  std::optional<double> length;  // of the first run, so that later kills occur before the end
  while (!session.is_over()) {
    ONCELOG_TRY(session.prepare_work());
    ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
    const double share = static_cast<double>(session.random().below(10'000)) / 10'000;
    const Deadline deadline = length ? deadline_after(*length * share)
                                     : deadline_after_first_line(session.workload_seconds(), out);
    double seconds = -session.elapsed();
    ONCELOG_TRY(session.run_workload(out, deadline, [&] {
      seconds += session.elapsed();
      return Status();
    }));
    ONCELOG_TRY(session.require_changes());
    if (!length) length = seconds;
    ONCELOG_TRY(copy_directory(session.work(), session.kept_state()));
    const std::string output = out.read();
    const std::string_view lines = complete_lines(output);
    session.probe_states().offer(session.work(), lines);
    ONCELOG_TRY_ASSIGN(const Verdict verdict, session.check(lines));
    session.count_state(verdict, lines, tools::text("kill after {:.0f} ms", seconds * 1000));
    if (session.has_failed()) return session.keep(lines);
  }
  return {};
}

}  // namespace oncelog::crash_test
