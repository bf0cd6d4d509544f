// The example of docs/reference/library.md: compiled, run, and compared by readme_test.cc.
// [example]
#include <cstdio>
#include <span>
#include <string>

#include <oncelog/consumer.h>
#include <oncelog/producer.h>

static oncelog::Status bill(oncelog::Producer& producer, const oncelog::Consumer& consumer,
                            std::span<const oncelog::ConsumedRecord> orders) {
  ONCELOG_TRY(producer.begin());
  for (const oncelog::ConsumedRecord& order : orders) {
    const std::string invoice = "for order " + std::to_string(order.record.offset);
    ONCELOG_TRY(producer.send({"invoices", 0}, {.value = invoice}));
  }
  ONCELOG_TRY(producer.send_offsets("billing", consumer.positions()));
  return producer.commit();  // invoices and offsets, or neither
}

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
  auto consumer = oncelog::Consumer::open(backend, {{"orders", 0}},
                                          {.group = "billing", .fail_on_data_loss = true});
  if (!producer.ok() || !consumer.ok()) return 1;

  std::size_t invoices = 0;
  for (int failures = 0;;) {
    auto orders = (*consumer)->poll();
    if (!orders.ok()) return 1;
    if (orders->empty()) break;
    if (bill(**producer, **consumer, *orders).ok()) {
      invoices += orders->size();
      continue;
    }
    // The consumer has moved on. Without the rewind, the next commit would skip these orders.
    if (++failures == 3 || !(*producer)->abort().ok() || !(*consumer)->rewind().ok()) return 1;
  }
  std::printf("invoices: %zu\n", invoices);
  return (*coordinator)->close().ok() && (*store)->close().ok() ? 0 : 1;
}
// [example]
