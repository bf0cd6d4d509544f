// The contents of `oncelog.catalog`: a store's data directories and where each log is stored.
//
// Every data directory has a copy. Each member and entry carries the generation of its last change,
// so copies of different ages merge into the newest state.
//
// FORMAT  docs/internals/file-formats.md#catalog
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/text_files.h"
#include "storage/internal/own_files.h"

namespace oncelog {

/// Identifies a data directory wherever it is mounted: 22 characters of URL-safe base64.
using DirectoryId = std::string;

struct CatalogMember {
  std::uint64_t generation = 0;
  std::string path;  ///< absolute; where it was last opened
  bool is_retired = false;
  friend bool operator==(const CatalogMember&, const CatalogMember&) = default;
};

/// A partition directory. The topic id distinguishes the incarnations of a name.
struct LogCopy {
  DirectoryId directory;
  Uuid topic_id = {};  ///< zero if it has none
  friend bool operator==(const LogCopy&, const LogCopy&) = default;
};

struct CatalogEntry {
  std::uint64_t generation = 0;
  std::optional<LogCopy> current = {};  ///< empty: the log was deleted
  /// Directories that may have the log's name but are not the log: the other side of a move, or a
  /// deleted log that could not be reached. At most one for each data directory.
  std::vector<LogCopy> obsolete = {};

  /// The obsolete copy in that data directory, or null.
  const LogCopy* obsolete_in(const DirectoryId& directory) const;
  void erase_obsolete(const DirectoryId& directory);
  void add_obsolete(const LogCopy& copy);
  /// Makes `copy` the log. An earlier `current` is forgotten.
  void set_current(const LogCopy& copy);
  friend bool operator==(const CatalogEntry&, const CatalogEntry&) = default;
};

struct CatalogContents {
  std::uint64_t generation = 0;
  std::map<DirectoryId, CatalogMember> members = {};
  std::map<TopicPartition, CatalogEntry> entries = {};

  /// Takes the members and entries of `other` that are newer.
  void merge(const CatalogContents& other);
  friend bool operator==(const CatalogContents&, const CatalogContents&) = default;
};

struct CatalogFile {
  DirectoryId self;  ///< the data directory that holds the file
  CatalogContents contents;
};

std::string encode_catalog(const DirectoryId& self, const CatalogContents& contents);
/// kDamaged gives the position of the first invalid line.
Result<CatalogFile> decode_catalog(std::string_view text);
/// Empty if the data directory has no catalog. Errors: kDamaged, kIo.
Result<std::optional<CatalogFile>> load_catalog(FileSystem& files, const std::string& data_dir);

}  // namespace oncelog
