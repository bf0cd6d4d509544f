// The note in a directory distinguishes it from the strays that only an operator may remove.
#include "tools/broker/cluster/damaged_copies.h"

#include <locale>
#include <sstream>
#include <utility>
#include <vector>

#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/kept_records.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/text.h"
#include "tools/metadata/topic_file.h"

namespace oncelog::tools::broker {

namespace {

/// Sorts last, so that an interrupted removal is continued.
constexpr const char* kRepairNote = "repair.oncelog";

struct DamagedCopy {
  std::string path;
  TopicPartition name = {};
  std::string topic_id = {};
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset high_watermark = 0;
};

std::vector<DamagedCopy> list_damaged_copies(Store& store, FileSystem& files) {
  std::vector<DamagedCopy> copies;
  for (const std::string& data_dir : data_directories_of(store).online) {
    const Result<std::vector<DirEntry>> entries = files.list(data_dir);
    if (!entries.ok()) continue;
    for (const DirEntry& entry : *entries) {
      if (!entry.name.ends_with("-stray")) continue;
      DamagedCopy copy{data_dir + '/' + entry.name};
      const Result<std::string> note = read_text(files, text("{}/{}", copy.path, kRepairNote));
      std::istringstream fields(note.ok() ? *note : "");
      fields.imbue(std::locale::classic());
      if (fields >> copy.name.topic >> copy.name.partition >> copy.topic_id >> copy.epoch >>
          copy.high_watermark)
        copies.push_back(std::move(copy));
    }
  }
  return copies;
}

/// False if a later leader has reused offsets that the damaged copy knew to be committed.
bool has_committed_records_of(const DamagedCopy& copy, const Log& log) {
  const Result<LeaderEpochEnd> end = log.end_offset_for_epoch(copy.epoch);
  return end.ok() && (end->end_offset == kNoOffset ? log.offsets().log_end : end->end_offset) >=
                         copy.high_watermark;
}

void delete_damaged_copies(Store& store, FileSystem& files, const Log& log) {
  for (const DamagedCopy& copy : list_damaged_copies(store, files)) {
    if (copy.name != log.name() || copy.topic_id != log.topic_id()) continue;
    const std::string name = to_string(copy.name);
    if (!has_committed_records_of(copy, log)) {
      log_event(Level::kError, "damaged_files_kept", name,
                text("the leader may lack committed records below offset {} that {} has",
                     copy.high_watermark, copy.path));
    } else if (const Status removed = remove_flat_directory(files, copy.path); !removed.ok()) {
      log_event(Level::kWarn, "cleanup_failed", name, to_string(removed.error()));
    } else {
      log_event(Level::kInfo, "repair_verified", name,
                text("the new copy is intact; deleted {}", copy.path));
    }
  }
}

}  // namespace

Status prepare_damaged_copy(FileSystem& files, const LogSummary& summary, const TopicId& id,
                            const Log* log) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(summary.directory));
  std::int64_t bytes = 0;
  for (const DirEntry& entry : entries) {
    const Result<FileStat> stat = files.stat(summary.directory + '/' + entry.name);
    if (stat.ok() && entry.name.ends_with(".log")) bytes += stat->size;
  }
  ONCELOG_TRY_ASSIGN(const std::int64_t free_bytes, files.free_bytes(summary.directory));
  if (free_bytes < bytes) {
    return make_error(ErrorCode::kDiskFull,
                      text("a new copy needs {} bytes, but {} are free; add space, or stop the "
                           "broker and remove the damaged directory",
                           bytes, free_bytes))
        .at(summary.directory);
  }
  if (log == nullptr && files.stat(text("{}/{}", summary.directory, kRepairNote)).ok()) return {};
  return replace_text(
      files, summary.directory, kRepairNote,
      text("{} {} {} {} {}\n", summary.name.topic, summary.name.partition, format_topic_id(id),
           log != nullptr ? log->leader_epoch() : kNoLeaderEpoch,
           log != nullptr ? log->offsets().high_watermark : 0));
}

std::set<TopicPartition> find_damaged_copies(Store& store, FileSystem& files) {
  std::set<TopicPartition> names;
  for (const DamagedCopy& copy : list_damaged_copies(store, files))
    names.insert(copy.name);
  return names;
}

DamagedCopies::DamagedCopies(Loop& loop, std::shared_ptr<Store> store, const BrokerOptions& options)
    : loop_(loop),
      store_(std::move(store)),
      io_(options.io),
      scrubber_(loop, io_,
                options.cluster.value_or(ClusterOptions()).replication.repair_bytes_per_second) {}

void DamagedCopies::verify(const std::shared_ptr<Log>& log) {
  if (unverified_.erase(log->name()) == 0) return;
  scrubber_.add(log, [this, log](const Status& outcome) {
    if (outcome.ok())
      return loop_.block(
          [store = store_, io = io_, log] { delete_damaged_copies(*store, io->files(), *log); },
          [] {});
    add(log->name());
    // A truncation or retention has interfered.
    const ErrorCode code = outcome.error().code;
    constexpr std::int64_t kRetryMs = 1'000;
    if (code == ErrorCode::kBusy || code == ErrorCode::kOffsetOutOfRange)
      loop_.after(kRetryMs, guard(lifetime_, [this, log] { verify(log); }));
  });
}

}  // namespace oncelog::tools::broker
