// Crashes an event loop at every I/O operation, and checks that no acknowledged record is lost.
//
//   c++ -std=c++20 simulator.cc $(pkg-config --cflags --libs oncelog-sim) -o simulator
//   ./simulator            # passes
//   ./simulator --no-sync  # acknowledges before the sync, and fails
#include <iostream>
#include <memory>
#include <string>
#include <utility>

#include <oncelog/consumer.h>
#include <oncelog/crash_sweep.h>
#include <oncelog/store.h>

namespace {

using oncelog::Status;
using Machine = std::shared_ptr<oncelog::SimIo>;

constexpr int kOrders = 5;

auto open_store(const Machine& io) {
  oncelog::StoreOptions options;
  options.data_dirs = {"data"};
  options.io = io;
  options.driver = oncelog::Driver::kCaller;
  options.reserve_bytes = 0;  // fewer operations make a shorter sweep
  return oncelog::Store::open(options);
}

Status place_orders(const Machine& io, oncelog::Durability durability, int& acknowledged) {
  acknowledged = 0;
  int pending = 0;  // the callbacks use these, so they outlive the store
  Status failure;
  ONCELOG_TRY_ASSIGN(const auto store, open_store(io));
  ONCELOG_TRY_ASSIGN(const auto log,
                     store->open_log_with({"orders", 0}, {.durability = durability}));
  for (int order = 0; order < kOrders; ++order) {
    const std::string value = std::to_string(order);
    oncelog::RecordBatchBuilder batch;
    batch.add({.timestamp_ms = io->clock().wall_ms(), .value = value});
    ++pending;
    log->append(std::move(batch).finish(), {}, [&](const auto& result) {
      --pending;
      if (result.ok()) ++acknowledged;
      if (!result.ok()) failure = result.status();
    });
    // Nothing happens by itself: the test drives I/O, background work and time.
    while (pending > 0 && !io->dead()) {
      store->poll(0);
      io->executor().run_pending();
      io->clock().advance_ms(1);
    }
    ONCELOG_TRY(failure);
  }
  return store->close();
}

Status check_orders(const Machine& io, int acknowledged) {
  ONCELOG_TRY_ASSIGN(const auto store, open_store(io));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"orders", 0}));
  ONCELOG_TRY_ASSIGN(const auto consumer, oncelog::Consumer::open({store}, {log->name()}));
  ONCELOG_TRY_ASSIGN(const auto records, consumer->poll());
  int found = 0;
  for (const oncelog::ConsumedRecord& one : records) {
    const auto bytes = one.record.value.value();
    if (std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size()) !=
        std::to_string(found++))
      return oncelog::make_error(oncelog::ErrorCode::kDamaged, "an order has the wrong value");
  }
  if (found >= acknowledged) return {};
  return oncelog::make_error(oncelog::ErrorCode::kDamaged,
                             "order " + std::to_string(found) + " is lost");
}

}  // namespace

int main(int argc, char** argv) {
  const bool syncs = argc < 2 || std::string(argv[1]) != "--no-sync";
  const auto durability = syncs ? oncelog::Durability::kDurable : oncelog::Durability::kWritten;
  int acknowledged = 0;
  const auto states = oncelog::sweep_crash_points(
      [&](const Machine& io) { return place_orders(io, durability, acknowledged); },
      [&](const Machine& io) { return check_orders(io, acknowledged); });
  if (!states.ok()) {
    std::cout << states.error().message << '\n';
    return 1;
  }
  std::cout << *states << " crash states passed\n";
}
