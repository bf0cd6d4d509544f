// Blocking calls on a log whose last batch is written, with no sync requested and no timer running.
#include <functional>
#include <map>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/producer.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

using LogCall = std::function<Status(Log&)>;

LogCall reconfigure(const std::function<void(LogOptions&)>& change) {
  return [change](Log& log) {
    LogOptions options = log.options();
    change(options);
    return log.set_options(options);
  };
}

std::map<std::string, LogCall> blocking_log_calls() {
  return {
      {"lower durability", reconfigure([](LogOptions& o) { o.durability = Durability::kWritten; })},
      {"raise the limit", reconfigure([](LogOptions& o) { o.unsynced_bytes_max *= 2; })},
      {"lower the limit", reconfigure([](LogOptions& o) { o.unsynced_bytes_max /= 2; })},
      {"append", [](Log& log) { return log.append(make_batch({})).status(); }},
      {"assign_leader_epoch", [](Log& log) { return log.assign_leader_epoch(3); }},
      {"delete_records", [](Log& log) { return log.delete_records(1).status(); }},
      {"truncate", [](Log& log) { return log.truncate(1); }},
      {"truncate_fully", [](Log& log) { return log.truncate_fully(9); }},
      {"roll", [](Log& log) { return log.roll().status(); }},
      {"flush", [](Log& log) { return log.flush(); }},
      {"apply_retention", [](Log& log) { return log.apply_retention().status(); }},
      {"checkpoint_to", [](Log& log) { return log.checkpoint_to("backup").status(); }},
      {"scrub", [](Log& log) { return log.scrub().status(); }},
      {"compact", [](Log& log) { return log.compact().status(); }},
      {"close", [](Log& log) { return log.close(); }},
  };
}

TEST(DeferredSync, NoBlockingCallWaitsForIt) {
  for (const auto& [name, call] : blocking_log_calls()) {
    SCOPED_TRACE(name);
    const bool compacts = name == "compact";
    const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
    StoreOptions store_options;
    store_options.data_dirs = {"data"};
    store_options.io = io;
    store_options.driver = Driver::kCaller;
    store_options.background = false;
    const std::shared_ptr<Store> store = Store::open(store_options).value();
    const std::shared_ptr<Log> log = store->open_log({"t", 0}, {}).value();
    must_append(*log, make_batch({}));
    ASSERT_OK(reconfigure([&](LogOptions& o) { o.cleanup_compact = compacts; })(*log));
    ASSERT_OK(log->roll());
    const auto coordinator = TransactionCoordinator::open(store, {.partitions = 1}).value();
    const auto producer =
        Producer::open({store, coordinator}, {.transactional_id = "p", .batch_bytes = 1}).value();
    ASSERT_OK(producer->begin());
    ASSERT_OK(producer->send({"t", 0}, {.key = "k", .value = "v"}));
    ASSERT_LT(log->offsets().durable_end, log->offsets().log_end);

    const Status status = call(*log);

    EXPECT_OK(status);
  }
}

}  // namespace
}  // namespace oncelog::testing
