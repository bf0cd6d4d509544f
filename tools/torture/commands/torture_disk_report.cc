// Prints the results of `torture disk`.
#include "tools/torture/commands/torture_disk_report.h"

#include <string>
#include <string_view>
#include <utility>

#include "tools/common/text.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/torture/commands/torture_report.h"
#include "tools/torture/disk/table_cases.h"
#include "tools/version.h"

namespace oncelog::tools {
namespace {

namespace disk = torture::disk;
using disk::Counts;
using disk::FileSystemKind;

Json counts_json(const Counts& counts) {
  Json modes = Json::object();
  for (std::size_t mode = 0; mode < disk::kPowerLossModes; ++mode)
    modes.set(to_string(static_cast<disk::PowerLossMode>(mode)), counts.by_mode[mode]);
  return Json::object({{"disks", counts.rounds},
                       {"crash_states", counts.states},
                       {"in_recovery", counts.in_recovery},
                       {"recoveries", counts.recoveries},
                       {"acked_checked", counts.acked_checked},
                       {"unmountable", counts.unmountable},
                       {"unmountable_if_torn_at_512", counts.torn_unmountable},
                       {"states_violated", counts.violated},
                       {"violations", counts.violations},
                       {"recorded_writes", counts.writes},
                       {"recorded_flushes", counts.flushes},
                       {"cuts", modes}});
}

void print_disk_failure(const disk::Failure& failure) {
  Json line = Json::object({{"mode", "disk"},
                            {"version", kVersion},
                            {"fs", to_string(failure.file_system)},
                            {"seed", failure.seed},
                            {"state", failure.state},
                            {"invariant", failure.invariant},
                            {"what", failure.what}});
  if (!failure.saved.empty()) line.set("recording", failure.saved);
  print_line("{}", to_text(line));
}

const disk::TableCell* find_cell(const disk::RunResult& result, FileSystemKind kind,
                                 std::size_t number) {
  for (const disk::TableCell& cell : result.cells)
    if (cell.file_system == kind && cell.number == number) return &cell;
  return nullptr;
}

std::string cell_text(const DiskReport& report, FileSystemKind kind, std::size_t number) {
  const disk::TableCell* const cell = find_cell(report.result, kind, number);
  if (cell == nullptr) return {};
  return text("{} ({}/{})", cell->outcome, cell->writes, cell->flushes);
}

torture::HtmlReport::Table kept_table(const DiskReport& report) {
  torture::HtmlReport::Table table{
      "Surviving data (device writes/flushes)", {"action before power loss"}, {}};
  for (const FileSystemKind kind : report.file_systems)
    table.head.emplace_back(to_string(kind));
  for (std::size_t number = 0; number < disk::table_cases().size(); ++number) {
    std::vector<std::string> row{disk::table_cases()[number].action};
    for (const FileSystemKind kind : report.file_systems)
      row.push_back(cell_text(report, kind, number));
    table.rows.push_back(std::move(row));
  }
  return table;
}

}  // namespace

void print_disk_failures(const DiskReport& report) {
  for (const disk::Failure& failure : report.result.failures)
    print_disk_failure(failure);
}

void print_disk_summary(const DiskReport& report) {
  const disk::RunResult& result = report.result;
  print_guarantees(result.total().checks);
  for (const FileSystemKind kind : report.file_systems) {
    const Counts& counts = result.of(kind);
    print_line(
        "{:<6} {} crash states ({} with a power loss during recovery) of {} disks, {} acknowledged "
        "records checked, {} violations, {} not mountable",
        to_string(kind), counts.states, counts.in_recovery, counts.rounds, counts.acked_checked,
        counts.violations, counts.unmountable);
  }
  const Counts total = result.total();
  print_line("{} crash states in {:.1f} s ({} per minute), {} with a coordinator, {} recoveries",
             total.states, result.seconds, per_minute(total.states, result.seconds),
             total.txn_states, total.recoveries);
  print_line("{} crash states with the shared journal, {} of them with a coordinator",
             total.journal_states, total.txn_journal_states);
  if (total.torn_unmountable > 0) {
    print_line("{} states are mountable only if 4 KiB writes are atomic", total.torn_unmountable);
  }
  if (report.lie) {
    print_line("{} states violated a guarantee: {}", total.violated,
               total.violated > 0 ? "the ignored flushes were detected"
                                  : "the ignored flushes were not detected");
  } else if (total.violations + total.unmountable == 0) {
    print_line("no guarantee was violated");
  }
}

Json disk_summary_json(const DiskReport& report) {
  const disk::RunResult& result = report.result;
  const Counts total = result.total();
  Json by_file_system = Json::object();
  for (const FileSystemKind kind : report.file_systems)
    by_file_system.set(to_string(kind), counts_json(result.of(kind)));
  for (const DiskReport::Skipped& skipped : report.skipped)
    by_file_system.set(to_string(skipped.kind), Json::object({{"skipped", skipped.why}}));
  return Json::object({{"mode", "disk"},
                       {"version", kVersion},
                       {"seed", report.seed},
                       {"lie", report.lie},
                       {"skipped", report.file_systems.empty()},
                       {"interrupted", result.interrupted},
                       {"seconds", result.seconds},
                       {"crash_states", total.states},
                       {"in_recovery", total.in_recovery},
                       {"coordinator_states", total.txn_states},
                       {"shared_journal_states", total.journal_states},
                       {"shared_journal_coordinator_states", total.txn_journal_states},
                       {"recoveries", total.recoveries},
                       {"acked_checked", total.acked_checked},
                       {"unmountable", total.unmountable},
                       {"unmountable_if_torn_at_512", total.torn_unmountable},
                       {"states_violated", total.violated},
                       {"violations", total.violations},
                       {"states_per_minute", per_minute(total.states, result.seconds)},
                       {"file_systems", by_file_system},
                       {"guarantees", guarantees_json(total.checks)}});
}

void print_disk_table(const DiskReport& report) {
  std::string head = "| action before power loss |";
  std::string rule = "| --- |";
  for (const FileSystemKind kind : report.file_systems) {
    head += text(" {} |", to_string(kind));
    rule += " --- |";
  }
  print_line("{}\n{}", head, rule);
  for (std::size_t number = 0; number < disk::table_cases().size(); ++number) {
    std::string row = text("| {} |", disk::table_cases()[number].action);
    for (const FileSystemKind kind : report.file_systems)
      row += text(" {} |", cell_text(report, kind, number));
    print_line("{}", row);
  }
  print_line(
      "\nIn parentheses: device writes/flushes. A number after an outcome counts states out of "
      "20.");
}

Json disk_table_json(const DiskReport& report) {
  const disk::RunResult& result = report.result;
  Json rows = Json::array();
  for (std::size_t number = 0; number < disk::table_cases().size(); ++number) {
    Json row = Json::object({{"action", disk::table_cases()[number].action}});
    for (const FileSystemKind kind : report.file_systems) {
      if (const disk::TableCell* cell = find_cell(result, kind, number); cell != nullptr)
        row.set(to_string(kind), Json::object({{"kept", cell->outcome},
                                               {"writes", cell->writes},
                                               {"flushes", cell->flushes}}));
    }
    rows.push(std::move(row));
  }
  return Json::object({{"mode", "disk"},
                       {"version", kVersion},
                       {"skipped", report.file_systems.empty()},
                       {"seconds", result.seconds},
                       {"table", rows}});
}

torture::HtmlReport disk_html(const DiskReport& report) {
  const disk::RunResult& result = report.result;
  const Counts total = result.total();
  torture::HtmlReport page;
  page.title = "oncelog torture disk";
  page.passed = total.violations + total.unmountable == 0;
  page.facts = {{"version", std::string(kVersion)},
                {"seed", text("{}", report.seed)},
                {"crash states", text("{} in {:.1f} s, {} per minute", total.states, result.seconds,
                                      per_minute(total.states, result.seconds))},
                {"with a power loss during recovery", text("{}", total.in_recovery)},
                {"with the shared journal", text("{}", total.journal_states)},
                {"with a coordinator", text("{}", total.txn_states)},
                {"recoveries", text("{}", total.recoveries)},
                {"acknowledged records checked", text("{}", total.acked_checked)},
                {"violations", text("{}", total.violations)},
                {"states that did not mount", text("{}", total.unmountable)},
                {"mountable only with atomic 4 KiB writes", text("{}", total.torn_unmountable)},
                {"flushes", report.lie ? "the last ones ignored, losses are expected" : "obeyed"}};
  torture::HtmlReport::Table counts{"Per file system",
                                    {"", "disks", "crash states", "crashed in recovery",
                                     "violations", "recorded writes", "flushes"},
                                    {}};
  for (std::size_t n = 0; n < report.file_systems.size(); ++n) {
    const FileSystemKind kind = report.file_systems[n];
    const Counts& of = result.of(kind);
    counts.rows.push_back({std::string(to_string(kind)), text("{}", of.rounds),
                           text("{}", of.states), text("{}", of.in_recovery),
                           text("{}", of.violations), text("{}", of.writes),
                           text("{}", of.flushes)});
    if (n < report.curves.size())
      page.states.push_back({std::string(to_string(kind)), report.curves[n]});
  }
  if (result.cells.empty()) page.tables = {guarantees_table(total.checks), std::move(counts)};
  for (const DiskReport::Skipped& skipped : report.skipped)
    page.facts.push_back({std::string(to_string(skipped.kind)), "skipped: " + skipped.why});
  for (std::size_t mode = 0; mode < disk::kPowerLossModes; ++mode) {
    if (total.by_mode[mode] == 0) continue;
    page.faults.push_back(
        {"power loss: " + std::string(to_string(static_cast<disk::PowerLossMode>(mode))),
         100.0 * static_cast<double>(total.by_mode[mode]) / static_cast<double>(total.states)});
  }
  if (!result.cells.empty()) page.tables.push_back(kept_table(report));
  for (const disk::Failure& failure : result.failures)
    page.failures.push_back({text("{} seed {}, {}: {}: {}", to_string(failure.file_system),
                                  failure.seed, failure.state, failure.invariant, failure.what),
                             failure.saved.empty() ? "" : "recorded disk: " + failure.saved});
  return page;
}

}  // namespace oncelog::tools
