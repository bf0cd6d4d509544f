// A left journal: synced file by file, so that a store that ends does not wait for all of them.
#include "txn/datadir/replayed_journal.h"

#include <utility>

#include "storage/journal/journal_file.h"

namespace oncelog {
namespace {

/// The next opening replays what the file lacks.
Error for_good(Error why) {
  why.message += "; what a crash left in the journal is not in this file: open the store again";
  return why;
}

}  // namespace

void LeftJournal::keep(std::vector<std::shared_ptr<File>> unsynced) {
  const std::lock_guard lock(mutex_);
  unsynced_ = std::move(unsynced);
  is_there_ = true;
}

Status LeftJournal::settle() {
  while (is_there_) {
    const std::lock_guard lock(mutex_);
    if (is_abandoned_) return make_error(ErrorCode::kNotOpen, "the store has ended").at(directory_);
    ONCELOG_TRY(failure_);
    if (!unsynced_.empty()) {
      if (Status synced = unsynced_.back()->sync(); !synced.ok())
        failure_ = for_good(synced.error());
      unsynced_.pop_back();
    } else if (is_there_) {
      ONCELOG_TRY(remove_journal_file(files_, directory_));
      is_there_ = false;
    }
  }
  return {};
}

void LeftJournal::abandon() {
  is_abandoned_ = true;
  const std::lock_guard lock(mutex_);  // who removes the journal has done so
  unsynced_.clear();
}

}  // namespace oncelog
