// Binds a log to the shared journal, and releases its entries before its files change.
//
// THREADS  `journal_binding`: any; the others: the shard's driver.
#pragma once

#include "oncelog/result.h"

#include "recovery/plan/recover.h"
#include "storage/journal/journal_writer.h"
#include "storage/writer/segment_writer.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {

/// The log's binding to the journal. Its `writer` is null if there is no journal, the log is
/// read-only, it has no topic id to distinguish it from a later log of the same name, or its last
/// batch has a legacy format, which journal entries cannot refer to. It is also null for a log that
/// is linked to another file system, which neither the journal's syncfs nor the reserve covers.
Result<JournalBinding> journal_binding(FileSystem& files, const DataDir& data_dir,
                                       JournalWriter* journal, const TopicPartition& name,
                                       const LoadedLog& loaded);

/// Call before truncating or recovering a log's files while the store is open. Makes sure that they
/// hold all acknowledged data, even after a failed sync, and voids the log's entries, so that a
/// replay cannot restore truncated data (J4, J6). Calls `done` at once if the journal does not know
/// the log. See docs/internals/recovery.md#journal-invariants.
/// If the journal has lost acknowledged batches, records the loss and fails with kDamaged.
/// REQUIRES: no segment writer uses the files.
void release_journal_entries(FileSystem& files, const DataDir& data_dir, JournalWriter* journal,
                             const TopicPartition& name,
                             const JournalWriter::Background& background,
                             std::function<void(Status)> done);

/// As `release_journal_entries`, before a closed log is reopened. A loss is only recorded, because
/// opening the log reports it. If the journal has to be read, the same pass restores all other
/// closed logs that need it.
/// REQUIRES: while `background` runs, no other closed log is restored, voided or forgotten.
void restore_closed_log(FileSystem& files, const DataDir& data_dir, JournalWriter& journal,
                        const TopicPartition& name, const JournalWriter::Background& background,
                        std::function<void(Status)> done);

}  // namespace oncelog
