// The note in a directory distinguishes it from the strays that only an operator may remove.
#include "tools/broker/cluster/damaged_copies.h"

#include <algorithm>
#include <locale>
#include <sstream>
#include <utility>
#include <vector>

#include "oncelog/partition_directory.h"
#include "oncelog/partition_files.h"
#include "oncelog/state_file.h"

#include "tools/broker/cluster/repair_budget.h"
#include "tools/broker/cluster/uploaded_copies.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/kept_records.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

/// Sorts last, so that an interrupted removal is continued.
constexpr StateFile kRepairNote{.name = "repair.oncelog",
                                .remedy = "its directory is kept until you remove it",
                                .reads_unchecked = true};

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
      const Result<StateText> note = kRepairNote.load(files, copy.path);
      if (!note.ok() && note.error().code == ErrorCode::kDamaged)
        log_event(Level::kWarn, "cleanup_failed", "broker", to_string(note.error()));
      std::istringstream fields(note.ok() ? note->lines : "");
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

/// Whether the directory's own partition.metadata has the topic id of its note.
bool has_noted_id(FileSystem& files, const DamagedCopy& copy) {
  const Result<TopicId> id = read_partition_topic_id(files, copy.path);
  return id.ok() && format_topic_id(*id) == copy.topic_id;
}

/// Such a directory is also left by an interrupted removal.
bool is_nameless_and_empty(FileSystem& files, const DamagedCopy& copy) {
  const Result<TopicId> id = read_partition_topic_id(files, copy.path);
  const auto segments = list_partition_files(files, copy.path, PartitionFileKind::kLog);
  return id.ok() && *id == kNoTopicId && segments.ok() &&
         std::ranges::all_of(*segments, [](const PartitionFile& file) { return file.size == 0; });
}

bool has_first_batch_of(FileSystem& files, const PartitionFile& segment, const Log& log) {
  Result<BatchScanner> scanner = BatchScanner::open(files, segment);
  if (!scanner.ok()) return false;
  const Result<std::optional<SegmentBatch>> first = scanner->next();
  if (!first.ok()) return false;
  const std::optional<SegmentBatch>& batch = *first;
  if (!batch) return false;
  FetchBuffer buffer;
  const Result<FetchPage> page = log.fetch(
      {.offset = batch->header.base_offset, .bytes_max = 0, .isolation = Isolation::kAcknowledged},
      buffer);
  return page.ok() && !page->batches().empty() &&
         std::ranges::equal(page->batches().front().bytes(), batch->bytes);
}

/// A directory with another topic id is a replica with a corrupt partition.metadata, or belongs to
/// an earlier topic. Only a replica has a batch with the same offset, epoch, times and records.
bool is_replica_of(FileSystem& files, const DamagedCopy& copy, const Log& log) {
  if (has_noted_id(files, copy) || is_nameless_and_empty(files, copy)) return true;
  const auto segments = list_partition_files(files, copy.path, PartitionFileKind::kLog);
  return segments.ok() &&
         std::any_of(segments->rbegin(), segments->rend(), [&](const PartitionFile& segment) {
           return has_first_batch_of(files, segment, log);
         });
}

bool report_cleanup(const DamagedCopy& copy, const Status& outcome) {
  if (!outcome.ok())
    log_event(Level::kWarn, "cleanup_failed", to_string(copy.name), to_string(outcome.error()));
  return outcome.ok();
}

/// Without its note, the directory also outlasts its topic.
Status leave_to_operator(FileSystem& files, const DamagedCopy& copy) {
  ONCELOG_TRY(files.unlink(kRepairNote.path_in(copy.path)));
  return files.sync_directory(copy.path);
}

/// Errors: kRemoteUnavailable, after which the call must be repeated.
Status delete_damaged_copies(Store& store, FileSystem& files, const Log& log, ObjectStore* bucket,
                             const std::stop_token& stop) {
  for (const DamagedCopy& copy : list_damaged_copies(store, files)) {
    if (copy.name != log.name() || copy.topic_id != log.topic_id()) continue;
    const std::string name = to_string(copy.name);
    const bool is_replica = is_replica_of(files, copy, log);
    const bool has_committed = is_replica && has_committed_records_of(copy, log);
    // The scrub has read only the local part of the new copy.
    const LogOffsets offsets = log.offsets();
    Status uploaded;
    if (has_committed && offsets.local_start > offsets.log_start) {
      uploaded = check_uploaded(bucket, files,
                                {copy.path, {copy.name, copy.topic_id}, offsets.local_start}, stop);
      if (!uploaded.ok() && uploaded.error().code == ErrorCode::kRemoteUnavailable) return uploaded;
    }
    if (has_committed && uploaded.ok()) {
      if (report_cleanup(copy, remove_flat_directory(files, copy.path)))
        log_event(Level::kInfo, "repair_verified", name,
                  text("the new copy is intact; deleted {}", copy.path));
      continue;
    }
    if (!log.partial_state().ok())
      return {};  // it was closed meanwhile, so the comparison proves nothing
    if (is_replica) {
      log_event(Level::kError, "damaged_files_kept", name,
                uploaded.ok()
                    ? text("the leader may lack committed records below offset {} that {} has",
                           copy.high_watermark, copy.path)
                    : text("{} may have the last copy of uploaded records: {}", copy.path,
                           to_string(uploaded.error())));
    }
    report_cleanup(copy, leave_to_operator(files, copy));
  }
  return {};
}

/// The last line of leader-epoch-checkpoint has the latest epoch and its start offset.
CommittedEnd read_committed_end(FileSystem& files, const std::string& directory) {
  CommittedEnd end;
  if (const Result<PartitionDirectory> partition = find_partition(files, directory); partition.ok())
    end.high_watermark = partition->checkpoints.high_watermark.value_or(0);
  const Result<std::string> epochs = read_text(files, directory + "/leader-epoch-checkpoint");
  std::istringstream fields(epochs.ok() ? *epochs : "");
  fields.imbue(std::locale::classic());
  std::int64_t ignored = 0;
  fields >> ignored >> ignored;  // the version and the number of entries
  for (LeaderEpoch epoch = 0; fields >> epoch >> ignored;)
    end.epoch = epoch;
  return end;
}

}  // namespace

CommittedEnd committed_end_of(const Log& log) {
  return {log.leader_epoch(), log.offsets().high_watermark};
}

Status prepare_damaged_copy(FileSystem& files, const LogSummary& summary, const TopicId& id,
                            const std::optional<CommittedEnd>& end) {
  if (!end && files.stat(kRepairNote.path_in(summary.directory)).ok()) return {};
  const CommittedEnd noted = end ? *end : read_committed_end(files, summary.directory);
  return kRepairNote.save(files, summary.directory,
                          text("{} {} {} {} {}\n", summary.name.topic, summary.name.partition,
                               format_topic_id(id), noted.epoch, noted.high_watermark));
}

std::map<std::pair<TopicPartition, TopicId>, std::int64_t> measure_damaged_copies(
    Store& store, FileSystem& files) {
  std::map<std::pair<TopicPartition, TopicId>, std::int64_t> sizes;
  for (const DamagedCopy& copy : list_damaged_copies(store, files)) {
    std::int64_t& bytes = sizes[{copy.name, parse_topic_id(copy.topic_id).value_or(kNoTopicId)}];
    bytes = std::max(bytes, segment_bytes_in(files, copy.path));
  }
  return sizes;
}

void delete_damaged_copies_of(Store& store, FileSystem& files, const std::set<TopicId>& topics) {
  if (topics.empty()) return;
  for (const DamagedCopy& copy : list_damaged_copies(store, files)) {
    if (!topics.contains(parse_topic_id(copy.topic_id).value_or(kNoTopicId))) continue;
    if (!has_noted_id(files, copy) && !is_nameless_and_empty(files, copy)) continue;
    if (report_cleanup(copy, remove_flat_directory(files, copy.path)))
      log_event(Level::kInfo, "partition_deleted", to_string(copy.name),
                text("the topic was deleted; deleted {}", copy.path));
  }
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
      bucket_(options.remote.store),
      scrubber_(loop, io_,
                options.cluster.value_or(ClusterOptions()).replication.repair_bytes_per_second) {}

void DamagedCopies::delete_copies(const std::shared_ptr<Log>& log,
                                  const std::function<void()>& done) {
  const auto work = [store = store_, io = io_, bucket = bucket_, log, stop = stop_.get_token()] {
    return delete_damaged_copies(*store, io->files(), *log, bucket.get(), stop);
  };
  const auto deleted = guard(lifetime_, [this, log, done](const Status& status) {
    if (status.ok()) return done();
    if (stop_.stop_requested()) return;
    loop_.after(kUploadedCopiesRetryMs,
                guard(lifetime_, [this, log, done] { delete_copies(log, done); }));
  });
  log->remote_state().manifest ? ask_on(loop_, kUploadedCopiesPool, work, deleted)
                               : ask(loop_, work, deleted);
}

void DamagedCopies::verify(const std::shared_ptr<Log>& log, const std::function<void()>& done) {
  if (unverified_.erase(log->name()) == 0) return;
  scrubber_.add(log, [this, log, done](const Status& outcome) {
    if (outcome.ok()) return delete_copies(log, done);
    add(log->name());
    // A truncation or retention has interfered.
    const ErrorCode code = outcome.error().code;
    constexpr std::int64_t kRetryMs = 1'000;
    if (code == ErrorCode::kBusy || code == ErrorCode::kOffsetOutOfRange)
      loop_.after(kRetryMs, guard(lifetime_, [this, log, done] { verify(log, done); }));
  });
}

}  // namespace oncelog::tools::broker
