// Appends of one thread that keeps many in flight.
#include "tools/bench/workloads/append_loop.h"

#include <algorithm>
#include <span>
#include <utility>

namespace oncelog::tools::bench {

AppendLoop::AppendLoop(Store& store, Log& log, const Buffer& batch, std::size_t in_flight)
    : store_(store),
      log_(log),
      batch_(batch.bytes().begin(), batch.bytes().end()),
      places_(in_flight, batch_) {
  for (std::size_t place = 0; place < in_flight; ++place)
    free_places_.push_back(place);
}

void AppendLoop::append_next() {
  const std::size_t place = free_places_.back();
  free_places_.pop_back();
  std::copy(batch_.begin(), batch_.end(), places_[place].begin());
  ++in_flight_;
  log_.append(Buffer(std::span(places_[place]), [this, place] { free_places_.push_back(place); }),
              {}, [this](const Result<AppendResult>& result) { on_answer(result); });
}

void AppendLoop::on_answer(const Result<AppendResult>& result) {
  --in_flight_;
  ++answered_;
  if (!result.ok() && status_.ok()) status_ = result.error();
  if (!stopping_ && status_.ok()) append_next();
}

Result<double> AppendLoop::run(std::chrono::milliseconds time) {
  using Clock = std::chrono::steady_clock;
  stopping_ = false;
  answered_ = 0;
  const auto begin = Clock::now();
  while (!free_places_.empty())
    append_next();
  while ((answered_ == 0 || Clock::now() < begin + time) && status_.ok())
    store_.poll(-1);
  const std::chrono::duration<double> seconds = Clock::now() - begin;
  const double per_second = static_cast<double>(answered_) / seconds.count();
  stopping_ = true;
  while (in_flight_ > 0)
    store_.poll(-1);
  ONCELOG_TRY(std::exchange(status_, {}));
  return per_second;
}

}  // namespace oncelog::tools::bench
