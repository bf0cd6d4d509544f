// Compares all batches of a replica, or of its backup, with the ledger.
#pragma once

#include <set>
#include <string_view>

#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

class LogAudit {
 public:
  struct Subject {
    TopicPartition name;
    NodeId node = kNoNode;
    std::string_view kind;  ///< "replica" or "backup"
    Offset start = 0;
    Offset end = 0;  ///< all below it is committed
  };

  /// A batch that differs from the ledger's violates `guarantee`.
  LogAudit(RunContext& run, Ledger& ledger, Subject subject, Invariant guarantee);

  /// Takes the batches in the order in which they are stored.
  void add(const RecordBatchView& batch);
  /// Checks that nothing is missing, except what compaction may remove.
  void finish();

 private:
  void check_reaches(Offset offset);

  RunContext& run_;
  Ledger& ledger_;
  const Subject subject_;
  const Invariant guarantee_;
  const bool is_compacted_;
  Offset expected_;
  std::set<Offset> records_;  // only of a compacted topic
};

}  // namespace oncelog::tools::broker::simulation
