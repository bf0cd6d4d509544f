// Removes the partition directories that the catalog calls obsolete.
//
// This one step finishes a move, undoes a failed one, and applies a deletion to a data directory
// that has returned. It can be repeated, at runtime or after a crash.
//
// THREADS  any thread that has claimed the name; blocks.
#pragma once

#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/segment/file_names.h"
#include "txn/datadir/catalog.h"

namespace oncelog {

/// Renames the copies in the usable data directories to `state`, which is kDeleting or kStray, and
/// drops them from the catalog. Appends the new paths to `renamed`, also after an error. Does
/// nothing while the log itself is in an absent data directory.
///
/// If `only` is not null, the copies in other data directories are left alone.
Status rename_obsolete_copies(Io& io, Catalog& catalog, const TopicPartition& name,
                              DirectoryState state, std::vector<std::string>& renamed,
                              const DataDir* only = nullptr);

/// Renames the copies to kDeleting and removes their files. Kafka or an operator may have written
/// to an older copy, so a move deletes `only` its own.
Status delete_obsolete_copies(Io& io, Catalog& catalog, const TopicPartition& name,
                              const DataDir* only = nullptr);

/// The warning for a copy that was renamed to kStray.
std::string describe_stray(const std::string& path);

}  // namespace oncelog
