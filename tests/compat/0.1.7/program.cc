// A program written against release 0.1.7. Do not adapt it to later headers.
//
//   program write   creates the store `clean`, its copy `backup`, and the store `journal`, and
//                   exits without closing the last
//   program check   checks each store, extends it, and checks it again after a restart
//
// Each store has small transactions, a stored start, a provisional start, a group's partition
// count, and an operator's retention that differs from the listed one.
// data.tar.gz is the result of `write`, linked with that release.
#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>

#include <oncelog/oncelog.h>

namespace oncelog {
namespace {

constexpr int kRecords = 6;
constexpr Offset kSought = 2;

/// Initialises every member of the error by position.
Status expect(const std::string& subject, Offset found, Offset expected) {
  if (found == expected) return {};
  const std::string message =
      subject + " is " + std::to_string(found) + ", expected " + std::to_string(expected);
  return Error{ErrorCode::kInvalidArgument, message, 0, "", -1, -1, Error::Cause::kUnspecified};
}

/// Appends and waits as a broker does for a Produce and a Fetch request.
Status add_orders(const Backend& backend, int partition) {
  ONCELOG_TRY_ASSIGN(auto log, backend.store->find_log({"orders", partition}));
  RecordBatchBuilder batch({.producer = {4000, 0}, .base_sequence = 0});
  for (int order = 0; order < kRecords; ++order)
    batch.add({.timestamp_ms = 1'700'000'000'000, .value = "order"});
  ONCELOG_TRY_ASSIGN(const AppendResult appended,
                     backend.coordinator->produce(*log, std::move(batch).finish(),
                                                  ProduceOptions{12, {}, Durability::kDurable}));
  ONCELOG_TRY_ASSIGN(const WaitOutcome outcome,
                     backend.store->wait_any({WaitPosition{log, appended.last_offset, false}},
                                             Isolation::kReadCommitted, 60'000));
  return expect("the outcome of the wait", static_cast<Offset>(outcome),
                static_cast<Offset>(WaitOutcome::kReady));
}

Status bill(const Backend& backend) {
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {.transactional_id = "billing"}));
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {"orders"},
                                                        {.group = "billing", .records_max = 1}));
  while (true) {
    ONCELOG_TRY_ASSIGN(auto orders, consumer->poll(0));
    if (orders.empty()) return {};
    ONCELOG_TRY(producer->begin_with(*consumer));
    ONCELOG_TRY(producer->send_to("invoices", {.value = orders[0].record.value_string()}));
    ONCELOG_TRY(producer->commit());
  }
}

/// Reads to the end, and commits nothing.
Status expect_records(const Backend& backend, const std::string& topic,
                      const SubscribeOptions& options, Offset expected) {
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {topic}, options));
  for (Offset count = 0;;) {
    ONCELOG_TRY_ASSIGN(auto records, consumer->poll(count < expected ? 60'000 : 0));
    if (records.empty())
      return expect("the count of " + options.group + '/' + topic, count, expected);
    count += std::ssize(records);
  }
}

Status store_starts(const Backend& backend) {
  ONCELOG_TRY(
      Consumer::subscribe(backend, {"orders"}, {.group = "opened", .reset = OffsetReset::kLatest}));
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {"orders"}, {.group = "sought"}));
  ONCELOG_TRY(consumer->seek({"orders", 0}, kSought));
  return consumer->poll(0).status();
}

/// Both groups read the partitions that were added, despite kLatest.
Status check_starts(const Backend& backend, Offset orders) {
  ONCELOG_TRY(expect_records(backend, "orders", {.group = "opened", .reset = OffsetReset::kLatest},
                             orders - kRecords));
  return expect_records(backend, "orders", {.group = "sought", .reset = OffsetReset::kLatest},
                        orders - kSought);
}

/// Each round adds a partition of orders.
Status run_round(const std::string& name, int round) {
  const int orders = (round + 1) * kRecords;
  ONCELOG_TRY_ASSIGN(auto backend,
                     Backend::open_at(name, {{"orders", round + 1},
                                             {"invoices", 1, {{"retention.ms", "86400000"}}}}));
  ONCELOG_TRY_ASSIGN(auto invoices, backend.store->find_log({"invoices", 0}));
  if (round == 0) ONCELOG_TRY(invoices->configure({{"retention.ms", "-1"}}));
  ONCELOG_TRY(expect("retention.ms", invoices->options().retention_ms, -1));
  ONCELOG_TRY(add_orders(backend, round));
  ONCELOG_TRY(round == 0 ? store_starts(backend) : check_starts(backend, orders));
  ONCELOG_TRY(bill(backend));
  ONCELOG_TRY(expect_records(backend, "invoices", {}, orders));
  if (round == 0 && name == "journal") std::_Exit(0);
  if (round == 0) ONCELOG_TRY(backend.back_up("backup"));
  return backend.close();
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  const bool writes = argc > 1 && std::string(argv[1]) == "write";
  for (const std::string name : {"clean", "backup", "journal"}) {
    if (writes && name == "backup") continue;
    for (int round = writes ? 0 : 1; round < (writes ? 1 : 3); ++round) {
      const oncelog::Status status = oncelog::run_round(name, round);
      if (status.ok()) continue;
      std::printf("%s: %s\n", name.c_str(), to_string(status.error()).c_str());
      return 1;
    }
  }
}
