// Collects batches in a temporary file, and renames it when the replay ends.
#include "recovery/journal/set_aside_entries.h"

#include <algorithm>

#include "index/text_files.h"
#include "recovery/apply/truncate.h"
#include "storage/format/batch_header.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {

Status SetAsideEntries::add(const JournalEntry& entry) {
  if (bytes_ == 0) {
    // Includes the topic id, because a directory without one can get the entries of several logs.
    temp_name_ = temp_file_name("journal-" + to_string(Uuid{entry.topic_id}) + '-' +
                                std::to_string(entry.segment_base));
    segment_base_ = entry.segment_base;
    loss_.file = file_name(FileKind::kLog, entry.segment_base);
    loss_.position = entry.position;
    loss_.first_offset = std::max<Offset>(0, decode_header(entry.batches).value().base_offset);
    loss_.last_offset = loss_.first_offset;
    ONCELOG_TRY_ASSIGN(file_, files_.open(directory_ + '/' + temp_name_, OpenMode::kCreate));
    ONCELOG_TRY(file_->truncate(0));
  }
  ONCELOG_TRY(file_->write_at(bytes_, entry.batches));
  bytes_ += std::ssize(entry.batches);
  if (entry.end_offset > loss_.last_offset) loss_.last_offset = entry.end_offset - 1;
  return {};
}

Result<DamageFinding> SetAsideEntries::finish() {
  ONCELOG_TRY(file_->sync());
  ONCELOG_TRY(file_->close());
  ONCELOG_TRY_ASSIGN(const std::string kept,
                     set_aside_file(files_, directory_, temp_name_, segment_base_, loss_.position));
  loss_.what = std::to_string(bytes_) +
               " bytes of the journal no longer match the log and are kept in " + kept;
  return loss_;
}

}  // namespace oncelog
