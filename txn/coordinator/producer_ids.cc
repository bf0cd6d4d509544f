// Producer ids and their blocks.
//
// A block is stored as a record in the transaction log, under an unused transactional id. A
// separate file could be older than the logs.
#include "txn/coordinator/producer_ids.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

constexpr ProducerId kLastId = std::numeric_limits<ProducerId>::max();
/// Leaves room for about a million restarts below 2^52. JSON readers represent such ids exactly.
constexpr std::uint64_t kFirstIdRange = std::uint64_t{1} << 51;
constexpr std::uint64_t kSkipRange = std::uint64_t{1} << 32;
constexpr ProducerId kNearbyIds = ProducerId{1} << 32;

}  // namespace

void ProducerIds::start(ProducerId last_stored, std::uint64_t random) {
  skip_ = static_cast<ProducerId>(random % kSkipRange);
  if (last_stored < kFirstId) {
    skip_past(kFirstId + static_cast<ProducerId>(random % kFirstIdRange));
  } else {
    skip_past(std::min(last_stored, kLastId - skip_) + skip_);
  }
}

void ProducerIds::skip_past_nearby(std::span<const ProducerId> producers) {
  ProducerId highest = kNoProducerId;
  for (const ProducerId id : producers) {
    if (id >= next_ && id - next_ < kNearbyIds) highest = std::max(highest, id);
  }
  if (highest != kNoProducerId) skip_past(std::min(highest, kLastId - skip_) + skip_);
}

void ProducerIds::next(Callback done) {
  if (!has_next()) {
    waiting_.push_back(std::move(done));
    reserve();
    return;
  }
  const ProducerId id = next_++;
  if (reserved_end_ - next_ < kBlockIds / 10) reserve();  // early, so that no caller waits
  done(id);
}

void ProducerIds::skip_past(ProducerId seen) {
  if (seen >= next_) next_ = seen == kLastId ? seen : seen + 1;
}

void ProducerIds::reserve() {
  if (saving_) return;
  saving_ = true;
  const ProducerId begin = std::max(next_, reserved_end_);
  if (begin > kLastId - kBlockIds) {
    on_saved(begin, make_error(ErrorCode::kCoordinatorLoading, "producer ids are exhausted"));
    return;
  }
  const ProducerId end = begin + kBlockIds;
  save_(end, [this, end](const Status& saved) { on_saved(end, saved); });
}

void ProducerIds::on_saved(ProducerId end, const Status& saved) {
  ONCELOG_ASSERT(saving_);
  saving_ = false;
  std::vector<Callback> waiting = std::exchange(waiting_, {});
  if (!saved.ok()) {
    for (const Callback& done : waiting) {
      done(make_error(ErrorCode::kCoordinatorLoading,
                      "cannot allocate a producer id: " + saved.error().message)
               .with_cause_of(saved.error()));
    }
    return;
  }
  reserved_end_ = end;
  for (Callback& done : waiting)
    next(std::move(done));
}

}  // namespace oncelog
