// The one record of where each log of a store is, kept durably in all of its data directories.
//
// A store that has only ever had one data directory keeps it in memory: the directory's listing is
// the whole record, and there is no other directory to inform.
//
// INVARIANTS
//   I13  A change is durable in the directory that loses or first gets the log before anything else
//        acts on it. A directory therefore never serves a log that has left it.
//   A log accepts writes only while its directory's own file does not list it as obsolete.
// THREADS  any thread, after `load`. The caller has claimed the names that it reads or changes.
// Functions that return a Status block.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"
#include "txn/datadir/catalog_file.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {

class Catalog {
 public:
  using Changes = std::map<TopicPartition, CatalogEntry>;
  /// A data directory that could be read at startup.
  struct Replica {
    DirectoryId id;
    DataDir* data_dir = nullptr;
    const CatalogFile* found = nullptr;  ///< null if it has no file yet
  };

  explicit Catalog(FileSystem& files) : files_(files) {}

  /// Call once. Writes nothing.
  void load(CatalogContents contents, const std::vector<Replica>& replicas);
  /// Whether it is stored in files.
  bool is_persistent() const { return is_persistent_; }
  /// REQUIRES: `data_dir` was passed to `load`.
  const DirectoryId& id_of(const DataDir& data_dir) const;
  /// Null unless the directory could be read at startup. It may have failed since.
  DataDir* find_directory(const DirectoryId& id) const;
  /// The members that are not retired and could not be read at startup, with their paths.
  std::map<DirectoryId, std::string> absent_members() const;
  /// An entry without copies if the name is unknown.
  CatalogEntry find(const TopicPartition& name) const;
  std::vector<TopicPartition> names_with_obsolete_copies() const;
  std::vector<TopicPartition> names_stored_in(const std::set<DirectoryId>& ids) const;

  /// Makes the changes durable in `first`, or in any directory if it is null, and then tries the
  /// other directories. After an error the entries are unchanged, but until `confirm` succeeds a
  /// crash may reveal the changes.
  Status commit(const Changes& changes, DataDir* first);
  /// Like `commit`, but leaves the other directories to a later call, so that they cannot delay it.
  Status commit_only_in(const Changes& changes, DataDir& data_dir);
  /// Retires absent members. Their logs count as deleted.
  Status retire(const std::set<DirectoryId>& ids);
  /// Succeeds when the file in the log's own directory agrees that the log is there.
  Status confirm(const TopicPartition& name);
  /// Succeeds when the directory has a file with its id. Without one it gets another id at the next
  /// startup, and a log that has left it would seem to be on a missing disk.
  Status confirm_id(DataDir& data_dir);
  /// Updates the files that are outdated. A directory that cannot be written is tried again by the
  /// next call.
  void propagate();

 private:
  struct Saved {
    std::optional<std::uint64_t> generation;  // of the file; empty if missing or outdated
    std::set<TopicPartition> disowned;        // logs that the file may list as obsolete here
    bool has_id = false;
  };
  Status commit_locked(const Changes& changes, DataDir* first) ONCELOG_REQUIRES(write_mutex_);
  Changes exchange_entries(const Changes& changes) ONCELOG_EXCLUDES(mutex_);
  Status write(DataDir& data_dir) ONCELOG_REQUIRES(write_mutex_);
  Status write_any() ONCELOG_REQUIRES(write_mutex_);
  void write_outdated() ONCELOG_REQUIRES(write_mutex_);
  bool is_outdated(const DataDir& data_dir) const ONCELOG_EXCLUDES(mutex_);

  FileSystem& files_;
  bool is_persistent_ = false;
  std::vector<std::pair<DirectoryId, DataDir*>> directories_;  // in the order of `data_dirs`
  Mutex write_mutex_;  // held across I/O; taken before mutex_
  mutable Mutex mutex_;
  CatalogContents contents_ ONCELOG_GUARDED_BY(mutex_);
  std::map<const DataDir*, Saved> saved_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
