// A program written against release 0.1.8. Do not adapt it to later headers.
//
//   program write   creates the store `clean`, its copy `backup`, and the store `journal`, and
//                   exits without closing the last
//   program check   checks each store, extends it, and checks it again after a restart
//
// Each store has a table with an erased key and an aborted change, a topic whose consumed records
// are deleted, and an idempotent producer whose last batch is retried.
// data.tar.gz is the result of `write`, linked with that release.
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

#include <oncelog/oncelog.h>
#include <oncelog/table.h>

namespace oncelog {
namespace {

constexpr int kRecords = 6;

Status expect(const std::string& subject, Offset found, Offset expected) {
  if (found == expected) return {};
  return make_error(ErrorCode::kInvalidArgument, subject + " is " + std::to_string(found) +
                                                     ", expected " + std::to_string(expected));
}

/// Sends the batch of a round. A repetition must return the same offset. The producer's expiration
/// is longer than the age of the stored data.
Status add_records(const Backend& backend, const std::string& topic, int round) {
  ONCELOG_TRY_ASSIGN(auto log, backend.store->find_log({topic, 0}));
  RecordBatchBuilder batch({.producer = {4000, 0}, .base_sequence = round * kRecords});
  for (int i = 0; i < kRecords; ++i)
    batch.add({.timestamp_ms = 1'700'000'000'000, .value = "order"});
  ONCELOG_TRY_ASSIGN(const AppendResult appended,
                     log->append(std::move(batch).finish(), {.durability = Durability::kDurable}));
  return expect("the offset in " + topic, appended.first_offset, Offset{round} * kRecords);
}

Result<Offset> count_in(const Table& table) {
  ONCELOG_TRY_ASSIGN(const auto count, table.get("count"));
  return std::stoll(std::string(count.value_or("0")));
}

Status check_table(const Table& table, Offset expected) {
  Offset keys = 0;
  ONCELOG_TRY(table.for_each([&keys](std::string_view, std::string_view) { return ++keys > 0; }));
  ONCELOG_TRY(expect("the number of keys", keys, expected == 0 ? 0 : 2));
  ONCELOG_TRY_ASSIGN(const Offset count, count_in(table));
  return expect("the count", count, expected);
}

/// The table has the number of jobs, and a key for the last one.
Status count_jobs(const Backend& backend, int round) {
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {.transactional_id = "counter"}));
  ONCELOG_TRY_ASSIGN(auto table, Table::open(*producer, "counts"));
  ONCELOG_TRY(check_table(*table, Offset{round} * kRecords));
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {"jobs"},
                                                        {.group = "counter", .records_max = 1}));
  for (int i = 0; i < kRecords; ++i) {
    ONCELOG_TRY_ASSIGN(auto jobs, consumer->poll(60'000));
    ONCELOG_TRY_ASSIGN(const Offset count, count_in(*table));
    ONCELOG_TRY(expect("the next job", jobs.empty() ? -1 : jobs[0].record.offset, count));
    ONCELOG_TRY(producer->begin_with(*consumer));
    ONCELOG_TRY(table->put("count", std::to_string(count + 1)));
    ONCELOG_TRY(table->erase("job-" + std::to_string(count - 1)));
    ONCELOG_TRY(table->put("job-" + std::to_string(count), "done"));
    ONCELOG_TRY(producer->commit());
  }
  ONCELOG_TRY(producer->begin());
  ONCELOG_TRY(table->put("count", "-1"));
  ONCELOG_TRY(producer->flush());
  ONCELOG_TRY(producer->abort());
  return check_table(*table, Offset{round + 1} * kRecords);
}

Status run_round(const std::string& name, int round) {
  const TopicOptions orders{
      "orders", 1, {{"retention.ms", "-1"}, {"producer.id.expiration.ms", "3000000000000"}}};
  ONCELOG_TRY_ASSIGN(auto backend, Backend::open_at(name, {orders, {"jobs", 1, orders.config}}));
  ONCELOG_TRY_ASSIGN(auto jobs, backend.store->find_log({"jobs", 0}));
  ONCELOG_TRY(expect("the log start", jobs->offsets().log_start, Offset{round} * kRecords));
  ONCELOG_TRY(add_records(backend, "jobs", round));
  ONCELOG_TRY(count_jobs(backend, round));
  ONCELOG_TRY(jobs->roll());
  ONCELOG_TRY(backend.delete_consumed("jobs", {"counter"}));
  ONCELOG_TRY(add_records(backend, "orders", 0));  // a retry, after the first round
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
