// Builds the measured stores.
#include "tests/txn/cost/cost_world.h"

#include <string>
#include <utility>

#include "oncelog/sim_bucket.h"

namespace oncelog::testing {
namespace {

LogOptions replica_options() {
  return {.cleanup_compact = true, .visibility = Visibility::kEmbedder};
}

void append_numbered(Log& log, std::size_t value_bytes) {
  const auto number = static_cast<Sequence>(log.offsets().log_end);
  RecordBatchBuilder builder({.producer = {7, 0}, .base_sequence = number});
  builder.add({.timestamp_ms = SimClock::kStartMs + number,
               .key = std::to_string(number / 2),
               .value = std::string(value_bytes, 'v')});
  ASSERT_OK(log.append(std::move(builder).finish()));
}

void fill_log(Log& log, const StoreSize& size, std::size_t value_bytes) {
  ASSERT_OK(log.assign_leader_epoch(0));
  for (int segment = 0; segment < size.segments; ++segment) {
    ASSERT_OK(log.roll());
    for (int batch = 0; batch < size.batches_per_segment; ++batch)
      append_numbered(log, value_bytes);
  }
  ASSERT_OK(log.set_high_watermark(log.offsets().log_end - 1));
}

}  // namespace

std::shared_ptr<SimDisk> CostWorld::make_disk(const StoreSize& size) {
  SimMachine machine;
  machine.options().reserve_bytes = 0;
  EXPECT_OK(machine.start({"/a"}));
  for (int i = 0; i < size.logs; ++i) {
    const auto log = machine.store().open_log({"t", i}, replica_options()).value();
    fill_log(*log, i == 0 ? size : StoreSize{.segments = 1}, i == 0 ? kValueBytes : 1);
  }
  EXPECT_OK(machine.store().close());
  return machine.disk().clone();
}

CostWorld::CostWorld(const SimDisk& disk) : machine_(disk.clone()) {
  machine_.options().reserve_bytes = 0;
  const auto bucket = std::make_shared<SimBucket>();
  bucket->on_request([this](const BucketRequest&) {
    ++cost_.requests;
    return BucketFault::kNone;
  });
  machine_.options().remote = {.store = bucket, .upload_wait_ms_max = -1};
  machine_.on_operation([this](const SimOperation& operation) {
    using Kind = SimOperationKind;
    if (operation.kind == Kind::kRead) cost_.read_bytes += operation.bytes;
    if (operation.kind == Kind::kWrite) cost_.written_bytes += operation.bytes;
    if (to_string(operation.kind).starts_with("sync")) ++cost_.syncs;
  });
  start();
}

void CostWorld::start() {
  logs_.clear();
  ASSERT_OK(machine_.start({"/a", "/b"}));
  for (OpenOutcome& opened : store().open_logs([](const auto&) { return replica_options(); }))
    logs_.push_back(opened.log.value());
}

Backend CostWorld::open_backend() {
  Backend backend{machine_.shared_store()};
  backend.offsets = OffsetStore::open(backend.store, {.partitions = 1}).value();
  backend.coordinator =
      TransactionCoordinator::open(backend.store, {.partitions = 1, .offsets_partitions = 1})
          .value();
  return backend;
}

std::vector<TopicPartition> CostWorld::names() const {
  std::vector<TopicPartition> all;
  all.reserve(logs_.size());
  for (const std::shared_ptr<Log>& one : logs_)
    all.push_back(one->name());
  return all;
}

void CostWorld::settle() {
  do
    machine_.run_until_idle();
  while (machine_.io().executor().run_pending() > 0);
}

void CostWorld::restart_count() {
  settle();
  cost_ = {};
}

IoCost CostWorld::measure(const std::function<void(CostWorld&)>& call) {
  restart_count();
  call(*this);
  settle();
  return cost_;
}

}  // namespace oncelog::testing
