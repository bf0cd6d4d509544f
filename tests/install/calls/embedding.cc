// Uses stored settings, read-only stores and timed long polls in the working directory.
#include <cstdio>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <oncelog/consumer.h>
#include <oncelog/read_only_store.h>
#include <oncelog/store.h>

#define ONCELOG_CHECK(condition)                                                    \
  do {                                                                              \
    if (!(condition))                                                               \
      return make_error(ErrorCode::kInvalidArgument, "does not hold: " #condition); \
  } while (false)

namespace oncelog {
namespace {

constexpr Isolation kCommitted = Isolation::kReadCommitted;

TopicPartition orders() {
  return {"orders", 0};
}

template <class T>
bool is_not_found(const Result<T>& result) {
  return !result.ok() && result.error().code == ErrorCode::kNotFound;
}

Status append(Log& log) {
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = 1000, .key = "k", .value = "v"});
  return log.append(std::move(batch).finish()).status();
}

Status create() {
  ONCELOG_CHECK(is_not_found(Store::open({.data_dirs = {"embedded"}, .must_exist = true})));
  int warnings = 0;
  const auto listener = [&warnings](const StoreEvent& event) {
    if (event.kind == StoreEvent::Kind::kWarning) ++warnings;
  };
  ONCELOG_TRY_ASSIGN(const auto store,
                     Store::open({.data_dirs = {"embedded"}, .listener = listener}));
  ONCELOG_CHECK(is_not_found(store->open_log(orders(), IfMissing::kFail)));
  ONCELOG_TRY_ASSIGN(
      const auto log,
      store->open_log_with(orders(), {.config = {{"retention.ms", "77000000000000"}}}));
  ONCELOG_CHECK(store->open_logs_with({}).empty());
  ONCELOG_TRY(append(*log));
  ONCELOG_TRY(store->close());
  ONCELOG_CHECK(warnings == 0);
  return {};
}

Status use_internal_topics(const std::shared_ptr<Store>& store) {
  const std::map<std::string, std::string> config{{"max.message.bytes", "5000"}};
  ONCELOG_TRY_ASSIGN(const auto offsets, OffsetStore::open(store, {.log_config = config}));
  ONCELOG_TRY_ASSIGN(const auto coordinator,
                     TransactionCoordinator::open(store, {.log_config = config}));
  for (const char* const topic : {"__consumer_offsets", "__transaction_state"}) {
    ONCELOG_TRY_ASSIGN(const auto log, store->find_log({topic, 0}));
    ONCELOG_CHECK(log->options().message_bytes_max == 5000);
  }
  ONCELOG_TRY_ASSIGN(const auto metrics, store->metrics_text({.sum_internal_topics = true}));
  ONCELOG_CHECK(metrics.find("partition=\"all\"") != std::string::npos);
  return coordinator->close();
}

Status use_long_polls(const std::shared_ptr<Store>& store, Log& log) {
  ONCELOG_TRY_ASSIGN(const WaitOutcome waited, log.wait(1, kCommitted, 1));
  ONCELOG_CHECK(waited == WaitOutcome::kTimedOut);
  for (const bool by_id : {true, false}) {
    const auto cancelled = std::make_shared<std::promise<bool>>();
    const WaitId id = log.when(1, kCommitted, -1, [cancelled](const Result<WaitOutcome>& outcome) {
      cancelled->set_value(outcome.ok() && *outcome == WaitOutcome::kCancelled);
    });
    if (by_id) {
      log.cancel_wait(id);
    } else {
      log.cancel_waits();
    }
    ONCELOG_CHECK(cancelled->get_future().get());
  }
  ONCELOG_TRY_ASSIGN(const auto consumer,
                     Consumer::open({store}, {orders()}, {.reset = OffsetReset::kLatest}));
  consumer->wake_up();
  ONCELOG_TRY_ASSIGN(const auto records, consumer->poll(kUnlimited));
  ONCELOG_CHECK(records.empty());
  return {};
}

Status use_read_only_store(Log& writer) {
  ONCELOG_TRY_ASSIGN(const auto store, ReadOnlyStore::open({.data_dirs = {"embedded"}}));
  ONCELOG_TRY_ASSIGN(const auto names, store->logs());
  ONCELOG_CHECK(names.back() == orders());
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log(orders()));
  ONCELOG_CHECK(log->name() == orders() && log->offsets().log_end == 1);
  ONCELOG_TRY(append(writer));
  ONCELOG_TRY(log->refresh());
  int records = 0;
  const auto count = [&records](const RecordView&) { return ++records > 0; };
  ONCELOG_TRY_ASSIGN(const Offset next, log->read({.isolation = kCommitted}, count));
  ONCELOG_CHECK(next == 2 && records == 2);
  ONCELOG_TRY_ASSIGN(const auto found, log->offset_for_time(1000));
  ONCELOG_CHECK(found == 0);
  ONCELOG_TRY_ASSIGN(const LogState state, log->state());
  ONCELOG_CHECK(state.log_end == 2);
  ONCELOG_TRY_ASSIGN(const LogOptions options, log->options());
  ONCELOG_CHECK(options.retention_ms == 77'000'000'000'000);
  return {};
}

Status run() {
  ONCELOG_TRY(create());
  ONCELOG_TRY_ASSIGN(const auto io, make_system_io());
  ONCELOG_TRY_ASSIGN(const auto on_disk, read_stored_options(io->files(), "embedded/orders-0"));
  ONCELOG_CHECK(on_disk.value_or(LogOptions()).retention_ms == 77'000'000'000'000);
  ONCELOG_TRY_ASSIGN(const auto store,
                     Store::open({.data_dirs = {"embedded"}, .must_exist = true}));
  ONCELOG_TRY_ASSIGN(const LogOptions stored, store->stored_options(orders()));
  ONCELOG_CHECK(stored_config(stored).at("retention.ms") == "77000000000000");
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log(orders()));
  ONCELOG_CHECK(log->options().retention_ms == 77'000'000'000'000);
  ONCELOG_TRY(use_internal_topics(store));
  ONCELOG_TRY(use_long_polls(store, *log));
  ONCELOG_TRY(use_read_only_store(*log));
  return store->close();
}

}  // namespace
}  // namespace oncelog

int main() {
  const oncelog::Status status = oncelog::run();
  if (!status.ok()) std::fprintf(stderr, "%s\n", to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}
