// The example of docs/library.md: compiled, run, and compared by readme_test.cc.
// [example]
#include <cstdio>
#include <string>

#include <oncelog/consumer.h>
#include <oncelog/producer.h>

int main() {
  auto store = oncelog::Store::open({.data_dirs = {"data"}});
  if (!store.ok()) return 2;
  for (const char* topic : {"orders", "invoices"}) {
    if (!(*store)->open_log({.topic = topic}).ok()) return 1;
  }
  auto offsets = oncelog::OffsetStore::open(*store);
  auto coordinator = oncelog::TransactionCoordinator::open(*store);
  if (!offsets.ok() || !coordinator.ok()) return 1;
  const oncelog::Backend backend{*store, *coordinator, *offsets};

  // Open the producer first: that aborts any transaction left by an earlier run.
  auto producer = oncelog::Producer::open(backend, {.transactional_id = "billing"});
  auto consumer = oncelog::Consumer::open(backend, {{"orders", 0}}, {.group = "billing"});
  if (!producer.ok() || !consumer.ok()) return 1;

  auto orders = (*consumer)->poll();
  if (!orders.ok() || !(*producer)->begin().ok()) return 1;
  for (const oncelog::ConsumedRecord& order : *orders) {
    const std::string invoice = "for order " + std::to_string(order.record.offset);
    if (!(*producer)->send({"invoices", 0}, {.value = invoice}).ok()) return 1;
  }
  if (!(*producer)->send_offsets("billing", (*consumer)->positions()).ok()) return 1;
  if (!(*producer)->commit().ok()) return 1;  // invoices and offsets, or neither
  std::printf("invoices: %zu\n", orders->size());
  return (*coordinator)->close().ok() && (*store)->close().ok() ? 0 : 1;
}
// [example]
