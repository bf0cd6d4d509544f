// The estimate is a lower bound, so that no topic is refused that would have worked.
#include "txn/store/descriptor_check.h"

#include <algorithm>
#include <cerrno>
#include <limits>

#include "storage/io/open_descriptors.h"
#include "storage/io/permissions.h"
#include "txn/records/internal_records.h"

namespace oncelog {

DescriptorCheck::DescriptorCheck(FileSystem& files, const StoreOptions& options,
                                 const LogRegistry& registry, std::size_t existing)
    : limit_(files.descriptor_limit()) {
  constexpr std::size_t kSpare = 6;  // for new internal logs, the journal and checkpoints
  if (limit_ == std::numeric_limits<std::size_t>::max()) return;
  std::size_t open = 0;
  for (const LogSummary& log : registry.summaries()) {
    if (log.open) ++open;
    if (!log.open && is_internal_topic(log.name.topic)) ++existing;
  }
  // Open logs may have cached sealed segments, whose descriptors they give back.
  const std::size_t cached = open == 0 ? 0 : std::min(options.open_files_max, limit_ / 4);
  const std::size_t in_process = is_system_path(files, "/") ? count_open_descriptors() : 0;
  needed_ = std::max(open, in_process - std::min(in_process, cached)) + existing + kSpare;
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
