// Allocates producer ids. No id is issued twice, even across crashes.
//
// INVARIANTS
//   An id is issued only after the end of its block is durable. The ids that remain in a block when
//   the process ends are never issued.
//   Kafka counts from 0, so a new directory starts at a random id above `kFirstId`. Each restart
//   skips a random distance, so that copies of one directory do not issue the same ids either.
// THREADS  the shard's driver.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/records/txn_log_records.h"

namespace oncelog {

class ProducerIds {
 public:
  static constexpr ProducerId kBlockIds = 1000;
  static constexpr ProducerId kFirstId = kFirstLocalProducerId;
  using Callback = std::function<void(Result<ProducerId>)>;
  /// Durably records that ids below `end` may be issued, and then calls `saved`.
  using Save = std::function<void(ProducerId end, std::function<void(const Status&)> saved)>;

  explicit ProducerIds(Save save) : save_(std::move(save)) {}

  /// Chooses the first id, above the highest one in the transaction log.
  void start(ProducerId last_stored, std::uint64_t random);
  /// Fails with kCoordinatorLoading if no block can be reserved now.
  void next(Callback done);
  /// Ensures that no id up to and including `seen` is issued from now on.
  void skip_past(ProducerId seen);
  /// Skips those of a partition's ids that the counter could reach. Distant ids belong to another
  /// directory, and continuing after them would collide with its next ids.
  void skip_past_nearby(std::span<const ProducerId> producers);

 private:
  void reserve();
  void on_saved(ProducerId end, const Status& saved);
  bool has_next() const { return next_ < reserved_end_; }

  Save save_;
  ProducerId next_ = 0;
  ProducerId reserved_end_ = 0;  // durable
  ProducerId skip_ = 0;
  bool saving_ = false;
  std::vector<Callback> waiting_;
};

}  // namespace oncelog
