// A log and the shared journal: its place, and settling before a cut.
#include "txn/append/log_journal.h"

#include <utility>

#include "recovery/journal/journal_replay.h"
#include "storage/format/batch_header.h"

namespace oncelog {

JournalPlace journal_place(const DataDir& root, JournalWriter* journal, const TopicPartition& name,
                           const LoadedLog& loaded) {
  if (journal == nullptr || !loaded.topic_id || loaded.read_only) return {};
  const SidecarSegment& active = loaded.segments.back().facts;
  JournalPlace place;
  if (active.last_batch_position >= 0) {
    const Result<BatchHeader> last = decode_header(active.last_batch_header);
    if (!last.ok() || last->magic != 2) return {};
    place.last_batch_crc = last->crc;
  }
  place.writer = journal;
  place.log = {loaded.topic_id->bytes, name};
  place.segment_base = active.base_offset;
  place.last_batch_position = active.last_batch_position;
  place.recovery_point = root.saved_recovery_point(name).value_or(0);
  return place;
}

void settle_journal(FileSystem& files, const DataDir& root, JournalWriter* journal,
                    const TopicPartition& name, const JournalWriter::Background& background,
                    std::function<void(Status)> done) {
  JournalLog* const log = journal == nullptr ? nullptr : journal->find_log(name);
  if (log == nullptr) {
    done({});
    return;
  }
  const auto make_void = [journal, log, done = std::move(done)](const Status& restored) {
    if (restored.ok()) {
      journal->void_entries(*log, kAllEntries, done);
    } else {
      done(restored);
    }
  };
  if (!log->holds_entries()) {  // its files are synced
    make_void({});
    return;
  }
  JournalReplayOptions options;
  options.journal = journal->number();
  options.only = &log->name();
  options.from = journal->begin_of(*log);
  options.sequence_end = JournalWriter::sequence_end_of(*log);
  options.end_offset_max = log->acknowledged_end();
  background(
      [&files, &root, options]() -> Status {
        const auto facts = [&root](const TopicPartition& one) { return root.facts_of(one); };
        return replay_journal(files, root.path(), facts, options).status();
      },
      make_void);
}

}  // namespace oncelog
