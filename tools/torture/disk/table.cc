// Measuring the table.
#include "tools/torture/disk/table.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "tools/common/interrupt.h"
#include "tools/torture/disk/table_cases.h"

namespace oncelog::torture::disk {
namespace {

/// In every state, power is lost just after the program's last call has returned.
std::vector<PowerLoss> cuts_at(std::size_t end) {
  constexpr std::uint64_t kTorn = 6;
  constexpr std::uint64_t kSubset = 12;
  std::vector<PowerLoss> losses{{end, PowerLossMode::kDrop, 0, 0},
                                {end, PowerLossMode::kPrefix, 0, 0}};
  for (std::uint64_t seed = 0; seed < kTorn; ++seed)
    losses.push_back({end, PowerLossMode::kTorn, seed, 0});
  for (std::uint64_t seed = 0; seed < kSubset; ++seed)
    losses.push_back({end, PowerLossMode::kSubset, seed, 0});
  return losses;
}

std::string describe_outcomes(const std::map<std::string, int>& outcomes) {
  std::vector<std::pair<std::string, int>> sorted(outcomes.begin(), outcomes.end());
  std::stable_sort(sorted.begin(), sorted.end(),
                   [](const auto& a, const auto& b) { return a.second > b.second; });
  std::string out;
  for (const auto& [outcome, count] : sorted) {
    if (!out.empty()) out += ", ";
    out += outcome;
    if (sorted.size() > 1) out += ' ' + std::to_string(count);
  }
  return out;
}

Status run_program(TestBed& bed, FileSystemKind kind, const TableCase& what) {
  ONCELOG_TRY_ASSIGN(Mounted live, bed.mount_new(kind));
  Folder folder(live.directory());
  what.prepare(folder);
  folder.sync_all();
  ONCELOG_TRY(bed.control().record());
  what.act(folder);
  ONCELOG_TRY(bed.control().stop());
  ONCELOG_TRY(live.unmount());
  return folder.status();
}

Result<TableCell> measure(TestBed& bed, FileSystemKind kind, const TableCase& what) {
  ONCELOG_TRY(run_program(bed, kind, what));
  ONCELOG_TRY_ASSIGN(const LogOutline outline, bed.control().outline(Which::kLive));
  TableCell cell;
  cell.file_system = kind;
  for (const LogOutline::Entry& entry : outline.entries) {
    if (entry.kind == BlockLog::Entry::Kind::kWrite) ++cell.writes;
    if (entry.kind == BlockLog::Entry::Kind::kFlush) ++cell.flushes;
  }
  std::map<std::string, int> outcomes;
  for (const PowerLoss& loss : cuts_at(outline.entries.size())) {
    if (tools::stop_wanted()) break;
    Result<Mounted> state = bed.mount_unrecorded(kind, loss);
    if (!state.ok()) {
      ++outcomes["does not mount"];
      continue;
    }
    ++outcomes[what.look(Folder(state->directory()))];
    ONCELOG_TRY(state->unmount());
  }
  cell.outcome = describe_outcomes(outcomes);
  return cell;
}

}  // namespace

Status measure_table(TestBed& bed, FileSystemKind kind,
                     const std::function<void(const TableCell&)>& sink) {
  std::uint32_t number = 0;
  for (const TableCase& what : table_cases()) {
    if (tools::stop_wanted()) return {};
    ONCELOG_TRY_ASSIGN(TableCell cell, measure(bed, kind, what));
    cell.number = number++;
    sink(cell);
  }
  return {};
}

}  // namespace oncelog::torture::disk
