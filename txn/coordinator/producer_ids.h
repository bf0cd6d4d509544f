// Gives out producer ids: each one once, whatever crashes.
//
// INVARIANTS
//   An id leaves only when the end of its block is durable. What is left of a block when the
//   process ends is never given.
// THREADS  the shard's driver.
#pragma once

#include <functional>
#include <limits>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

class ProducerIds {
 public:
  static constexpr ProducerId kBlockIds = 1000;
  using Answer = std::function<void(Result<ProducerId>)>;
  /// Makes durable that ids below `end` may be given, and says when.
  using Save = std::function<void(ProducerId end, std::function<void(const Status&)> saved)>;

  explicit ProducerIds(Save save) : save_(std::move(save)) {}

  /// kCoordinatorLoading when no block can be had now.
  void next(Answer done);
  /// An id that was seen somewhere: neither it nor one below is given from now on.
  void pass(ProducerId seen);
  /// The same of an id in a log with data, where producers may write what they like: one that no
  /// counting ever reaches was made up, and must not use up all the others.
  void pass_in_log(ProducerId seen) {
    if (seen <= std::numeric_limits<ProducerId>::max() / 2) pass(seen);
  }

 private:
  void reserve();
  void on_saved(ProducerId end, const Status& saved);
  bool has_next() const { return next_ < reserved_end_; }

  Save save_;
  ProducerId next_ = 0;
  ProducerId reserved_end_ = 0;  // durable
  bool saving_ = false;
  std::vector<Answer> waiting_;
};

}  // namespace oncelog
