// Chooses a next step for each kind of remaining problem.
#include "tools/partition/repair_advice.h"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

#include "oncelog/transaction_log.h"

#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

std::string as_shell_argument(const std::string& path) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("/._-").find(c) != std::string_view::npos;
  };
  if (std::ranges::all_of(path, is_plain)) return path;
  std::string quoted(1, '\'');
  for (const char c : path)
    quoted.append(c == '\'' ? std::string_view("'\\''") : std::string_view(&c, 1));
  return quoted.append(1, '\'');
}

std::string step_for_finding(const VerifyFinding& finding, const PartitionRepair& repair) {
  const std::string path = as_shell_argument(repair.before.directory.path);
  if (finding.file == "partition.metadata") {
    return text(
        "look up the topic id in another partition's partition.metadata or with "
        "kafka-topics.sh --describe, and run `oncelog repair {} --topic-id ID`",
        path);
  }
  if (repair.needs_truncation) {
    return text(
        "restore the partition from a replica or backup if you can; otherwise `oncelog "
        "repair {} --cut` truncates the log and keeps a copy of the removed bytes",
        path);
  }
  if (finding.file.empty() && finding.offset >= 0) {
    return text(
        "restore the segment with offset {} from a replica or backup, or accept the gap with "
        "`oncelog recover {}`",
        finding.offset, path);
  }
  return text(
      "repair cannot correct {}: move it out of the directory if it does not belong there; "
      "otherwise restore the partition from a replica or backup",
      finding.file.empty() ? "the files named in the error" : finding.file);
}

}  // namespace

std::vector<std::string> steps_for_open_transactions(
    FileSystem& files, const std::string& data_dir, const std::string& directory,
    const std::vector<TruncatedTxn>& transactions) {
  std::vector<std::string> steps;
  if (transactions.empty()) return steps;
  const auto coordinator = read_transaction_log(files, {data_dir});
  for (const TruncatedTxn& txn : transactions) {
    const auto* const entry = coordinator.ok() ? coordinator->find(txn.producer_id) : nullptr;
    const std::string subject =
        text("the transaction of producer {}{} from offset {}", txn.producer_id,
             entry == nullptr ? "" : text(" (transactional id {})", entry->transactional_id),
             txn.first_offset);
    const std::string command =
        text("oncelog abort-txn {} {}", as_shell_argument(directory), txn.first_offset);
    if (!txn.marker) {
      steps.push_back(
          text("{} is open, and its marker may be in the removed bytes; unless it is still "
               "running, end it with `{}`, adding --commit if it had committed",
               subject, command));
      continue;
    }
    const bool commits = txn.marker == ControlType::kCommit;
    steps.push_back(
        text("{} is open again: the producer's next readable marker was {} at offset {}; "
             "end it with `{}{}`, unless the corrupt bytes held an earlier marker",
             subject, commits ? "COMMIT" : "ABORT", txn.marker_offset, command,
             commits ? " --commit" : ""));
  }
  return steps;
}

std::vector<std::string> steps_after_repair(FileSystem& files, const PartitionRepair& repair) {
  const PartitionDirectory& directory = repair.before.directory;
  std::vector<std::string> steps;
  if (const auto& truncation = repair.truncation) {
    steps = steps_for_open_transactions(files, directory.data_dir, directory.path,
                                        truncation->open_transactions);
    if (truncation->previous_end > truncation->log_end) {
      steps.push_back(
          text("reset consumers that are past offset {}, because the removed offsets will be "
               "assigned again",
               truncation->log_end));
    }
  }
  if (repair.needs_truncation && repair.remaining.empty()) {
    steps.push_back(text("the log ends in an interrupted write; `oncelog recover {}` truncates it",
                         as_shell_argument(directory.path)));
  }
  for (const VerifyFinding& finding : repair.remaining) {
    std::string step = step_for_finding(finding, repair);
    if (std::ranges::find(steps, step) == steps.end()) steps.push_back(std::move(step));
  }
  return steps;
}

}  // namespace oncelog::tools
