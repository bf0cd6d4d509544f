// Builds the catalog at startup from the files and listings of the data directories.
//
// Kafka or an operator may have added, moved or removed partition directories while the store was
// closed. So the listing of a readable directory overrides the catalog, except for the copies that
// the catalog calls obsolete. For an absent directory the catalog is all that is known.
//
// THREADS  the thread that opens the store. It modifies no file.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/datadir/catalog.h"
#include "txn/datadir/catalog_file.h"
#include "txn/datadir/partition_directory.h"
#include "txn/datadir/startup_scan.h"

namespace oncelog {

/// The form in which the catalog stores and compares the path of a data directory.
Result<std::string> catalog_path_of(FileSystem& files, const std::string& path);

class CatalogRecovery {
 public:
  /// Borrows both arguments.
  CatalogRecovery(Io& io, const StartupScan& scan) : io_(io), scan_(scan) {}

  /// Reads the catalog file of a data directory, if it has one. Errors: kDamaged, kIo.
  Status add(DataDir& data_dir);
  /// Whether a member was last opened at this path and is not among the added directories.
  Result<bool> expects_member_at(const std::string& path) const;
  /// Errors:
  /// - kInvalidArgument: a directory has been retired.
  /// - kAlreadyExists: a partition has two directories, and nothing shows which one is the log.
  Status check();
  /// Whether the checkpoints or the catalog place the log there, but it has no directory.
  bool has_vanished(const DataDir& data_dir, const TopicPartition& name) const;
  /// Loads `catalog` and returns the logs. Call it after the data directories have been synced.
  Result<std::map<TopicPartition, LogLocation>> finish(Catalog& catalog,
                                                       std::vector<std::string>& notes);

 private:
  struct Source {
    DataDir* data_dir = nullptr;
    std::string path;
    DirectoryId id;
    std::optional<CatalogFile> file;
  };
  const Source* find_source(const DirectoryId& id) const;
  const Source& source_of(const DataDir* data_dir) const;
  DirectoryId generate_id(const std::string& path) const;
  void separate_clones();
  CatalogContents merge_files() const;
  Result<CatalogContents> recover(std::vector<std::string>& notes);
  bool is_restored_elsewhere(const CatalogContents& contents, const LogCopy& recorded,
                             const LogCopy& found) const;
  void inherit_obsolete_copies(const CatalogContents& contents, CatalogEntry& entry) const;
  Result<LogCopy> read_copy(const TopicPartition& name, const DataDir* data_dir,
                            const CatalogEntry& entry);
  Result<std::optional<LogCopy>> choose_copy(const TopicPartition& name, CatalogEntry& entry);
  Result<LogCopy> choose_among_duplicates(const TopicPartition& name,
                                          const std::vector<LogCopy>& copies, CatalogEntry& entry);
  bool is_usable(const DirectoryId& id) const;
  bool may_be_blank(const Source& source) const;

  Io& io_;
  const StartupScan& scan_;
  std::vector<Source> sources_;
  bool needs_topic_ids_ = false;
  std::map<std::string, Uuid> topic_ids_;  // by partition directory, so that each is read once
};

}  // namespace oncelog
