// Stores with timers.
#include "tests/txn/datadir/full_disk_support.h"

#include <algorithm>
#include <utility>

namespace oncelog::testing {

void TimedStore::open(const std::function<void(const StoreEvent&)>& listener) {
  store_.reset();
  io_ = std::make_shared<SimIo>(disk_, SimOptions{++seed_, clock_});
  StoreOptions options;
  options.data_dirs = directories_;
  options.io = std::make_shared<FaultIo>(io_, faults_);
  options.driver = Driver::kCaller;
  options.reserve_bytes = kReserveBytes;
  options.listener = [this](const StoreEvent& event) { events_.push_back(event); };
  if (listener) options.listener = listener;
  const Result<std::shared_ptr<Store>> store = Store::open(options);
  ASSERT_TRUE(store.ok()) << to_string(store.error());
  store_ = *store;
}

std::shared_ptr<Log> TimedStore::open_log(const LogOptions& options, const std::string& topic) {
  const Result<std::shared_ptr<Log>> log = store_->open_log({topic, 0}, options);
  EXPECT_TRUE(log.ok()) << to_string(log.error());
  return log.ok() ? *log : nullptr;
}

void TimedStore::pass_ms(std::int64_t ms) {
  constexpr std::int64_t kStepMs = 50;
  for (std::int64_t passed = 0; passed < ms; passed += kStepMs) {
    clock_->advance_ms(kStepMs);
    store_->poll();
    store_->poll();
  }
}

void TimedStore::kill() {
  disk_->kill(seed_);
  store_.reset();
}

void TimedStore::power_cut(PowerCut mode) {
  disk_->power_cut(mode, seed_);
  store_.reset();
}

void TimedStore::fill(std::int64_t free_bytes) {
  disk_->set_capacity(disk_->used_bytes() + free_bytes);
}

int TimedStore::events(StoreEvent::Kind kind) const {
  return static_cast<int>(std::count_if(events_.begin(), events_.end(),
                                        [&](const auto& event) { return event.kind == kind; }));
}

}  // namespace oncelog::testing
