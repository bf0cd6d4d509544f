// The example of docs/reference/library.md: an idempotent append without a producer.
// [example]
#include <ctime>
#include <iostream>

#include <oncelog/oncelog.h>

static oncelog::Status run() {
  // The preset selects the shared journal, and Kafka's retention (seven days) and compaction.
  ONCELOG_TRY_ASSIGN(auto store, oncelog::Store::open(oncelog::broker_preset({"data"})));
  ONCELOG_TRY_ASSIGN(auto log, store->open_log({.topic = "orders", .partition = 0}));

  oncelog::RecordBatchBuilder batch({.producer = {.id = 4000, .epoch = 3}, .base_sequence = 0});
  batch.add({.timestamp_ms = std::time(nullptr) * 1000, .key = "k", .value = "tea"});
  ONCELOG_TRY_ASSIGN(auto appended, log->append(std::move(batch).finish()));  // waits for the disk
  std::cout << "duplicate: " << appended.duplicate << '\n';

  ONCELOG_TRY_ASSIGN(auto consumer, oncelog::Consumer::open({store}, {{"orders", 0}}));
  ONCELOG_TRY_ASSIGN(auto orders, consumer->poll());
  for (const oncelog::ConsumedRecord& order : orders)
    std::cout << order.record.value_string() << " at offset " << order.record.offset << '\n';
  return store->close();
}

int main() {
  const oncelog::Status status = run();
  if (!status.ok()) std::cerr << to_string(status.error()) << '\n';
  return status.ok() ? 0 : 1;
}
// [example]
