// Checks the stores that were written through Log and a plain Producer.
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/log_settings.h"
#include "oncelog/oncelog.h"

#include "tests/compat/stores.h"

namespace oncelog::compat {
namespace {

constexpr TimestampMs kRecordTimeMs = 1'700'000'000'000;
constexpr int kTieredRecords = 12;

std::string text_of(const OptionalBytes& bytes) {
  return bytes ? std::string(reinterpret_cast<const char*>(bytes->data()), bytes->size()) : "null";
}

struct TieredStore {
  std::shared_ptr<Store> store;
  std::shared_ptr<Log> orders;
  std::shared_ptr<Log> history;
};

Result<TieredStore> open_tiered(const std::string& data_dir) {
  StoreOptions options = broker_preset({data_dir});
  options.journal_bytes_max = 256 << 10;
  options.journal_memory_bytes = 1 << 20;
  options.reserve_bytes = 1 << 20;
  ONCELOG_TRY_ASSIGN(options.remote.store,
                     make_file_object_store(std::filesystem::absolute(data_dir + "-bucket")));
  TieredStore opened;
  ONCELOG_TRY_ASSIGN(opened.store, Store::open(options));
  ONCELOG_TRY_ASSIGN(opened.orders,
                     opened.store->open_log_with({"orders", 0}, {.duplicate_search = true}));
  ONCELOG_TRY_ASSIGN(opened.history, opened.store->open_log_with({"history", 0}, {}));
  return opened;
}

/// Each batch must get the offset of its number, also if it is a retry.
Status append_numbers(Log& log, int first, int end) {
  for (int number = first; number < end; ++number) {
    RecordBatchOptions options;
    if (log.name().topic == "orders") options = {.producer = {7, 1}, .base_sequence = number};
    RecordBatchBuilder batch(options);
    const std::string value = std::to_string(number);
    batch.add({.timestamp_ms = kRecordTimeMs, .value = value});
    ONCELOG_TRY_ASSIGN(const AppendResult result, log.append(std::move(batch).finish()));
    EXPECT_EQ(result.first_offset, number) << log.directory();
  }
  return {};
}

/// Each record holds its own offset.
Status check_numbers(const std::shared_ptr<Store>& store, const Log& log, Offset end) {
  EXPECT_EQ(log.offsets().log_end, end) << log.directory();
  ONCELOG_TRY_ASSIGN(const auto consumer, Consumer::open({store}, {log.name()}));
  ONCELOG_TRY(consumer->seek(log.name(), 0));
  for (Offset next = 0; next < end;) {
    ONCELOG_TRY_ASSIGN(const auto records, consumer->poll(60'000));
    if (records.empty())
      return make_error(ErrorCode::kDamaged, "no record at " + std::to_string(next));
    for (const ConsumedRecord& found : records)
      EXPECT_EQ(found.record.value_string(), std::to_string(next++)) << log.directory();
  }
  return {};
}

Status move_to_bucket(Log& log) {
  ONCELOG_TRY_ASSIGN(const Offset end, log.roll());
  while (log.offsets().local_start < end) {
    ONCELOG_TRY(log.sync_remote());
    ONCELOG_TRY(log.apply_retention());
  }
  return {};
}

}  // namespace

Result<std::string> committed_records(const Log& log) {
  const LogOffsets offsets = log.offsets();
  FetchRequest request{
      .offset = offsets.log_start, .isolation = Isolation::kReadCommitted, .verify_epochs = true};
  FetchBuffer buffer;
  std::vector<Records> storage;
  std::string found;
  while (request.offset < offsets.last_stable) {
    ONCELOG_TRY_ASSIGN(const auto page, log.fetch(request, buffer));
    ONCELOG_TRY_ASSIGN(const auto records,
                       visible_records(page, request.offset, request.isolation, storage));
    for (const VisibleRecord& visible : records) {
      found += std::to_string(visible.record.offset) + ':' + text_of(visible.record.key) + '=' +
               text_of(visible.record.value) + ' ';
    }
    if (page.next_offset <= request.offset)
      return make_error(ErrorCode::kDamaged, "a fetch did not advance").at(log.directory());
    request.offset = page.next_offset;
  }
  return found;
}

Status check_open_transaction(const std::string& data_dir) {
  SCOPED_TRACE(data_dir);
  ONCELOG_TRY_ASSIGN(const auto store, Store::open({.data_dirs = {data_dir}}));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"orders", 0}, {}));
  ONCELOG_TRY_ASSIGN(const std::string records, committed_records(*log));
  EXPECT_EQ(records, "0:k=v 4:k=v 8:k=v 12:k=v 16:k=v 20:k=v 24:k=v 28:k=v 32:k=v 36:k=v ");
  EXPECT_EQ(log->offsets().last_stable, 40);

  RecordBatchBuilder last({.producer = {7, 0}, .base_sequence = 20, .transactional = true});
  last.add({.timestamp_ms = kRecordTimeMs, .key = "k", .value = "v"});
  ONCELOG_TRY_ASSIGN(const AppendResult retry, log->append(std::move(last).finish()));
  EXPECT_TRUE(retry.duplicate);
  return store->close();
}

Status check_expired_producer(const std::string& data_dir, const std::string& expected_records,
                              const std::vector<ProducerId>& expected_producers) {
  SCOPED_TRACE(data_dir);
  ONCELOG_TRY_ASSIGN(const auto store, Store::open({.data_dirs = {data_dir}}));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log_with({"orders", 0}, {}));
  ONCELOG_TRY_ASSIGN(const std::string records, committed_records(*log));
  EXPECT_EQ(records, expected_records);
  ONCELOG_TRY_ASSIGN(const LogState state, log->state());
  std::vector<ProducerId> producers;
  producers.reserve(state.producers.size());
  for (const ProducerInfo& producer : state.producers)
    producers.push_back(producer.producer_id);
  EXPECT_EQ(producers, expected_producers);
  return store->close();
}

Status check_partitions(const PartitionedStore& expected) {
  ONCELOG_TRY_ASSIGN(const auto store,
                     Store::open({.data_dirs = expected.data_dirs, .must_exist = true}));
  for (int partition = 0; partition < 4; ++partition) {
    ONCELOG_TRY_ASSIGN(const auto log, store->open_log({"orders", partition}, {}));
    ONCELOG_TRY_ASSIGN(const std::string records, committed_records(*log));
    EXPECT_EQ(records, expected.records) << log->directory();
    EXPECT_EQ(log_settings(*log).origin.named.contains("retention.ms"), expected.has_settings)
        << log->directory();
  }
  ONCELOG_TRY_ASSIGN(const auto coordinator,
                     TransactionCoordinator::open(store, {.partitions = 1}));
  ONCELOG_TRY(coordinator->describe("p").status());
  ONCELOG_TRY(coordinator->close());
  return store->close();
}

Status check_tiered_store(const std::string& data_dir, int retries) {
  SCOPED_TRACE(data_dir);
  for (const int end : {kTieredRecords, 2 * kTieredRecords}) {
    ONCELOG_TRY_ASSIGN(const TieredStore opened, open_tiered(data_dir));
    ONCELOG_TRY(check_numbers(opened.store, *opened.orders, kTieredRecords));
    ONCELOG_TRY(check_numbers(opened.store, *opened.history, end));
    EXPECT_GT(opened.history->offsets().local_start, 0);
    ONCELOG_TRY(append_numbers(*opened.orders, kTieredRecords - retries, kTieredRecords));
    ONCELOG_TRY(append_numbers(*opened.history, end, end + kTieredRecords));
    ONCELOG_TRY(move_to_bucket(*opened.history));
    ONCELOG_TRY(opened.store->close());
  }
  return {};
}

}  // namespace oncelog::compat
