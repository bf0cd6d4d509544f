// Starts the operations that rewrite or copy a replica's files: alone, on a replica that was just
// damaged, and while another one is running on the same replica.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "tools/torture/cluster/cluster_client.h"
#include "tools/torture/cluster/ledger.h"
#include "tools/torture/cluster/record_deletions.h"

namespace oncelog::tools::broker::simulation {

enum class Operation : std::uint8_t { kCompaction, kRetention, kTruncation, kMove, kBackup };

class LogOperations {
 public:
  struct Target {
    NodeId node = kNoNode;
    TopicPartition name;
  };

  /// Subscribes to the file changes and events of all machines.
  LogOperations(RunContext& run, Ledger& ledger, RecordDeletions& deletions);
  LogOperations(const LogOperations&) = delete;
  LogOperations& operator=(const LogOperations&) = delete;
  ~LogOperations();

  /// On a random replica. Returns whether that was possible.
  bool start_anywhere(Operation operation);
  /// Starts some operations as soon as the replica has a log, and so usually before its scrub.
  void start_when_open(const Target& target);

 private:
  std::shared_ptr<Log> log_of(const Target& target);
  bool is_possible(Operation operation, const Target& target);
  bool start(Operation operation, const Target& target);
  /// Returns the operation, if any was possible.
  std::optional<Operation> start_any(const Target& target, std::optional<Operation> except);
  void move(const Target& target, const Log& log);
  void diverge(const Target& target);
  void on_file_change(NodeId node, const std::string& path, bool is_removed);
  /// May delay `running`, and start another operation meanwhile.
  void overlap(Operation running, const Target& target);

  RunContext& run_;
  Ledger& ledger_;
  RecordDeletions& deletions_;
  ClusterClient admin_;
  std::int64_t overlaps_left_;
  std::int64_t next_overlap_ms_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
