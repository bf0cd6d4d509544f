// The data directories that operators have chosen or cordoned, and the moves that follow from that.
//
// A future replica shows size 0 until its move ends. The replicas of a directory that is removed
// from log.dirs are copied again, but a sole replica stays offline while its files exist.
//
// INVARIANTS  A choice is stored before it is acknowledged. It ends when the replica is in place,
// its move has failed, or its topic is deleted. THREADS  the loop's.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/options/broker_options.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

class ReplicaPlacement {
 public:
  /// Entries of `BrokerOptions::data_dirs`.
  using Choices = std::map<TopicPartition, std::string>;
  /// Receives the partitions whose choice could not be stored, and has no effect.
  using Stored = std::function<void(const std::set<TopicPartition>& refused)>;

  /// The references outlive this. `moved` is called after each attempt.
  ReplicaPlacement(Loop& loop, const BrokerOptions& options, std::shared_ptr<Store> store,
                   const ClusterMetadata& image, std::function<void(const TopicPartition&)> moved);

  void load(std::function<void()> done);
  /// Replaces earlier choices. The replicas need not exist yet.
  void choose(Choices choices, Stored done);
  const Choices& choices() const { return choices_; }
  /// The directories that are not cordoned.
  std::vector<std::string> open_directories() const;

  /// Queues the move of a log that is open, if it has a choice. Moves run one at a time.
  void enforce(const TopicPartition& name);
  void forget(const TopicPartition& name);
  /// Leaves the remaining moves to the next process.
  void stop();

 private:
  using Lists = std::map<std::string, std::set<TopicPartition>>;  // by data directory
  struct Request {
    Choices choices;
    Stored done;
  };

  void save();
  void accept(const Request& request, const std::set<std::string>& unsaved);
  void start_move();

  Loop& loop_;
  const BrokerOptions& options_;
  const std::shared_ptr<Store> store_;
  const ClusterMetadata& image_;
  const std::function<void(const TopicPartition&)> moved_;
  Choices choices_;
  Lists stored_;
  std::vector<Request> requests_;  // for the next save
  std::set<TopicPartition> queued_;
  bool is_saving_ = false;
  bool must_save_again_ = false;
  bool is_moving_ = false;
  bool is_stopped_ = false;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
