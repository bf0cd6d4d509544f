// The example of README.md: compiled, run, and compared with the text there by readme_test.cc.
// [example]
#include <cstdio>
#include <ctime>

#include <oncelog/oncelog.h>

int main() {
  // The preset selects the shared journal, and Kafka's retention and compaction.
  auto store = oncelog::Store::open(oncelog::broker_preset({"data"}));
  if (!store.ok()) return 2;
  auto log = (*store)->open_log({.topic = "orders", .partition = 0});
  if (!log.ok()) return 1;

  oncelog::RecordBatchBuilder batch({.producer = {.id = 4000, .epoch = 3}, .base_sequence = 0});
  batch.add({.timestamp_ms = std::time(nullptr) * 1000, .key = "k", .value = "tea"});
  auto appended = (*log)->append(std::move(batch).finish());  // returns once it is on the disk
  if (!appended.ok()) return 1;
  std::printf("duplicate: %d\n", appended->duplicate);

  auto consumer = oncelog::Consumer::open({*store}, {{"orders", 0}});
  if (!consumer.ok()) return 1;
  auto orders = (*consumer)->poll();
  if (!orders.ok()) return 1;
  for (const oncelog::ConsumedRecord& order : *orders) {
    if (const auto value = order.record.value) std::fwrite(value->data(), 1, value->size(), stdout);
    std::printf(" at offset %jd\n", order.record.offset);
  }
  return (*store)->close().ok() ? 0 : 1;
}
// [example]
