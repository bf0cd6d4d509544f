// Counts only what the store cannot do without, because a margin would refuse topics that work.
#include "txn/store/descriptor_check.h"

#include <algorithm>
#include <cerrno>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "storage/io/open_descriptors.h"
#include "storage/io/path_guard.h"
#include "storage/io/permissions.h"
#include "txn/records/internal_records.h"

namespace oncelog {
namespace {

constexpr std::size_t kBackendLogsMin = 2;

/// Each thread needs one for a checkpoint, or any other file that is open briefly. Root needs
/// another to resolve a path in another user's directory.
std::size_t descriptors_per_thread(const std::vector<std::string>& data_dirs) {
  const auto is_of_other_user = [](const std::string& data_dir) {
    const Result<PathAt> inside = PathGuard().locate(data_dir + "/./.", "cannot open");
    return inside.ok() && inside->start;
  };
  return std::ranges::any_of(data_dirs, is_of_other_user) ? 2 : 1;
}

/// The most that are needed at once besides those of the logs, now or at the next start. While logs
/// are opened, each data directory holds one for its shared syncs, where those are possible.
std::size_t temporary_descriptors(FileSystem& files, const DescriptorCheck::Planned& planned,
                                  std::size_t logs) {
  std::size_t syncs = 0;
  for (const std::string& data_dir : planned.data_dirs) {
    if (const auto sync = files.prepare_file_system_sync(data_dir); sync.ok() && *sync) ++syncs;
  }
  const std::size_t journal_syncs = syncs > 0 && planned.has_journal ? 1 : 0;
  const std::size_t each = descriptors_per_thread(planned.data_dirs);
  const std::size_t for_topics = syncs + std::min(planned.threads, logs) * each;
  if (!planned.opens_backend) return journal_syncs + for_topics;
  // A backend opens its internal topics afterwards, so their descriptors are still free.
  const std::size_t with_internal = kBackendLogsMin + std::min<std::size_t>(syncs, 1) + each;
  return journal_syncs + std::max(for_topics, with_internal) - kBackendLogsMin;
}

/// An upper bound of the descriptors in use, if a cheap count shows that `wanted` more fit.
std::optional<std::size_t> used_if_there_is_room(std::size_t wanted, std::size_t limit) {
  for (const auto count : {descriptor_table_size, count_descriptors}) {
    const std::optional<std::size_t> used = count();
    if (used && *used + wanted <= limit) return used;
  }
  return std::nullopt;
}

}  // namespace

DescriptorCheck::DescriptorCheck(FileSystem& files, const LogRegistry& registry,
                                 const Planned& planned)
    : limit_(files.descriptor_limit()), needed_(planned.existing) {
  if (limit_ == std::numeric_limits<std::size_t>::max()) return;
  std::size_t internal = 0;
  std::vector<std::string> directories;
  std::size_t logs = planned.existing + planned.created;
  for (LogSummary& log : registry.summaries()) {
    ++logs;
    if (log.open) directories.push_back(std::move(log.directory));
    if (is_internal_topic(log.name.topic)) {
      ++internal;
    } else if (log.open) {
      ++needed_;
    }
  }
  needed_ += std::max(internal, planned.opens_backend ? kBackendLogsMin : 0);
  if (!is_system_path(files, "/")) {
    ++needed_;  // for a file that is open briefly
    return;
  }
  needed_ += temporary_descriptors(files, planned, logs);
  // The descriptors in use include one for each open log.
  const std::size_t further = needed_ - directories.size();
  const std::optional<std::size_t> used = used_if_there_is_room(further + planned.created, limit_);
  needed_ = used
                ? *used + further
                : needed_ + count_other_descriptors(directories, planned.data_dirs.front(), limit_);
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
