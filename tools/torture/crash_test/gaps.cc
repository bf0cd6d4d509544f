// Each gap names its remedy.
#include "tools/torture/crash_test/gaps.h"

#include <algorithm>

#include "tools/common/text.h"

namespace oncelog::crash_test {

std::optional<Gap> data_elsewhere(const Recording& recording) {
  const Trace& trace = recording.trace;
  std::uint64_t bytes_inside = 0;
  for (std::size_t index = trace.begin; index < trace.operations.size(); ++index) {
    if (is_change(trace.operations[index])) bytes_inside += trace.operations[index].data.size();
  }
  for (const bool is_synced : {true, false}) {
    std::uint64_t bytes = 0;
    std::uint64_t bytes_max = 0;
    std::string largest;
    for (const auto& [path, file] : recording.seen.outside_files) {
      if (file.is_synced != is_synced) continue;
      bytes += file.bytes_written;
      if (file.bytes_written > bytes_max) largest = path;
      bytes_max = std::max(bytes_max, file.bytes_written);
    }
    if (bytes <= bytes_inside) continue;
    if (is_synced) {
      return Gap{"data_elsewhere",
                 "the workload keeps its data outside its working directory, in " + largest,
                 "give it a relative path, because only that directory loses power", true};
    }
    return Gap{
        "unsynced_file_elsewhere",
        "the workload wrote more outside its working directory than inside, mostly to " + largest,
        "keep data in that directory, and write messages to standard error"};
  }
  return std::nullopt;
}

std::optional<Gap> late_lines(const Recording& recording) {
  std::size_t lines = 0;
  std::size_t blocks = 0;
  bool follows_line = false;
  for (const Operation& operation : recording.trace.operations) {
    const bool is_line = operation.kind == OperationKind::kLine;
    if (is_line) ++lines;
    if (is_line && !follows_line) ++blocks;
    follows_line = is_line;
  }
  // Two adjacent lines that were each flushed are too few to show that the workload delays them.
  const std::size_t lines_min = recording.seen.has_joined_lines ? 2 : 3;
  if (lines < lines_min || (blocks > 1 && recording.seen.buffered_lines <= lines / 2))
    return std::nullopt;
  return Gap{
      "late_lines",
      tools::text("the workload's {} lines arrived in {}, too late to test most acknowledgements",
                  lines, count_text(blocks, "block")),
      "flush its output after each line, or use --accept-gap late_lines if it acknowledges in "
      "such blocks"};
}

void SiteCoverage::require(const Trace& trace, const PlannedState& state) {
  if (state.strategy == Strategy::kPair) return;
  groups_.insert(state.group);
  if (state.loss) sites_.insert(trace.operations[state.loss->operation].site);
}

void SiteCoverage::cover(const Trace& trace, const PlannedState& state) {
  if (state.strategy == Strategy::kPair) return;
  require(trace, state);
  covered_groups_.insert(state.group);
  if (state.loss) covered_sites_.insert(trace.operations[state.loss->operation].site);
}

std::optional<Gap> SiteCoverage::gap(const std::string& remedy, bool is_out_of_time) const {
  if (covered_groups_.size() == groups_.size()) return std::nullopt;
  if (covered_sites_.empty() && is_out_of_time)
    return Gap{"call_sites", "time ran out before any call site was tested", remedy, true};
  const std::string kinds =
      tools::text("{} of {} kinds of crash state", covered_groups_.size(), groups_.size());
  return Gap{"call_sites",
             covered_sites_.size() == sites_.size()
                 ? "the call sites were tested in only " + kinds
                 : tools::text("only {} of {} call sites were tested, in {}", covered_sites_.size(),
                               sites_.size(), kinds),
             remedy};
}

}  // namespace oncelog::crash_test
