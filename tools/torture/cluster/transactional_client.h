// A transactional producer that commits a group offset with each transaction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/torture/cluster/cluster_client.h"
#include "tools/torture/cluster/commit_steps.h"
#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

/// Transaction N commits offset N. The client reads that offset back after each one, which shows
/// whether the transaction took effect in the group.
class TransactionalClient final : public Actor {
 public:
  struct Options {
    std::string id;  ///< the transactional id and the group
    int version = 2;
    std::vector<TopicPartition> partitions;
    std::int64_t pause_ms_max = 0;
  };

  TransactionalClient(RunContext& run, Ledger& ledger, CommitSteps& steps, Options options);

  std::string unfinished() override;
  /// Each transaction must have one outcome in all its partitions, its group and its response.
  void verify() override;

 private:
  enum class Ending : std::uint8_t { kCommit, kAbort, kAbandon };
  struct Transaction {
    Ending ending = Ending::kCommit;
    bool is_after_faults = false;
    std::vector<TopicPartition> partitions = {};
    std::vector<BatchId> batches = {};  ///< those sent so far, one for each partition
    /// False until a commit is requested, and then unknown until that succeeds.
    std::optional<bool> is_committed = false;
    std::optional<bool> has_offset = {};
  };

  Route coordinator() const { return {Route::Kind::kTransaction, {options_.id, 0}}; }
  bool uses_version_2() const { return options_.version == 2; }
  bool succeeded(std::int16_t api, KafkaError error);
  void init();
  void read_offset();
  void begin();
  void add_partitions();
  void produce();
  void add_offsets();
  void commit_offset();
  void end();
  void verify_transaction(std::size_t number);

  RunContext& run_;
  Ledger& ledger_;
  CommitSteps& steps_;
  const Options options_;
  ClusterClient client_;
  ProducerIdentity identity_;
  std::map<TopicPartition, Sequence> sequences_;
  std::uint64_t failures_at_init_ = 0;
  std::vector<Transaction> transactions_;
  Offset group_offset_ = kNoOffset;
  bool has_committed_after_faults_ = false;
  bool has_stopped_ = false;
};

}  // namespace oncelog::tools::broker::simulation
