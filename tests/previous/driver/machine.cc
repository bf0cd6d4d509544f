// Starts processes on the simulator, and fills its disk.
#include "tests/previous/driver/machine.h"

#include <cerrno>
#include <stdexcept>

#include <oncelog/forwarding_io.h>

namespace oncelog::driver {
namespace {

class SteppedClock final : public Clock {
 public:
  SteppedClock(Clock& timers, const TimestampMs& now) : timers_(timers), now_(now) {}
  std::int64_t wall_ms() override { return now_; }
  std::int64_t monotonic_ns() override { return timers_.monotonic_ns(); }
  void sleep_ns(std::int64_t duration_ns) override { timers_.sleep_ns(duration_ns); }

 private:
  Clock& timers_;
  const TimestampMs& now_;
};

class SteppedIo final : public ForwardingIo {
 public:
  SteppedIo(const std::shared_ptr<Io>& inner, const TimestampMs& now)
      : ForwardingIo(inner), clock_(inner->clock(), now) {}
  Clock& clock() override { return clock_; }

 private:
  SteppedClock clock_;
};

}  // namespace

void require(const Status& status) {
  if (!status.ok()) throw std::runtime_error(to_string(status.error()));
}

std::shared_ptr<Io> Machine::start_process() {
  clock_ = std::make_shared<SimClock>(now_);
  const auto io = std::make_shared<SimIo>(disk_, SimOptions{schedule_, clock_});
  const auto operation_ns = static_cast<std::int64_t>(schedule_ / 4 % 10 * 5'000);
  io->on_operation([this, operation_ns](const SimOperation&) {
    clock_->advance_ns(operation_ns);
    clock_->set_wall_ms(now_);  // for the modification times of files
  });
  return std::make_shared<SteppedIo>(std::make_shared<FaultIo>(io, faults_), now_);
}

void Machine::advance(std::int64_t ms) {
  now_ += ms;
  advance_timers(ms);
}

void Machine::set_full(bool is_full) {
  is_full_ = is_full;
  faults_->clear();
  if (!is_full) return;
  for (const FaultPoint point : {FaultPoint::kWrite, FaultPoint::kAllocate, FaultPoint::kCreate})
    require(faults_->add({.on = point, .times = -1, .sys_errno = ENOSPC}));
}

}  // namespace oncelog::driver
