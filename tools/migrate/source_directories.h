// The stopped data directories of one broker or cluster, opened read-only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/journal_view.h"
#include "oncelog/partition_directory.h"
#include "oncelog/transaction_log.h"

#include "tools/metadata/topic_file.h"
#include "tools/migrate/batch_stream.h"
#include "tools/migrate/findings.h"

namespace oncelog::tools::migrate {

struct Replica {
  LogFiles log;
  LeaderEpoch last_epoch = kNoLeaderEpoch;
  bool in_sync = true;
};

class SourceDirectories {
 public:
  /// Takes a shared lock on each lock file that exists, which keeps brokers from starting.
  /// Errors: kLocked if one is running.
  static Result<SourceDirectories> open(FileSystem& files, const std::vector<std::string>& paths,
                                        Findings& findings);

  const TopicEntries& topics() const { return topics_; }
  /// The most complete replica, or nothing. Errors: kDamaged if a replica has lost data.
  Result<std::optional<Replica>> best_replica(const TopicPartition& name) const;
  /// The newest record of each transactional id.
  Result<TransactionLogContents> transactions() const;

 private:
  Status add(const PartitionListing& listing, Findings& findings);
  Status lock(const std::string& data_dir);
  Status read_topics(Findings& findings);
  Result<Replica> load(const std::string& data_dir, const TopicPartition& name) const;

  FileSystem* files_ = nullptr;     // the last view, if any
  std::vector<JournalView> views_;  // each reads through the previous one
  std::vector<std::shared_ptr<File>> locks_;
  std::vector<std::string> data_dirs_;
  std::optional<ClusterMetadata> cluster_;
  TopicEntries topics_;
};

}  // namespace oncelog::tools::migrate
