// Binds a log to the shared journal, and releases its entries before its files change.
#include "txn/engine/append/log_journal.h"

#include <utility>

#include "recovery/journal/journal_replay.h"
#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"

namespace oncelog {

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
  if (log == nullptr) {
    done({});
    return;
  }
  const auto void_all_entries = [journal, log, done = std::move(done)](const Status& restored) {
    if (restored.ok()) {
      journal->void_entries(*log, kAllEntries, done);
    } else {
      done(restored);
    }
  };
  if (!log->holds_entries()) {  // the segments are already synced
    void_all_entries({});
    return;
  }
  JournalReplayOptions options;
  options.journal = journal->number();
  options.only = &log->name();
  options.from = journal->replay_start_of(*log);
  options.sequence_end = JournalWriter::sequence_end_of(*log);
  options.end_offset_max = log->acknowledged_end();
  background(
      [&files, &data_dir, options]() -> Status {
        const auto checkpointed = [&data_dir](const TopicPartition& one) {
          return data_dir.checkpointed_state_of(one);
        };
        ONCELOG_TRY_ASSIGN(const JournalReplay replay,
                           replay_journal(files, data_dir.path(), checkpointed, options));
        return record_set_aside_entries(files, data_dir.path(), replay);
      },
      void_all_entries);
}

}  // namespace oncelog
