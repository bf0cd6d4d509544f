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

/// The journal and the new logs each hold one for their shared syncs, where those are possible.
/// Root needs one more to resolve a path in another user's directory.
std::size_t descriptors_for_data_dir(FileSystem& files, const DescriptorCheck::Planned& planned) {
  std::size_t count = 0;
  if (const auto sync = files.prepare_file_system_sync(planned.data_dir); sync.ok() && *sync)
    count += planned.has_journal ? 2 : 1;
  const Result<PathAt> inside = PathGuard().locate(planned.data_dir + "/./.", "cannot open");
  return inside.ok() && inside->start ? count + 1 : count;
}

}  // namespace

DescriptorCheck::DescriptorCheck(FileSystem& files, const LogRegistry& registry,
                                 const Planned& planned)
    : limit_(files.descriptor_limit()), needed_(planned.existing) {
  constexpr std::size_t kSpare = 1;  // for a checkpoint, or any other file that is open briefly
  constexpr std::size_t kBackendLogsMin = 2;
  if (limit_ == std::numeric_limits<std::size_t>::max()) return;
  std::size_t internal = 0;
  std::vector<std::string> directories;
  for (LogSummary& log : registry.summaries()) {
    if (log.open) directories.push_back(std::move(log.directory));
    if (is_internal_topic(log.name.topic)) {
      ++internal;
    } else if (log.open) {
      ++needed_;
    }
  }
  needed_ += std::max(internal, planned.opens_backend ? kBackendLogsMin : 0) + kSpare;
  if (!is_system_path(files, "/")) return;
  needed_ += descriptors_for_data_dir(files, planned);
  const std::optional<std::size_t> others_max = descriptor_table_size();
  const bool surely_fits = others_max && needed_ + *others_max + planned.created <= limit_;
  needed_ +=
      surely_fits ? *others_max : count_other_descriptors(directories, planned.data_dir, limit_);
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
