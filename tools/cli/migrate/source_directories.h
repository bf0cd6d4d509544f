// The stopped data directories of one broker or cluster, opened read-only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/journal_view.h"
#include "oncelog/partition_directory.h"
#include "oncelog/transaction_log.h"

#include "tools/cli/migrate/batch_stream.h"
#include "tools/cli/migrate/findings.h"
#include "tools/cli/migrate/source_topics.h"
#include "tools/common/partition/remote_part.h"

namespace oncelog::tools::migrate {

struct Replica {
  LogFiles log;
  LeaderEpoch last_epoch = kNoLeaderEpoch;
  bool in_sync = true;
  /// False for an eligible leader replica that was not the last leader. It has the records below
  /// the high watermark, but may lack later ones.
  bool has_log_end = true;
  TopicId topic_id = {};
  std::vector<std::string> losses = {};  ///< recorded and not accepted
  RemotePart remote = {};
};

class SourceDirectories {
 public:
  /// Takes a shared lock on each lock file that exists, which keeps brokers from starting.
  /// Errors: kLocked if one is running.
  static Result<SourceDirectories> open(FileSystem& files, const std::vector<std::string>& paths,
                                        Findings& findings);

  const SourceTopics& topics() const { return topics_; }
  /// Losses of journals, which can affect any partition.
  const std::vector<std::string>& losses() const { return losses_; }
  /// The most complete replica, or nothing. Errors:
  /// - kDamaged: a replica is corrupt.
  /// - kInvalidArgument: the directories of this name are not replicas of one partition.
  Result<std::optional<Replica>> best_replica(const TopicPartition& name) const;
  /// The newest record of each transactional id.
  Result<TransactionLogContents> transactions() const;

 private:
  Status add(const PartitionListing& listing, Findings& findings);
  Status lock(const std::string& data_dir);
  Result<Replica> load(const std::string& data_dir, const TopicPartition& name) const;

  FileSystem* files_ = nullptr;     // the last view, if any
  std::vector<JournalView> views_;  // each reads through the previous one
  std::vector<std::shared_ptr<File>> locks_;
  std::vector<std::string> data_dirs_;
  SourceTopics topics_;
  std::vector<std::string> losses_;
};

}  // namespace oncelog::tools::migrate
