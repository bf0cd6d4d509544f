// How a log begins to use the shared journal, and how it leaves nothing there that could come back.
//
// THREADS  `journal_place`: any; `settle_journal`: the shard's driver.
#pragma once

#include "oncelog/result.h"

#include "recovery/plan/recover.h"
#include "storage/journal/journal_lane.h"
#include "storage/journal/journal_writer.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {

/// Where the log stands for the journal. `writer` is null when it uses none: there is none, the log
/// is only read, nothing would tell it from a later one of its name, or its last batch is of an
/// older format, which entries cannot name.
JournalPlace journal_place(const DataDir& root, JournalWriter* journal, const TopicPartition& name,
                           const LoadedLog& loaded);

/// Before files of a log are cut or recovered while the store runs: what was acknowledged is in
/// them, also after a failed sync, and what goes cannot come back by a replay (J4 and J6 of
/// docs/journal.md). Calls `done` at once when the journal has nothing of the log.
/// REQUIRES: no segment writer uses the files.
void settle_journal(FileSystem& files, const DataDir& root, JournalWriter* journal,
                    const TopicPartition& name, const JournalWriter::Background& background,
                    std::function<void(Status)> done);

}  // namespace oncelog
