// A single node's ACLs and SCRAM credentials in its data directories.
//
// A change is acknowledged only when every data directory has it, so any one copy has all
// acknowledged changes. Unlike topics, they therefore cannot change while a directory is offline:
// its copy could otherwise bring a revoked permission back.
//
// THREADS  one at a time. Calls block. The caller holds the directories' locks.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "tools/common/metadata/cluster_metadata.h"
#include "tools/common/metadata/security_file.h"
#include "tools/common/metadata/topic_catalog.h"

namespace oncelog::tools {

/// The message of the warning `security_differs`.
inline constexpr const char* kSecurityDiffers =
    "ACLs or SCRAM credentials were changed under oncelog; Kafka does not see those changes, so "
    "repeat them if it serves this directory again";

struct SecuritySources {
  std::vector<std::string> online;
  std::vector<std::string> offline = {};
  const ClusterMetadata* kafka = nullptr;  ///< from Kafka's metadata log, if there is one
  /// The broker has an authorizer or a SCRAM listener, so the result must be complete.
  bool is_enforced = true;
};

class SecurityStorage {
 public:
  /// `run` is a random id of this process. `files` outlives this.
  SecurityStorage(FileSystem& files, std::string run) : files_(files), run_(std::move(run)) {}

  /// Reads the newest copy and adds the changes that Kafka has made since. Modifies nothing, and
  /// returns warnings. Errors:
  /// - those of `load_security_file`. A corrupt copy is an error even if there is another.
  /// - kDamaged: two copies were changed independently.
  /// - kNotFound: the file is lost, or it or Kafka's metadata log may be in an offline directory.
  /// - kUnsupportedFormat: Kafka's metadata log has a newer kind of ACL or credential.
  Result<std::vector<CatalogNote>> load(const SecuritySources& sources);
  /// Brings the copies up to date with the result of `load`. After an error they stay valid.
  /// Creates no file for a broker that has never used ACLs or SCRAM.
  Status repair();
  /// Applies a change durably. After an error `contents` is unchanged, but the next `load` may
  /// have the change. Errors:
  /// - kIo: `offline` is not empty, or a copy was not readable at the start.
  /// - those of `save_security_file`.
  Status commit(const SecurityChange& change, const std::vector<std::string>& offline = {});

  const SecurityFile& contents() const { return contents_; }

 private:
  Status read_copies(const SecuritySources& sources, std::vector<CatalogNote>& notes);
  Status check_without_copy(const SecuritySources& sources) const;
  Status import(const SecuritySources& sources, std::vector<CatalogNote>& notes);
  Status write(SecurityFile& contents);

  FileSystem& files_;
  const std::string run_;
  SecurityFile contents_;
  std::vector<std::string> online_;
  std::vector<std::string> unusable_;  // offline, or with an unreadable copy, at the start
  std::vector<std::string> current_;   // those whose copy was the newest at the start
  bool must_save_ = false;             // `contents_` is newer than any copy
  bool is_saved_ = false;              // this process has written `contents_` to all directories
};

}  // namespace oncelog::tools
