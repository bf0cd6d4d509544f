// Counts only what the store cannot do without, because a margin would refuse topics that work.
#include "txn/store/descriptor_check.h"

#include <algorithm>
#include <cerrno>
#include <limits>
#include <vector>

#include "storage/io/open_descriptors.h"
#include "storage/io/permissions.h"
#include "txn/records/internal_records.h"

namespace oncelog {

DescriptorCheck::DescriptorCheck(FileSystem& files, const LogRegistry& registry,
                                 std::size_t existing)
    : limit_(files.descriptor_limit()) {
  constexpr std::size_t kSpare = 2;  // for the journal and a checkpoint
  constexpr std::size_t kInternalLogsMin = 2;
  if (limit_ == std::numeric_limits<std::size_t>::max()) return;
  std::size_t internal = 0;
  std::vector<std::string> directories;
  for (const LogSummary& log : registry.summaries()) {
    if (log.open) directories.push_back(log.directory);
    if (is_internal_topic(log.name.topic)) {
      ++internal;
    } else if (log.open) {
      ++existing;
    }
  }
  const std::size_t others = is_system_path(files, "/") ? count_other_descriptors(directories) : 0;
  needed_ = others + existing + std::max(internal, kInternalLogsMin) + kSpare;
}

Status DescriptorCheck::add(const std::string& topic, std::size_t logs) {
  if (needed_ + logs <= limit_) {
    needed_ += logs;
    return {};
  }
  Error error =
      make_error(ErrorCode::kIo,
                 "the topic's " + std::to_string(logs) +
                     " new partitions were not created, because the process would need at least " +
                     std::to_string(needed_ + logs) + " descriptors, and its limit is " +
                     std::to_string(limit_) + "; raise it with ulimit -n, or use fewer partitions")
          .at(topic);
  error.sys_errno = EMFILE;
  return error;
}

}  // namespace oncelog
