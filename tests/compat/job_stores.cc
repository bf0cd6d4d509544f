// Continues the jobs whose stores are in the archives. An archive has a job's round 0.
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/oncelog.h"
#include "oncelog/table.h"

#include "tests/compat/stores.h"

namespace oncelog::compat {
namespace {

constexpr int kOrdersPerRound = 12;  // sent by a Producer
constexpr int kBatchRecords = 6;     // in a round's batch of the producer 4000
constexpr int kPollTimeoutMs = 60'000;

struct Polled {
  TopicPartition partition;
  std::string key;
  std::string value;
};

/// Waits for `expected` records, reads to the end, and commits nothing.
Result<std::vector<Polled>> poll_all(Consumer& consumer, int expected) {
  std::vector<Polled> all;
  while (true) {
    ONCELOG_TRY_ASSIGN(const auto records,
                       consumer.poll(std::ssize(all) < expected ? kPollTimeoutMs : 0));
    if (records.empty()) return all;
    for (const ConsumedRecord& one : records) {
      all.push_back({*one.partition, std::string(one.record.key_string()),
                     std::string(one.record.value_string())});
    }
  }
}

/// Copies the consumer's records to invoices, with a transaction for each poll.
Status bill(Producer& producer, Consumer& consumer) {
  while (true) {
    ONCELOG_TRY_ASSIGN(const auto orders, consumer.poll(0));
    if (orders.empty()) return {};
    ONCELOG_TRY(producer.begin_with(consumer));
    for (const ConsumedRecord& order : orders) {
      ONCELOG_TRY(producer.send_to(
          "invoices", {.key = order.record.key_string(), .value = order.record.value_string()}));
    }
    ONCELOG_TRY(producer.commit());
  }
}

Status bill_subscribed(const Backend& backend, const SubscribeOptions& options) {
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {.transactional_id = "billing"}));
  ONCELOG_TRY_ASSIGN(const auto consumer, Consumer::subscribe(backend, {"orders"}, options));
  return bill(*producer, *consumer);
}

std::string customer_of(int order, int customers) {
  return customers == 0 ? "" : "customer " + std::to_string(order % customers);
}

/// Round 0 is in orders-0, and the later ones go to orders-1.
Status send_orders(const Backend& backend, int round, int customers) {
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {}));
  for (int order = round * kOrdersPerRound; order < (round + 1) * kOrdersPerRound; ++order) {
    const std::string key = customer_of(order, customers);
    const std::string value = std::to_string(order);
    ONCELOG_TRY(producer->send({"orders", 1}, {.key = key, .value = value}));
  }
  return producer->flush();
}

/// Each customer's invoices are in order, and in one partition whichever release wrote them.
Status check_invoices(const Backend& backend, int round, int customers) {
  const int count = (round + 1) * kOrdersPerRound;
  std::map<std::string, std::string> expected;
  for (int order = 0; order < count; ++order)
    expected[customer_of(order, customers)] += std::to_string(order) + ' ';
  ONCELOG_TRY_ASSIGN(const auto consumer, Consumer::subscribe(backend, {"invoices"}));
  ONCELOG_TRY_ASSIGN(const std::vector<Polled> invoices, poll_all(*consumer, count));
  std::map<std::string, std::string> found;
  std::map<std::string, TopicPartition> partitions;
  for (const Polled& invoice : invoices) {
    found[invoice.key] += invoice.value + ' ';
    partitions.try_emplace(invoice.key, invoice.partition);
    EXPECT_EQ(invoice.partition, partitions.at(invoice.key)) << invoice.key;
  }
  EXPECT_EQ(found, expected);
  return {};
}

Status check_unlimited_retention(const Backend& backend, const std::string& topic) {
  ONCELOG_TRY_ASSIGN(const auto log, backend.store->find_log({topic, 0}));
  EXPECT_EQ(log->options().retention_ms, -1) << topic;
  return {};
}

Status run_copying_round(const std::string& data_dir, int round) {
  StoreOptions options = broker_preset({data_dir});
  options.reserve_bytes = 0;
  ONCELOG_TRY_ASSIGN(auto backend, Backend::open(options, {{"orders", 2}, {"invoices"}}));
  ONCELOG_TRY(check_unlimited_retention(backend, "orders"));
  ONCELOG_TRY(check_unlimited_retention(backend, "invoices"));
  ONCELOG_TRY(send_orders(backend, round, 0));
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {.transactional_id = "billing"}));
  ONCELOG_TRY_ASSIGN(const auto consumer,
                     Consumer::open(backend, {{"orders", 0}, {"orders", 1}}, {.group = "billing"}));
  ONCELOG_TRY(bill(*producer, *consumer));
  ONCELOG_TRY(check_invoices(backend, round, 0));
  return backend.close();
}

Status run_keyed_round(const std::string& data_dir, int round) {
  constexpr int kCustomers = 4;
  const std::vector<TopicOptions> topics{{"orders", 2}, {"invoices", 3}};
  const SubscribeOptions billing{.group = "billing", .records_max = 5};
  ONCELOG_TRY_ASSIGN(auto backend, Backend::open_at(data_dir, topics));
  ONCELOG_TRY(send_orders(backend, round, kCustomers));
  ONCELOG_TRY(bill_subscribed(backend, billing));
  ONCELOG_TRY(check_invoices(backend, round, kCustomers));

  const std::string backup = data_dir + "-copy-" + std::to_string(round);
  ONCELOG_TRY(backend.back_up(backup));
  ONCELOG_TRY_ASSIGN(auto copy, Backend::open_at(backup, topics));
  ONCELOG_TRY(bill_subscribed(copy, billing));  // adds nothing: the group's offsets were copied too
  ONCELOG_TRY(check_invoices(copy, round, kCustomers));
  ONCELOG_TRY(copy.close());
  return backend.close();
}

/// Appends the producer's batch with this number. A retry must get the same offset.
Status append_batch(const Backend& backend, const TopicPartition& partition, int number) {
  ONCELOG_TRY_ASSIGN(const auto log, backend.store->find_log(partition));
  RecordBatchBuilder batch({.producer = {4000, 0}, .base_sequence = number * kBatchRecords});
  for (int i = 0; i < kBatchRecords; ++i)
    batch.add({.timestamp_ms = 1'700'000'000'000, .value = "order"});
  ONCELOG_TRY_ASSIGN(const AppendResult appended,
                     log->append(std::move(batch).finish(), {.durability = Durability::kDurable}));
  EXPECT_EQ(appended.first_offset, number * kBatchRecords) << log->directory();
  return {};
}

Status check_count(const Backend& backend, const std::string& topic,
                   const SubscribeOptions& options, int expected) {
  ONCELOG_TRY_ASSIGN(const auto consumer, Consumer::subscribe(backend, {topic}, options));
  ONCELOG_TRY_ASSIGN(const std::vector<Polled> records, poll_all(*consumer, expected));
  EXPECT_EQ(std::ssize(records), expected) << options.group << '/' << topic;
  return {};
}

/// Each round adds a partition of orders, which the groups read despite kLatest. The group "opened"
/// started after round 0, and "sought" at offset 2.
Status run_subscribed_round(const std::string& data_dir, int round) {
  const int orders = (round + 1) * kBatchRecords;
  const TopicOptions invoices{"invoices", 1, {{"retention.ms", "86400000"}}};
  ONCELOG_TRY_ASSIGN(auto backend, Backend::open_at(data_dir, {{"orders", round + 1}, invoices}));
  ONCELOG_TRY(check_unlimited_retention(backend, "invoices"));
  ONCELOG_TRY(append_batch(backend, {"orders", round}, 0));
  ONCELOG_TRY(check_count(backend, "orders", {.group = "opened", .reset = OffsetReset::kLatest},
                          orders - kBatchRecords));
  ONCELOG_TRY(check_count(backend, "orders", {.group = "sought", .reset = OffsetReset::kLatest},
                          orders - 2));
  ONCELOG_TRY(bill_subscribed(backend, {.group = "billing", .records_max = 1}));
  ONCELOG_TRY(check_count(backend, "invoices", {}, orders));
  return backend.close();
}

/// The table has the number of jobs, and a key for the last one.
Status check_table(const Table& table, int jobs) {
  std::map<std::string, std::string> found;
  ONCELOG_TRY(table.for_each([&found](std::string_view key, std::string_view value) {
    return found.emplace(key, value).second;
  }));
  const std::map<std::string, std::string> expected{{"count", std::to_string(jobs)},
                                                    {"job-" + std::to_string(jobs - 1), "done"}};
  EXPECT_EQ(found, expected);
  return {};
}

Status count_jobs(const Backend& backend, int first, int end) {
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {.transactional_id = "counter"}));
  ONCELOG_TRY_ASSIGN(const auto table, Table::open(*producer, "counts"));
  ONCELOG_TRY(check_table(*table, first));
  ONCELOG_TRY_ASSIGN(
      const auto consumer,
      Consumer::subscribe(backend, {"jobs"}, {.group = "counter", .records_max = 1}));
  for (int job = first; job < end; ++job) {
    ONCELOG_TRY_ASSIGN(const auto jobs, consumer->poll(kPollTimeoutMs));
    EXPECT_EQ(jobs.empty() ? kNoOffset : jobs[0].record.offset, job);
    ONCELOG_TRY(producer->begin_with(*consumer));
    ONCELOG_TRY(table->put("count", std::to_string(job + 1)));
    ONCELOG_TRY(table->erase("job-" + std::to_string(job - 1)));
    ONCELOG_TRY(table->put("job-" + std::to_string(job), "done"));
    ONCELOG_TRY(producer->commit());
  }
  ONCELOG_TRY(producer->begin());
  ONCELOG_TRY(table->put("count", "-1"));
  ONCELOG_TRY(producer->flush());
  ONCELOG_TRY(producer->abort());
  return check_table(*table, end);
}

Status run_counting_round(const std::string& data_dir, int round) {
  // The producer's expiration is longer than the age of the archive.
  const TopicOptions orders{
      "orders", 1, {{"retention.ms", "-1"}, {"producer.id.expiration.ms", "3000000000000"}}};
  ONCELOG_TRY_ASSIGN(auto backend,
                     Backend::open_at(data_dir, {orders, {"jobs", 1, orders.config}}));
  ONCELOG_TRY_ASSIGN(const auto jobs, backend.store->find_log({"jobs", 0}));
  EXPECT_EQ(jobs->offsets().log_start, round * kBatchRecords);
  ONCELOG_TRY(append_batch(backend, {"jobs", 0}, round));
  ONCELOG_TRY(count_jobs(backend, round * kBatchRecords, (round + 1) * kBatchRecords));
  ONCELOG_TRY(jobs->roll());
  ONCELOG_TRY(backend.delete_consumed("jobs", {"counter"}));
  ONCELOG_TRY(append_batch(backend, {"orders", 0}, 0));
  return backend.close();
}

Status run_two_rounds(const std::string& data_dir, Status (*run_round)(const std::string&, int)) {
  for (const int round : {1, 2}) {
    SCOPED_TRACE(data_dir + ", round " + std::to_string(round));
    ONCELOG_TRY(run_round(data_dir, round));
  }
  return {};
}

}  // namespace

Status check_copying_job(const std::string& data_dir) {
  return run_two_rounds(data_dir, run_copying_round);
}

Status check_keyed_job(const std::string& data_dir) {
  return run_two_rounds(data_dir, run_keyed_round);
}

Status check_subscribed_job(const std::string& data_dir) {
  return run_two_rounds(data_dir, run_subscribed_round);
}

Status check_counting_job(const std::string& data_dir) {
  return run_two_rounds(data_dir, run_counting_round);
}

Status open_counts(const std::string& data_dir) {
  ONCELOG_TRY_ASSIGN(const auto backend, Backend::open_at(data_dir));
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {.transactional_id = "counter"}));
  return Table::open(*producer, "counts").status();
}

}  // namespace oncelog::compat
