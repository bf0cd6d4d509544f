// The text and JSON reports.
#include "tools/torture/crash_test/report/report.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <string_view>

#include "tools/common/shell_word.h"
#include "tools/common/text.h"

namespace oncelog::crash_test {
namespace {

using tools::Json;

struct ConfirmationText {
  std::string_view key;
  std::string_view line;
};

const ConfirmationText& confirmation_text(Confirmation confirmation) {
  static constexpr auto kTexts = std::to_array<ConfirmationText>(
      {{"not_tried", ""},
       {"passes", "confirmed: the check passes in a replay with that sync\n"},
       {"other_losses_fail",
        "confirmed: this state passes in a replay with that sync; other lost operations still "
        "fail\n"},
       {"still_fails", "not confirmed: the check still fails in a replay with that sync\n"}});
  return kTexts.at(static_cast<std::size_t>(confirmation));
}

std::string share_text(const Share& share, std::string_view noun) {
  return tools::text("{}/{} {}", share.covered, share.total, noun);
}

Json share_json(const Share& share) {
  return Json::object({{"covered", share.covered}, {"total", share.total}});
}

Json coverage_json(const Coverage& coverage) {
  return Json::object({{"call_sites", share_json(coverage.call_sites)},
                       {"acknowledgements", share_json(coverage.acknowledgements)},
                       {"single_operations", share_json(coverage.single_operations)},
                       {"pairs", share_json(coverage.pairs)},
                       {"prefixes", share_json(coverage.prefixes)},
                       {"faults", share_json(coverage.faults)},
                       {"random_subsets", coverage.random_subsets},
                       {"recovery_states", coverage.recovery_states}});
}

Json diagnosis_json(const Diagnosis& diagnosis) {
  Json causes = Json::array();
  for (const Cause& cause : diagnosis.causes) {
    causes.push(Json::object(
        {{"operation", cause.operation},
         {"file", cause.file},
         {"problem", cause.problem},
         {"missing_sync", cause.missing_sync.empty() ? Json() : Json(cause.missing_sync)},
         {"stack", Json::array_of(cause.stack)}}));
  }
  return Json::object({{"causes", std::move(causes)},
                       {"lost_operations", diagnosis.state.losses.size()},
                       {"minimal", diagnosis.is_minimal},
                       {"confirmation", confirmation_text(diagnosis.confirmation).key},
                       {"fails_when_journaled", diagnosis.fails_when_journaled}});
}

std::string_view simulated_file_system(MetadataMode ordering) {
  return ordering == MetadataMode::kStrict ? "posix" : "journaled";
}

Json failure_json(const Report& report, const CheckFailure& failure) {
  return Json::object(
      {{"crash", failure.crash},
       {"what", failure.what},
       {"output", failure.output},
       {"kept", failure.kept},
       {"repeat", report.repeat_command(failure)},
       {"diagnosis", failure.diagnosis ? diagnosis_json(*failure.diagnosis) : Json()},
       {"id", failure.id.empty() ? Json() : Json(failure.id)},
       {"in_baseline", failure.is_in_baseline},
       {"repeatable", failure.is_repeatable}});
}

std::string failure_text(const Report& report, const CheckFailure& failure) {
  std::string out = failure.what + ": " + failure.crash + '\n' + failure.output;
  if (!out.ends_with('\n')) out += '\n';
  out += report.diagnosis(failure);
  if (report.options.keeps_going && !failure.id.empty()) out += "id: " + failure.id + '\n';
  if (!failure.kept.empty()) out += "repeat it with: " + report.repeat_command(failure) + '\n';
  return report.options.keeps_going ? out + '\n' : out;
}

std::string_view outcome_text(const Report& report) {
  if (report.outcome() == Outcome::kFailed) return "FAILED";
  if (report.result.interrupted) return "interrupted";
  if (report.outcome() == Outcome::kInconclusive) return "INCOMPLETE";
  return report.result.gaps.empty() ? "passed" : "passed, but incomplete";
}

std::ptrdiff_t new_failures(const TestResult& result) {
  return std::ranges::count(result.failures, false, &CheckFailure::is_in_baseline);
}

}  // namespace

Outcome Report::outcome() const {
  if (result.failure() != nullptr) return Outcome::kFailed;
  const auto prevents_pass = [&](const Gap& gap) {
    return gap.is_fatal || ((options.is_strict || gap.needs_acceptance()) && !is_accepted(gap));
  };
  return result.interrupted || std::ranges::any_of(result.gaps, prevents_pass)
             ? Outcome::kInconclusive
             : Outcome::kPassed;
}

bool Report::is_accepted(const Gap& gap) const {
  return !gap.is_fatal && std::ranges::count(options.accepted_gaps, gap.kind) > 0;
}

std::string Report::advice(const Gap& gap) const {
  return is_accepted(gap) ? tools::text("accepted by --accept-gap {}", gap.kind) : gap.remedy;
}

std::vector<std::string> Report::unused_baseline() const {
  std::vector<std::string> ids;
  ids.reserve(result.failures.size());
  for (const CheckFailure& failure : result.failures)
    ids.push_back(failure.id);
  return options.baseline.unused_entries(ids);
}

std::string Report::method() const {
  if (result.method == Method::kReplay) return "replay";
  if (result.method == Method::kKill) return "kills only, no power loss";
  if (result.method == Method::kBlocks)
    return tools::text("power loss on {}", to_string(options.file_system));
  return options.ordering == MetadataMode::kStrict ? "power loss, POSIX ordering"
                                                   : "power loss, journaled ordering";
}

std::string Report::diagnosis(const CheckFailure& failure) const {
  if (!failure.is_repeatable) {
    return tools::text(
        "not repeatable: the check both passed and failed on the same state, so no cause is named; "
        "{}\n",
        options.jobs > 1 ? "it may share a port or path with other checks, so try it without --jobs"
                         : "look for a race, a timeout or a busy port");
  }
  if (!failure.diagnosis) return {};
  const Diagnosis& found = *failure.diagnosis;
  if (found.causes.empty()) return "cause: the check fails before the first operation\n";
  std::string out;
  if (!found.is_minimal) {
    out = tools::text("the search for the cause reached its limit, with {}\n",
                      count_text(found.state.losses.size(), "lost operation"));
  }
  for (const Cause& cause : found.causes) {
    out += escape_controls("cause: " + cause.operation + ' ' + cause.problem) + '\n';
    for (const std::string& frame : cause.stack)
      out += "    at " + frame + '\n';
  }
  out += confirmation_text(found.confirmation).line;
  if (options.ordering != MetadataMode::kStrict) return out;
  if (found.fails_when_journaled)
    return out + "ordering: also fails with the ordering of a journaling file system\n";
  out += "ordering: POSIX allows this state; a journaling file system does not\n";
  return out + (options.keeps_going
                    ? "next: add the sync, or use --fs journaled if you need only ext4 and xfs\n"
                    : "next: this cause can hide others; add the sync, or run again with "
                      "--fs journaled or --keep-going\n");
}

std::string Report::coverage() const {
  if (!result.coverage) return {};
  const Coverage& covered = *result.coverage;
  std::string out =
      tools::text("{}, {}, {}, {}, {}, {}", share_text(covered.call_sites, "call sites"),
                  share_text(covered.acknowledgements, "acknowledgements"),
                  share_text(covered.single_operations, "single losses"),
                  share_text(covered.pairs, "pairs"), share_text(covered.prefixes, "prefixes"),
                  count_text(covered.random_subsets, "random subset"));
  if (!options.faults.empty()) out += ", " + share_text(covered.faults, "faults");
  if (!options.recover.empty()) out += ", " + count_text(covered.recovery_states, "recovery state");
  return out;
}

std::string Report::setup_note() const {
  if (options.setup.empty() || result.method == Method::kReplay) return {};
  return "--setup, whose files count as durable; to test a first start, run it in the workload";
}

std::string Report::repeat_command(const CheckFailure& failure) const {
  if (failure.kept.empty()) return {};
  std::string command =
      tools::text("oncelog torture run --replay {} --check {}", tools::shell_word(failure.kept),
                  tools::shell_word(options.check));
  if (options.check_ms != TestOptions().check_ms)
    command += tools::text(" --check-seconds {}", static_cast<double>(options.check_ms) / 1000);
  return command;
}

std::string Report::text() const {
  std::string out;
  for (const Gap& gap : result.gaps)
    out += escape_controls("INCOMPLETE: " + gap.reason + "; " + advice(gap)) + '\n';
  for (const CheckFailure& failure : result.failures) {
    if (!failure.is_in_baseline) out += failure_text(*this, failure);
  }
  for (const CheckFailure& failure : result.failures) {
    if (failure.is_in_baseline) out += "in the baseline: " + failure.id + '\n';
  }
  for (const std::string& entry : unused_baseline())
    out += "in the baseline, but not found: " + entry + '\n';
  if (options.keeps_going && !result.failures.empty()) {
    out += tools::text("distinct failures: {} new, {} in the baseline\n", new_failures(result),
                       std::ssize(result.failures) - new_failures(result));
  }
  if (options.keeps_going || result.failures.empty()) {
    if (result.coverage) out += "covered: " + coverage() + '\n';
    if (!setup_note().empty()) out += "not crashed: " + setup_note() + '\n';
  }
  return out + tools::text("{} ({}): {}, {} with acknowledged lines, from {} in {:.1f} s\n",
                           outcome_text(*this), method(), count_text(result.states, "crash state"),
                           result.states_with_lines, count_text(result.workloads, "workload run"),
                           result.seconds);
}

Json Report::json() const {
  const CheckFailure* const first = result.failure();
  Json failures = Json::array();
  for (const CheckFailure& failure : result.failures)
    failures.push(failure_json(*this, failure));
  Json gaps = Json::array();
  for (const Gap& gap : result.gaps) {
    gaps.push(Json::object({{"kind", gap.kind},
                            {"reason", gap.reason},
                            {"remedy", gap.remedy},
                            {"accepted", is_accepted(gap)}}));
  }
  Json file_system;
  if (result.method == Method::kBlocks) file_system = to_string(options.file_system);
  if (result.method == Method::kSystemCalls) file_system = simulated_file_system(options.ordering);
  const char* const other_crash = result.method == Method::kKill ? "kill" : "replay";
  return Json::object({{"mode", "run"},
                       {"crash", file_system.is_null() ? other_crash : "power"},
                       {"file_system", file_system},
                       {"seed", options.seed},
                       {"seconds", std::round(result.seconds * 100) / 100},
                       {"workloads", result.workloads},
                       {"states", result.states},
                       {"states_with_lines", result.states_with_lines},
                       {"coverage", result.coverage ? coverage_json(*result.coverage) : Json()},
                       {"not_crashed", setup_note().empty() ? Json() : Json(setup_note())},
                       {"interrupted", result.interrupted},
                       {"warnings", Json::array_of(result.warnings)},
                       {"violations", new_failures(result)},
                       {"failure", first != nullptr ? failure_json(*this, *first) : Json()},
                       {"failures", std::move(failures)},
                       {"baseline_not_found", Json::array_of(unused_baseline())},
                       {"incomplete", !result.gaps.empty()},
                       {"untested", std::move(gaps)}});
}

}  // namespace oncelog::crash_test
