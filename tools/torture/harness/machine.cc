// Processes and faults of the simulated machine.
#include "tools/torture/harness/machine.h"

#include <utility>

#include "storage/base/assert.h"
#include "storage/sim/disk_state.h"
#include "tools/torture/load/fault_rules.h"

namespace oncelog::torture {

Machine::Machine(std::shared_ptr<SimDisk> disk, std::shared_ptr<SimClock> clock, WrapIo wrap)
    : disk_(std::move(disk)), clock_(std::move(clock)), wrap_(std::move(wrap)) {}

Machine::Machine(std::shared_ptr<SimDisk> disk, std::int64_t wall_ms, WrapIo wrap)
    : Machine(std::move(disk), std::make_shared<SimClock>(wall_ms), std::move(wrap)) {}

Machine::Machine(WrapIo wrap, bool journalled)
    : Machine(
          std::make_shared<SimDisk>(journalled ? MetadataMode::kJournalled : MetadataMode::kStrict),
          SimClock::kStartMs, std::move(wrap)) {}

void Machine::start_process_now(std::uint64_t seed, std::shared_ptr<FaultPlan> outage) {
  earlier_hash_ = trace_hash();
  hits_at_start_ = plan_->hits();
  met_filled_disk_ = capacity_before_fill_.has_value();
  process_ = std::make_shared<SimIo>(disk_, SimOptions{seed, clock_});
  process_->on_operation([this](const SimOperation& operation) { before(operation); });
  if (speed_) process_->set_speed(*speed_);
  if (crashed_) process_->kill();
  io_ = std::make_shared<FaultIo>(process_, plan_);
  if (outage) io_ = std::make_shared<FaultIo>(io_, std::move(outage));
  if (wrap_) io_ = wrap_(io_);
}

void Machine::start_process(std::uint64_t seed, const std::string& unreadable) {
  clock_->advance_ms(1000);
  if (unreadable.empty()) return start_process_now(seed);
  const auto outage = std::make_shared<FaultPlan>();
  const Status added = outage->add({.on = FaultPoint::kAny, .file = unreadable + '*', .times = -1});
  ONCELOG_ASSERT(added.ok());
  start_process_now(seed, outage);
}

void Machine::stop_process_after(std::uint64_t operations) const {
  process_->crash_at(process_->operation_count() + operations);
}

void Machine::before(const SimOperation& operation) {
  if (operations_left_ > 0 && --operations_left_ == 0) {
    crashed_ = true;
    return disk_->kill(operation.index);
  }
  if (operation.kind == SimOperationKind::kSync) ++syncs_;
  if (hook_) hook_(operation);
}

void Machine::reboot() {
  operations_left_ = 0;
  crashed_ = false;
}

void Machine::inject(const FaultRule& rule, FaultKind kind) {
  const Status added = plan_->add(rule);
  ONCELOG_ASSERT(added.ok());
  armed_.add(kind);
}

void Machine::inject_any(sim::Random& random) {
  armed_.add(add_fault(*plan_, random, 40).kind);
}

void Machine::fill_disk(std::int64_t free_bytes) {
  ONCELOG_ASSERT(!capacity_before_fill_);
  capacity_before_fill_ = disk_->state().capacity();
  disk_->set_capacity(disk_->used_bytes() + free_bytes);
  met_filled_disk_ = true;
  met_.add(FaultKind::kDiskFull);
}

void Machine::clear_faults() {
  if (capacity_before_fill_) disk_->set_capacity(*std::exchange(capacity_before_fill_, {}));
  met_ = faults_met();
  armed_ = {};
  plan_->clear();
  hits_at_injection_ = plan_->hits();
}

FaultSet Machine::faults_met() const {
  if (!met_fault()) return {};
  return plan_->hits() > hits_at_injection_ ? armed_ : met_;
}

std::shared_ptr<SimIo> Machine::operator_process() const {
  return std::make_shared<SimIo>(disk_, SimOptions{1, clock_});
}

std::uint64_t Machine::trace_hash() const {
  return process_ ? sim::Random(earlier_hash_ ^ process_->trace_hash()).next() : 0;
}

}  // namespace oncelog::torture
