// The example of docs/reference/library.md: a retry, an abort, a restart and a fetch on one log.
// [example]
#include <ctime>
#include <iostream>

#include <oncelog/oncelog.h>

static oncelog::Status run() {
  using namespace oncelog;  // NOLINT(google-build-using-namespace): for brevity
  const TimestampMs now = std::time(nullptr) * 1000;
  const auto batch = [now](const ProducerIdentity& id, bool in_txn, const char* value) {
    RecordBatchBuilder builder({.producer = id, .base_sequence = 0, .transactional = in_txn});
    builder.add({.timestamp_ms = now, .key = "k", .value = value});
    return std::move(builder).finish();
  };
  const StoreOptions options = broker_preset({"data"});
  ONCELOG_TRY_ASSIGN(auto store, Store::open(options));
  ONCELOG_TRY_ASSIGN(auto log, store->open_log({.topic = "orders", .partition = 0}));

  for (int attempt = 0; attempt < 2; ++attempt) {  // an append waits for the disk
    ONCELOG_TRY_ASSIGN(auto appended, log->append(batch({.id = 4000, .epoch = 0}, false, "tea")));
    std::cout << "duplicate: " << appended.duplicate << '\n';
  }
  const ProducerIdentity other{.id = 4001, .epoch = 0};  // begins a transaction, and aborts it
  ONCELOG_TRY(log->append(batch(other, true, "coffee")));
  ONCELOG_TRY(log->append(make_end_txn_marker(other, {.type = ControlType::kAbort}, now),
                          {.origin = AppendOrigin::kCoordinator}));
  ONCELOG_TRY(store->close());

  ONCELOG_TRY_ASSIGN(store, Store::open(options));
  ONCELOG_TRY_ASSIGN(log, store->open_log({.topic = "orders", .partition = 0}));
  const FetchRequest from{.offset = log->offsets().log_start,
                          .isolation = Isolation::kReadCommitted};
  FetchBuffer buffer;
  std::vector<Records> decoded;
  ONCELOG_TRY_ASSIGN(auto page, log->fetch(from, buffer));  // whole batches, also aborted ones
  ONCELOG_TRY_ASSIGN(auto orders, visible_records(page, from.offset, from.isolation, decoded));
  for (const VisibleRecord& order : orders)
    std::cout << order.record.value_string() << " at offset " << order.record.offset << '\n';
  return store->close();
}

int main() {
  const oncelog::Status status = run();
  if (!status.ok()) std::cerr << to_string(status.error()) << '\n';
  return status.ok() ? 0 : 1;
}
// [example]
