// Finds the workload's options among the members of a saved run.
#include "tools/bench/report/workload.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// The members of the commands' summaries that repeat an option. Series are matched by their rate.
constexpr auto kWorkloadMembers = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"command", "the command"},
    {"backlog_mib", "--backlog-mib"},
    {"batches", "--batches"},
    {"callers", "--callers"},
    {"codec", "--codec"},
    {"cold", "--cold"},
    {"commit", "--commit"},
    {"durability", "--durability"},
    {"file_ranges", "--file-ranges"},
    {"idle", "--idle"},
    {"ids", "--ids"},
    {"in_flight", "--in-flight"},
    {"isolation", "--isolation"},
    {"load", "--load"},
    {"order", "--order"},
    {"page_bytes_max", "--page-bytes"},
    {"partitions", "--partitions"},
    {"partitions_per_transaction", "--per-txn"},
    {"producers", "--producers"},
    {"record_bytes", "--record-bytes"},
    {"records", "--records"},
    {"shards", "--shards"},
    {"state_partitions", "--state-partitions"},
    {"threads", "--threads"},
    {"transaction_ms", "--transaction-ms"},
    {"transactional", "--transactional"},
    {"verify_crc", "--verify-crc"},
});
/// The entries of "options" for which the summaries have no member.
constexpr auto kWorkloadFacts =
    std::to_array<std::string_view>({"client", "log", "time", "topic", "topic config"});

std::string workload_value(const Facts& workload, const std::string& name) {
  const auto found = std::ranges::find(workload, name, &Facts::value_type::first);
  return found == workload.end() ? "unset" : found->second;
}

}  // namespace

Facts workload_of(const Json& saved) {
  const Json& summary = saved["runs"].items().empty() ? saved : saved["runs"].items().front();
  Facts workload;
  for (const auto& [key, flag] : kWorkloadMembers) {
    if (!summary[key].is_null()) workload.emplace_back(flag, to_text(summary[key]));
  }
  if (!saved["series"].items().empty())
    workload.emplace_back("--rounds", to_text(saved["series"].items().front()["rounds"]));
  for (const auto& [name, fact] : saved["options"].members()) {
    const std::string_view value = fact.as_string();
    if (std::ranges::count(kWorkloadFacts, name) > 0)
      workload.emplace_back("the " + name, to_text(value.substr(0, value.find("; rounds: "))));
    // A temporary target of `e2e`. The start of its description has a port that always differs.
    if (const std::size_t at = value.find("commit: "); at != std::string_view::npos)
      workload.emplace_back("the " + name, to_text(value.substr(at)));
  }
  return workload;
}

std::string workload_differences(const Facts& run, const Facts& reference) {
  Facts all = run;
  for (const auto& [name, value] : reference) {
    if (std::ranges::count(run, name, &Facts::value_type::first) == 0)
      all.emplace_back(name, workload_value(run, name));
  }
  std::string out;
  for (const auto& [name, value] : all) {
    const std::string expected = workload_value(reference, name);
    if (value != expected)
      out += text("{}{} is {} instead of {}", out.empty() ? "" : "; ", name, value, expected);
  }
  return out;
}

}  // namespace oncelog::tools::bench
