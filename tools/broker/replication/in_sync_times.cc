// FORMAT  docs/internals/file-formats.md#a-cluster-brokers-files. Entries that arrive during a
// write share the next.
#include "tools/broker/replication/in_sync_times.h"

#include <algorithm>
#include <sstream>
#include <vector>

#include "oncelog/state_file.h"

#include "storage/internal/own_files.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr StateFile kInSyncTimesFile{.name = kInSyncTimesFileName, .reads_leading_checksum = true};

/// Keeps the other entries, as long as their partitions are in this directory or among `names`.
Status add_in_sync_times(FileSystem& files, const std::string& data_dir,
                         InSyncTimes::Entries entries, std::set<std::string> names) {
  entries.merge(read_in_sync_times(files, data_dir));
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> listed, files.list(data_dir));
  for (const DirEntry& partition : listed)
    names.insert(partition.name);
  std::string lines;
  for (const auto& [name, entry] : entries) {
    if (names.contains(name))
      lines += text("{} {} {}\n", name, entry.high_watermark, entry.time_ms);
  }
  return kInSyncTimesFile.save(files, data_dir, lines);
}

}  // namespace

InSyncTimes::Entries read_in_sync_times(FileSystem& files, const std::string& data_dir) {
  const Result<StateText> stored = kInSyncTimesFile.load(files, data_dir);
  std::istringstream words(stored.ok() ? stored->lines : "");
  InSyncTimes::Entries entries;
  InSyncTimes::Entry entry;
  for (std::string name; words >> name >> entry.high_watermark >> entry.time_ms;)
    entries[name] = entry;
  return entries;
}

void InSyncTimes::save(const Log& log, std::int64_t time_ms) {
  const std::string data_dir = data_dir_of(log.directory());
  if (!unsaved_.contains(data_dir))
    loop_.post(guard(lifetime_, [this, data_dir] { write(data_dir); }));
  unsaved_[data_dir][to_string(log.name())] = {log.offsets().high_watermark, time_ms};
}

void InSyncTimes::write(const std::string& data_dir) {
  const auto entries = std::make_shared<Entries>(std::exchange(unsaved_.at(data_dir), Entries()));
  if (entries->empty()) {
    unsaved_.erase(data_dir);
    return;
  }
  ask_on(
      loop_, data_dir,
      [io = io_, data_dir, entries, names = open_names_()] {
        return add_in_sync_times(io->files(), data_dir, *entries, names);
      },
      guard(lifetime_, [this, data_dir, entries](const Status& written) {
        constexpr std::int64_t kRetryMs = 5'000;
        if (written.ok()) return write(data_dir);
        if (written.error().code == ErrorCode::kDiskFull) unsaved_.at(data_dir).merge(*entries);
        loop_.after(kRetryMs, guard(lifetime_, [this, data_dir] { write(data_dir); }));
      }));
}

std::int64_t InSyncTimes::load(FileSystem& files, const std::vector<std::string>& data_dirs,
                               const Log& log) {
  std::int64_t time_ms = 0;
  for (const std::string& data_dir : data_dirs) {
    const Entries entries = read_in_sync_times(files, data_dir);
    const auto found = entries.find(to_string(log.name()));
    if (found != entries.end() && log.offsets().acknowledged_end >= found->second.high_watermark)
      time_ms = std::max(time_ms, found->second.time_ms);
  }
  return time_ms;
}

}  // namespace oncelog::tools::broker
