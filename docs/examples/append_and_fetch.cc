// The example of docs/reference/library.md: appends one batch, and fetches the whole log.
// [example]
#include <ctime>
#include <iostream>

#include <oncelog/oncelog.h>

static oncelog::Status run() {
  ONCELOG_TRY_ASSIGN(auto store, oncelog::Store::open(oncelog::broker_preset({"data"})));
  ONCELOG_TRY_ASSIGN(auto log, store->open_log({.topic = "orders", .partition = 0}));

  oncelog::RecordBatchBuilder builder;
  builder.add({.timestamp_ms = std::time(nullptr) * 1000, .key = "k", .value = "tea"});
  ONCELOG_TRY(log->append(std::move(builder).finish()));  // returns once the batch is durable

  oncelog::FetchBuffer buffer;
  for (oncelog::Offset next = log->offsets().log_start; next < log->offsets().high_watermark;) {
    ONCELOG_TRY_ASSIGN(auto page, log->fetch({.offset = next}, buffer));  // whole batches
    std::vector<oncelog::Records> decompressed;
    ONCELOG_TRY_ASSIGN(auto orders, visible_records(page, next, page.isolation(), decompressed));
    for (const oncelog::VisibleRecord& order : orders)
      std::cout << order.record.value_string() << " at offset " << order.record.offset << '\n';
    next = page.next_offset;
  }
  return store->close();
}

int main() {
  const oncelog::Status status = run();
  if (!status.ok()) std::cerr << to_string(status.error()) << '\n';
  return status.ok() ? 0 : 1;
}
// [example]
