// Binds a log to the shared journal, and releases its entries before its files change.
#include "txn/log/append/log_journal.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "recovery/inspect/recorded_loss.h"
#include "recovery/journal/journal_replay.h"
#include "recovery/journal/tail_restore.h"
#include "storage/base/message_text.h"
#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// Writes the acknowledged batches of a failed log to its segments: from memory, or else by a
/// replay of the running journal, which other logs can share.
class EntryRestore {
 public:
  /// Runs on the shard's driver. REQUIRES: all logs hold entries.
  EntryRestore(FileSystem& files, const DataDir& data_dir, const JournalWriter& journal,
               const JournalLog& log, std::vector<const JournalLog*> others)
      : files_(files),
        data_dir_(data_dir),
        name_(log.name().partition),
        tail_(log.unsynced_tail()) {
    others.push_back(&log);
    options_.journal = journal.number();
    options_.frames = journal.frames_of(others);
    for (const JournalLog* const one : others) {
      const UnsyncedOffsets offsets{one->synced_end(), one->acknowledged_end()};
      options_.only[one->name()] = offsets;
      unsynced_[one->name().partition] = offsets;
    }
  }

  /// Blocks, and can be repeated. Returns only the errors of the journal and of the first log.
  Status run() {
    if (tail_) {
      ONCELOG_TRY_ASSIGN(const bool is_restored, restore_tail(files_, *tail_));
      if (is_restored) return {};
    }
    return replay();
  }
  /// The logs that the replay has restored, or whose losses it has recorded.
  const std::vector<TopicPartition>& replayed() const { return replayed_; }
  /// kDamaged if the first log has lost records.
  const Status& loss() const { return loss_; }

 private:
  CheckpointedState checkpointed_of(const TopicPartition& name) const {
    CheckpointedState checkpointed = data_dir_.checkpointed_state_of(name);
    checkpointed.recovery_point = unsynced_.at(name).begin;
    return checkpointed;
  }
  Status replay();
  Status record_lost_offsets(const TopicPartition& name, const ReplayedLog& log, bool is_corrupt);

  FileSystem& files_;
  const DataDir& data_dir_;
  const TopicPartition name_;
  const std::shared_ptr<UnsyncedTail> tail_;
  JournalReplayOptions options_;
  std::map<TopicPartition, UnsyncedOffsets> unsynced_;
  std::vector<TopicPartition> replayed_;
  Status loss_;
};

Status EntryRestore::replay() {
  std::map<TopicPartition, ReplayedLog> logs;  // a log may have lost all its entries
  for (const auto& [name, offsets] : unsynced_)
    logs.try_emplace(name);
  JournalReplayOptions options = options_;
  options.skip_failed_log = [&](const TopicPartition& name, const Error&) {
    logs.erase(name);
    return name != name_;
  };
  const auto checkpointed = [this](const TopicPartition& name) { return checkpointed_of(name); };
  ONCELOG_TRY_ASSIGN(const JournalReplay result,
                     replay_journal(files_, data_dir_.path(), checkpointed, options));
  for (const ReplayedLog& log : result.logs)
    logs[log.name] = log;
  replayed_.clear();
  for (const auto& [name, log] : logs) {
    const Status recorded = record_lost_offsets(name, log, !result.losses.empty());
    if (name == name_) ONCELOG_TRY(recorded);
    if (recorded.ok()) replayed_.push_back(name);
  }
  return {};
}

/// After a failed sync, a batch that the replay has not rewritten counts as lost even if the page
/// cache still has it (J6). In an intact journal, a gap between entries is one of the log's own.
Status EntryRestore::record_lost_offsets(const TopicPartition& name, const ReplayedLog& log,
                                         bool is_corrupt) {
  const UnsyncedOffsets& unsynced = unsynced_.at(name);
  DamageFinding lost;
  lost.first_offset =
      std::max({unsynced.begin, checkpointed_of(name).log_start.value_or(0),
                is_corrupt || log.set_aside ? log.contiguous_end : log.durable_end});
  if (log.set_aside) lost.first_offset = std::min(lost.first_offset, log.set_aside->first_offset);
  lost.last_offset = unsynced.end - 1;
  if (lost.first_offset > lost.last_offset) return {};
  const std::string directory = data_dir_.path() + '/' + to_string(name);
  if (name == name_) {
    loss_ =
        make_error(ErrorCode::kDamaged, "the journal cannot restore the acknowledged records at " +
                                            offset_range_text(lost.first_offset, lost.last_offset))
            .at(directory);
  }
  return record_losses(files_, directory, {&lost, 1});
}

}  // namespace

Result<JournalBinding> journal_binding(FileSystem& files, const DataDir& data_dir,
                                       JournalWriter* journal, const TopicPartition& name,
                                       const LoadedLog& loaded) {
  if (journal == nullptr || !loaded.topic_id || loaded.read_only) return JournalBinding();
  const std::string segment = file_name(FileKind::kLog, loaded.segments.back().summary.base_offset);
  for (const std::string& path : {loaded.directory, loaded.directory + '/' + segment}) {
    ONCELOG_TRY_ASSIGN(const FileStat stat, files.stat(path));
    if (!data_dir.is_on_same_file_system(stat)) return JournalBinding();
  }
  const SidecarSegment& active = loaded.segments.back().summary;
  JournalBinding binding;
  if (active.last_batch_position >= 0) {
    const Result<BatchHeader> last = decode_header(active.last_batch_header);
    if (!last.ok() || last->magic != 2) return binding;
    binding.last_batch.crc = last->crc;
  }
  binding.writer = journal;
  binding.log = {loaded.topic_id->bytes, name};
  binding.last_batch.segment_base = active.base_offset;
  binding.last_batch.position = active.last_batch_position;
  return binding;
}

void release_journal_entries(FileSystem& files, const DataDir& data_dir, JournalWriter* journal,
                             const TopicPartition& name,
                             const JournalWriter::Background& background,
                             std::function<void(Status)> done) {
  JournalLog* const log = journal == nullptr ? nullptr : journal->find_log(name);
  if (log == nullptr) return done({});
  if (!log->holds_entries()) return journal->void_entries(*log, kAllEntries, std::move(done));
  const auto restore = std::make_shared<EntryRestore>(files, data_dir, *journal, *log,
                                                      std::vector<const JournalLog*>());
  background([restore] { return restore->run(); },
             [journal, log, restore, done = std::move(done)](const Status& restored) {
               if (!restored.ok()) return done(restored);
               if (!restore->loss().ok()) return done(restore->loss());
               journal->void_entries(*log, kAllEntries, done);
             });
}

void restore_closed_log(FileSystem& files, const DataDir& data_dir, JournalWriter& journal,
                        const TopicPartition& name, const JournalWriter::Background& background,
                        std::function<void(Status)> done) {
  JournalLog* const log = journal.find_log(name);
  if (log == nullptr) return done({});
  if (!log->holds_entries()) return journal.void_entries(*log, kAllEntries, std::move(done));
  const auto restore = std::make_shared<EntryRestore>(files, data_dir, journal, *log,
                                                      journal.held().logs_to_replay());
  background([restore] { return restore->run(); },
             [&journal, log, restore, done = std::move(done)](const Status& restored) {
               if (!restored.ok()) return done(restored);
               for (const TopicPartition& other : restore->replayed()) {
                 if (JournalLog* const synced = journal.find_log(other))
                   journal.on_synced(*synced, journal.next_sequence());
               }
               journal.void_entries(*log, kAllEntries, done);
             });
}

}  // namespace oncelog
