// Deletes old records of the events topic, by DeleteRecords and by retention.
#pragma once

#include <vector>

#include "tools/torture/cluster/cluster_client.h"
#include "tools/torture/cluster/ledger.h"
#include "tools/torture/cluster/plain_producers.h"

namespace oncelog::tools::broker::simulation {

/// Each producer's last acknowledged batch is kept. The functions return whether they found
/// anything to delete.
class RecordDeletions {
 public:
  RecordDeletions(RunContext& run, Ledger& ledger)
      : run_(run), ledger_(ledger), admin_(run, "admin") {}

  /// Call for each partition. `producer` outlives the run.
  void add_producer(const IdempotentProducer& producer) { producers_.push_back(&producer); }
  bool delete_records();
  /// Lowers the topic's retention.ms.
  bool expire_records();

 private:
  RunContext& run_;
  Ledger& ledger_;
  ClusterClient admin_;
  std::vector<const IdempotentProducer*> producers_;
};

}  // namespace oncelog::tools::broker::simulation
