// The public forms of PatchedFileSystem and JournalCache.
#include "oncelog/journal_view.h"

#include <set>
#include <utility>

#include "recovery/inspect/journal_cache.h"
#include "recovery/inspect/partition_view.h"
#include "storage/segment/file_names.h"

namespace oncelog {

Result<JournalView> view_with_journal(FileSystem& files, const std::string& data_dir,
                                      std::shared_ptr<File> scratch) {
  if (!scratch) return make_error(ErrorCode::kInvalidArgument, "the scratch file is null");
  PartitionDirectory partition;
  partition.data_dir = data_dir;
  partition.in_use = is_data_dir_in_use(files, data_dir);
  const auto patched =
      std::make_shared<PatchedFileSystem>(files, data_dir, partition.in_use, std::move(scratch));
  JournalView view{patched, {}};
  JournalIndex index(files, data_dir);
  ONCELOG_TRY_ASSIGN(const std::set<TopicPartition> names, index.partitions());
  for (const TopicPartition& name : names) {
    if (const Status valid = check_topic_name(name.topic); !valid.ok())
      return Error(valid.error()).at(data_dir);
    partition.name = name;
    partition.path = data_dir + '/' + to_string(name);
    ONCELOG_TRY_ASSIGN(const JournalFindings found,
                       patch_partition(files, index, partition, *patched));
    ONCELOG_TRY(found.corruption);
    if (found.durable_end) view.durable_ends[name] = *found.durable_end;
  }
  return view;
}

std::shared_ptr<FileSystem> with_journal_cache(FileSystem& files) {
  return std::make_shared<JournalCache>(files);
}

}  // namespace oncelog
