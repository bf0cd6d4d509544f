// Chooses a next step for each kind of remaining problem.
#include "tools/common/partition/repair_advice.h"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

#include "oncelog/transaction_log.h"

#include "storage/internal/own_files.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/partition/overlap_advice.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

/// Whether all damage is whole batches missing between two segments. Truncating there would also
/// remove every later segment.
bool has_only_gaps(FileSystem& files, const VerifyReport& report) {
  const auto is_gap = [&](const DamageFinding& damage) {
    const auto segment = files.stat(text("{}/{}", report.directory.path, damage.file));
    return damage.kind == DamageFinding::Kind::kBad && segment.ok() &&
           damage.position == segment->size && damage.last_offset >= damage.first_offset &&
           damage.last_offset + 1 < report.log_end;
  };
  return !report.recovery.damage.empty() && std::ranges::all_of(report.recovery.damage, is_gap);
}

std::string step_for_file(FileSystem& files, const std::string& directory,
                          const std::string& file) {
  const std::string path = text("{}/{}", directory, file);
  const auto found = files.stat(path);
  if (found.ok() && found->type == FileType::kDirectory) {
    return text("rename the directory {0} with `mv {1} {1}.moved`, and repair again", file,
                as_shell_argument(path));
  }
  if (!file.ends_with(".log"))
    return text("repair cannot correct {}: restore it from a replica or backup", file);
  if (!found.ok() || found->type != FileType::kRegular) {
    return text(
        "{} is not a regular file: mount the disk that it links to, or restore the segment from a "
        "replica or backup",
        file);
  }
  return text(
      "repair cannot correct {}: keep the file, whose other records are intact, or restore the "
      "partition from a replica or backup",
      file);
}

std::string step_for_finding(FileSystem& files, const VerifyFinding& finding,
                             const PartitionRepair& repair) {
  const std::string& directory = repair.before.directory.path;
  const std::string path = as_shell_argument(directory);
  if (finding.file == "partition.metadata") {
    return text(
        "look up the topic id in another partition's partition.metadata or with "
        "kafka-topics.sh --describe, and run `oncelog repair {} --topic-id ID`",
        path);
  }
  const OwnFile* const own = find_own_file(finding.file);
  if (own != nullptr && own->content == OwnFile::Content::kLossRecord)
    return step_for_recorded_loss(directory);
  if (repair.needs_truncation && has_only_gaps(files, repair.before)) {
    return text(
        "restore the missing segments from a replica or backup, or accept the gaps and keep all "
        "other records with `rm {0}/oncelog.sidecar && oncelog recover {0} --accept-loss`",
        path);
  }
  if (repair.needs_truncation) {
    return text(
        "restore the partition from a replica or backup if you can; otherwise `oncelog "
        "repair {} --cut` truncates the log and keeps a copy of the removed bytes",
        path);
  }
  if (!finding.file.empty()) return step_for_file(files, directory, finding.file);
  if (finding.offset < 0) return "restore the partition from a replica or backup";
  return text(
      "restore the segment with offset {} from a replica or backup, or accept the gap with "
      "`oncelog recover {} --accept-loss`",
      finding.offset, path);
}

/// For damage that the repair could not set aside, as when no later segment has a snapshot.
std::string step_for_uploaded(const RemoteLogId& log, const RemoteSegment& copy,
                              const std::string& directory) {
  return text("copy the object {}/{}/{}.log from the bucket to {}/{:020}.log, and repair again",
              to_string(log.name), log.topic_id, copy.name, directory, copy.base_offset);
}

/// Empty if no segments overlap. The finding of an overlap has the later segment's base offset, so
/// other logs are not read again.
std::vector<std::string> steps_for_overlapping_log(FileSystem& files,
                                                   const PartitionRepair& repair) {
  const std::string& directory = repair.before.directory.path;
  const auto reaches_other_segment = [&](const VerifyFinding& finding) {
    const std::string other = text("{:020}.log", finding.offset);
    return finding.file.ends_with(".log") && finding.file != other &&
           files.stat(text("{}/{}", directory, other)).ok();
  };
  if (std::ranges::none_of(repair.remaining, reaches_other_segment)) return {};
  Result<std::vector<std::string>> steps = steps_for_overlaps(files, directory);
  if (steps.ok()) return std::move(steps).value();
  return {
      text("keep all segments, and restore the partition from a replica or backup; comparing them "
           "failed: {}",
           to_string(steps.error()))};
}

/// Accepting a gap or ending a transaction locally would make the replica diverge.
std::vector<std::string> steps_for_replica(const PartitionRepair& repair) {
  std::vector<std::string> steps;
  if (repair.truncation) steps.emplace_back(kCatchUpReplica);
  if (!repair.remaining.empty()) steps.emplace_back(kCopyReplicaAgain);
  if (repair.needs_truncation) {
    steps.push_back(
        text("`oncelog repair {} --cut` truncates the log and keeps a copy of the removed bytes; "
             "the broker then copies the rest from the leader, if another replica has it",
             as_shell_argument(repair.before.directory.path)));
  }
  return steps;
}

}  // namespace

std::string as_shell_argument(const std::string& path) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("/._-").contains(c);
  };
  if (std::ranges::all_of(path, is_plain)) return path;
  std::string quoted(1, '\'');
  for (const char c : path)
    quoted.append(c == '\'' ? std::string_view("'\\''") : std::string_view(&c, 1));
  return quoted.append(1, '\'');
}

std::string step_for_recorded_loss(const std::string& directory) {
  return text(
      "restore the partition from a replica or backup, or reset the consumers that had read the "
      "lost offsets and acknowledge the loss with `oncelog recover {} --accept-loss`; a table does "
      "not open from this log until then",
      as_shell_argument(directory));
}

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
  if (is_member_directory(files, directory.data_dir)) return steps_for_replica(repair);
  std::vector<std::string> steps = steps_for_overlapping_log(files, repair);
  if (!steps.empty()) return steps;
  const RemotePart remote = RemotePart::read(files, directory.path, repair.before.log_start);
  if (const auto& truncation = repair.truncation) {
    steps = steps_for_open_transactions(files, directory.data_dir, directory.path,
                                        truncation->open_transactions);
    if (remote.manifest && remote.manifest->end > truncation->log_end) {
      return {
          text("the bucket has the records below offset {}; start the broker with it, and the log "
               "continues there",
               remote.manifest->end)};
    }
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
    const RemoteSegment* const copy = remote.copy_for(finding);
    std::string step = copy != nullptr && remote.manifest
                           ? step_for_uploaded(remote.manifest->log, *copy, directory.path)
                           : step_for_finding(files, finding, repair);
    if (std::ranges::find(steps, step) == steps.end()) steps.push_back(std::move(step));
  }
  return steps;
}

}  // namespace oncelog::tools
