// Gives out producer ids: each one once, whatever crashes.
//
// INVARIANTS
//   An id leaves only when the end of its block is durable. What is left of a block when the
//   process ends is never given.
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

namespace oncelog {

class ProducerIds {
 public:
  static constexpr ProducerId kBlockIds = 1000;
  static constexpr ProducerId kFirstId = ProducerId{1} << 40;
  using Answer = std::function<void(Result<ProducerId>)>;
  /// Makes durable that ids below `end` may be given, and says when.
  using Save = std::function<void(ProducerId end, std::function<void(const Status&)> saved)>;

  explicit ProducerIds(Save save) : save_(std::move(save)) {}

  /// Chooses the first id, above the highest one in the transaction log.
  void start(ProducerId last_stored, std::uint64_t random);
  /// kCoordinatorLoading when no block can be had now.
  void next(Answer done);
  /// An id that was seen somewhere: neither it nor one below is given from now on.
  void pass(ProducerId seen);
  /// Passes the ids of a partition that the counter could reach. Distant ids belong to another
  /// directory, and continuing after them would collide with its next ids.
  void pass_nearby(std::span<const ProducerId> producers);

 private:
  void reserve();
  void on_saved(ProducerId end, const Status& saved);
  bool has_next() const { return next_ < reserved_end_; }

  Save save_;
  ProducerId next_ = 0;
  ProducerId reserved_end_ = 0;  // durable
  ProducerId skip_ = 0;
  bool saving_ = false;
  std::vector<Answer> waiting_;
};

}  // namespace oncelog
