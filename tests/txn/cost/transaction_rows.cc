// The costs of clients and coordinators.
#include <string>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"
#include "oncelog/read_only_store.h"
#include "oncelog/transaction_recovery.h"

#include "tests/txn/cost/cost_row.h"
#include "txn/client/try_send.h"

namespace oncelog::testing {

namespace {

void run_transaction(CostWorld& w, bool commits) {
  const Backend backend = w.open_backend();
  const auto producer = Producer::open(backend, {.transactional_id = "p"}).value();
  w.restart_count();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send({"t", 0}, {.key = "k", .value = "v"}));
  ASSERT_OK(producer->send_offsets("g", {{{"t", 0}, 1}}));
  ASSERT_OK(producer->flush());
  ASSERT_OK(commits ? producer->commit() : producer->abort());
}

constexpr std::array kClientCalls{
    CostRow{"OpenBackend",
            {3, 3, 3, 3},
            {10, 10, 10, 50},
            {20, 20, 20, 20},
            [](CostWorld& w) { w.open_backend(); }},
    CostRow{"InitProducer",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              w.restart_count();
              ASSERT_OK(backend.coordinator->init_producer({.transactional_id = "p"}));
              ASSERT_OK(backend.coordinator->describe("p"));
              ASSERT_OK(backend.coordinator->list());
              ASSERT_OK(backend.coordinator->abort_timed_out());
              ASSERT_OK(backend.coordinator->expire_idle());
            }},
    CostRow{"Produce",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              const ProducerIdentity identity = backend.coordinator->init_producer({"p"}).value();
              RecordBatchBuilder batch(
                  {.producer = identity, .base_sequence = 0, .transactional = true});
              batch.add({.key = "k", .value = "v"});
              w.restart_count();
              ASSERT_OK(backend.coordinator->produce(*backend.store->find_log({"t", 0}).value(),
                                                     std::move(batch).finish(), {12, "p"}));
            }},
    CostRow{"CommitTransaction",
            {0, 0, 0, 0},
            {2, 2, 2, 2},
            {6, 6, 6, 6},
            [](CostWorld& w) { run_transaction(w, true); }},
    CostRow{"CommitSmallTransactionInOneFrame",
            {0, 0, 0, 0},
            {5, 5, 5, 5},
            {1, 1, 1, 1},
            [](CostWorld& w) {
              w.machine().options().commit = CommitStrategy::kSharedJournal;
              ASSERT_OK(w.machine().start({"/c"}));
              ASSERT_OK(w.store().open_log({"t", 0}));
              const auto producer =
                  Producer::open(w.open_backend(), {.transactional_id = "p", .linger_ms = 1000})
                      .value();
              w.restart_count();
              ASSERT_OK(producer->begin());
              ASSERT_OK(producer->send({"t", 0}, {.key = "k", .value = "v"}));
              ASSERT_OK(producer->commit());
              EXPECT_EQ(w.store().metrics().single_frame_commits, 1U);
            }},
    CostRow{"TrySendUntilTheBatchIsFull",
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              const auto producer =
                  Producer::open(w.open_backend(), {.transactional_id = "p"}).value();
              const std::string value(1000, 'v');
              w.restart_count();
              ASSERT_OK(producer->begin());
              int sent = 0;
              while (sent < 100 && try_send_to(*producer, "t", {.key = "k", .value = value}))
                ++sent;
              EXPECT_EQ(sent, 16);
              EXPECT_FALSE(try_send(*producer, {"t", 0}, {.value = std::string(20'000, 'v')}));
              ASSERT_OK(producer->abort());
            }},
    CostRow{"Subscribe",
            {2, 2, 2, 2},
            {2, 2, 2, 20},
            {1, 1, 1, 1},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              w.restart_count();
              ASSERT_OK(Consumer::subscribe(backend, {"t"}, {.group = "new"}));
            }},
    CostRow{"OpenConsumerOfANewGroup",
            {2, 2, 2, 2},
            {1, 1, 1, 1},
            {1, 1, 1, 1},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              w.restart_count();
              ASSERT_OK(Consumer::open(backend, {{"t", 0}}, {.group = "new"}));
            }},
    CostRow{"DestroyProducerWithLingeringRecords",
            {0, 0, 0, 0},
            {1, 1, 1, 1},
            {1, 1, 1, 1},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              auto producer = Producer::open(backend, {.linger_ms = kUnlimited}).value();
              const Offset end = w.log().offsets().log_end;
              ASSERT_OK(producer->send({"t", 0}, {.key = "k", .value = "v"}));
              w.restart_count();
              producer.reset();
              EXPECT_EQ(w.log().offsets().log_end, end + 1);
            }},
    CostRow{"PollAfterAbortedOffsets",
            {2, 2, 2, 2},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              const auto producer = Producer::open(backend, {.transactional_id = "p"}).value();
              const auto consumer = Consumer::open(backend, {{"t", 0}}, {.group = "g"}).value();
              ASSERT_FALSE(consumer->poll().value().empty());
              ASSERT_OK(producer->begin());
              ASSERT_OK(producer->send_offsets("g", consumer->positions()));
              ASSERT_OK(producer->abort());
              w.restart_count();
              EXPECT_ERROR(ErrorCode::kInvalidTxnState, consumer->poll());
            }},
    CostRow{"PrepareAndComplete",
            {0, 0, 0, 0},
            {2, 2, 2, 2},
            {5, 5, 5, 5},
            [](CostWorld& w) {
              const auto producer =
                  Producer::open(w.open_backend(), {.transactional_id = "p", .two_phase = true})
                      .value();
              w.restart_count();
              ASSERT_OK(producer->begin());
              ASSERT_OK(producer->send({"t", 0}, {.key = "k", .value = "v"}));
              ASSERT_OK(producer->complete(producer->prepare().value()));
            }},
    CostRow{"AbortTransaction",
            {0, 0, 0, 0},
            {2, 2, 2, 2},
            {6, 6, 6, 6},
            [](CostWorld& w) { run_transaction(w, false); }},
    CostRow{"CommitAndRemoveOffsets",
            {1, 1, 1, 1},
            {1, 1, 1, 1},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              w.restart_count();
              ASSERT_OK(backend.offsets->commit("g", {{{"t", 0}, 1}}));
              ASSERT_OK(backend.offsets->offsets("g"));
              ASSERT_OK(backend.offsets->groups());
              ASSERT_OK(backend.offsets->expire());
              ASSERT_OK(backend.offsets->remove("g"));
            }},
    CostRow{"ConsumerPoll",
            {150, 150, 150, 150},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              const auto consumer =
                  Consumer::open({w.machine().shared_store()}, {{"t", 0}}, {.bytes_max = 70'000})
                      .value();
              ASSERT_OK(consumer->seek({"t", 0}, w.end() / 2));
              EXPECT_FALSE(consumer->poll().value().empty());
            }},
    CostRow{"SeekThatLowersAStart",
            {1, 1, 1, 1},
            {1, 1, 1, 1},
            {1, 1, 1, 1},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              const auto consumer = Consumer::open(backend, {{"t", 0}}, {.group = "g"}).value();
              ASSERT_OK(consumer->seek({"t", 0}, w.end() / 2));
              ASSERT_OK(consumer->poll());
              w.restart_count();
              ASSERT_OK(consumer->seek({"t", 0}, 0));
              EXPECT_EQ(backend.offsets->offsets("g").value().at(0).offset, 0);
            }},
    CostRow{"OpenReadOnly",
            {100, 100, 110, 150},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              const std::shared_ptr<Io> io(&w.machine().io(), [](Io*) {});
              const auto store = ReadOnlyStore::open({.data_dirs = {"/a", "/b"}, .io = io}).value();
              ASSERT_OK(store->open_log({"t", 0}));
            }},
    CostRow{"ReadOnlyTail",
            {300, 300, 300, 300},
            {0, 0, 0, 0},
            {0, 0, 0, 0},
            [](CostWorld& w) {
              const std::shared_ptr<Io> io(&w.machine().io(), [](Io*) {});
              const auto store = ReadOnlyStore::open({.data_dirs = {"/a", "/b"}, .io = io}).value();
              const auto log = store->open_log({"t", 0}).value();
              w.restart_count();
              ASSERT_OK(log->refresh());
              ASSERT_OK(log->read({w.end() - 1, Isolation::kReadUncommitted},
                                  [](const RecordView&) { return true; }));
            }},
};

constexpr std::array kCoordinatorCalls{
    CostRow{"BeginWriteAndEnd",
            {0, 0, 0, 0},
            {2, 2, 2, 2},
            {4, 4, 4, 4},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              const TransactionalProducer producer{
                  "p", backend.coordinator->init_producer({"p"}).value()};
              w.restart_count();
              ASSERT_OK(backend.coordinator->begin_write(producer, {"t", 0}, 0));
              ASSERT_OK(backend.coordinator->verify(producer, {{"t", 0}}));
              ASSERT_OK(backend.coordinator->end(producer, {.until_complete = true}));
            }},
    CostRow{"AddForceAbortAndClose",
            {1, 1, 1, 1},
            {2, 2, 2, 2},
            {13, 13, 13, 13},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              const TransactionalProducer producer{
                  "p", backend.coordinator->init_producer({"p"}).value()};
              w.restart_count();
              ASSERT_OK(backend.coordinator->add_partitions(producer, {{"t", 0}}));
              ASSERT_OK(backend.coordinator->add_offsets(producer, "g"));
              ASSERT_OK(backend.coordinator->force_abort("p"));
              backend.coordinator->forget_absent("t");
              ASSERT_OK(backend.coordinator->close());
            }},
    CostRow{"EndInterruptedTransaction",
            {2, 2, 2, 2},
            {1, 1, 1, 1},
            {3, 3, 3, 3},
            [](CostWorld& w) {
              {
                const auto producer =
                    Producer::open(w.open_backend(), {.transactional_id = "p"}).value();
                ASSERT_OK(producer->begin());
                ASSERT_OK(producer->send({"t", 0}, {.key = "k", .value = "v"}));
                ASSERT_OK(producer->flush());
                w.machine().disk().kill(1);
              }
              w.start();
              w.restart_count();
              TransactionRecovery recovery(w.machine().shared_store());
              for (const TopicPartition& name : w.names())
                recovery.inspect(*w.store().find_log(name).value());
              EXPECT_EQ(recovery.finish().value().ended.size(), 1U);
            }},
    CostRow{"GuardInterruptedTransaction",
            {800, 800, 820, 1090},
            {19, 19, 19, 19},
            {31, 31, 31, 31},
            [](CostWorld& w) {
              w.machine().options().commit = CommitStrategy::kSharedJournal;
              w.machine().options().journal_bytes_max = 64 << 10;
              w.start();
              {
                const auto producer =
                    Producer::open(w.open_backend(), {.transactional_id = "p"}).value();
                ASSERT_OK(producer->begin());
                ASSERT_OK(producer->send({"t", 0}, {.key = "k", .value = "v"}));
                ASSERT_OK(producer->flush());
                w.machine().disk().kill(1);
              }
              w.machine().options().commit = CommitStrategy::kPerLog;
              w.machine().options().maintenance = true;
              w.restart_count();
              ASSERT_OK(w.machine().start({"/a", "/b"}));
              ASSERT_OK(w.store().open_log({"t", 0}));
              EXPECT_EQ(w.machine().paths_with(".transactions/").size(), 2U);
              ASSERT_OK(w.open_backend().coordinator->close());
            }},
    CostRow{"CloseAfterACrash",
            {3, 3, 3, 3},
            {9, 10, 15, 72},
            {23, 23, 23, 23},
            [](CostWorld& w) {
              ASSERT_OK(w.open_backend().coordinator->init_producer({"p", 60'000}));
              ASSERT_OK(w.machine().start({"/a", "/b"}));
              static_cast<void>(w.store().open_logs(nullptr));
              w.restart_count();
              ASSERT_OK(w.store().close());
              EXPECT_TRUE(w.machine().paths_with(".transactions/").empty());
            }},
    CostRow{"RefuseAndDeleteALostLog",
            {0, 0, 0, 0},
            {1, 1, 1, 3},
            {4, 4, 4, 4},
            [](CostWorld& w) {
              const std::string directory = w.store().find_log({"t", 0}).value()->directory();
              ASSERT_OK(w.store().close());
              w.machine().rename(directory, "/lost");
              ASSERT_OK(w.machine().start({"/a", "/b"}));
              w.restart_count();
              EXPECT_ERROR(ErrorCode::kDamaged, w.store().open_log({"t", 0}));
              ASSERT_OK(w.store().delete_log({"t", 0}));
            }},
    CostRow{"StoreAndForgetGroup",
            {1, 1, 1, 1},
            {1, 1, 1, 1},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              w.restart_count();
              ASSERT_OK(backend.offsets->store_group({"g"}));
              ASSERT_OK(backend.offsets->stored_groups());
              ASSERT_OK(backend.offsets->group_type("g"));
              ASSERT_OK(backend.offsets->other_groups(0));
              ASSERT_OK(backend.offsets->forget_group("g"));
            }},
    CostRow{
        "ChangeALargeConsumerGroup",
        {0, 0, 0, 0},
        {1, 1, 1, 1},
        {1, 1, 1, 1},
        [](CostWorld& w) {
          const Backend backend = w.open_backend();
          ConsumerGroupRecords group{"g", {{GroupRecordType::kGroup, "", std::string(7, 0)}}, true};
          for (int i = 0; i < 200; ++i)
            group.records.push_back(
                {GroupRecordType::kMemberTarget, std::to_string(i), std::string{0, 0, 1, 0}});
          ASSERT_OK(backend.offsets->store_consumer_group(group));
          ASSERT_OK(backend.offsets->consumer_groups(0));
          w.restart_count();
          ASSERT_OK(backend.offsets->store_consumer_group({"g", {group.records.back()}}));
        }},
    CostRow{"ConsumerCommitAndRemoveTopic",
            {70, 70, 70, 70},
            {1, 1, 1, 1},
            {2, 2, 2, 2},
            [](CostWorld& w) {
              const Backend backend = w.open_backend();
              const auto consumer = Consumer::open(backend, {{"t", 0}}, {.group = "g"}).value();
              w.restart_count();
              ASSERT_OK(consumer->seek({"t", 0}, 1));
              ASSERT_OK(consumer->commit());
              ASSERT_OK(backend.offsets->stable_offsets("g"));
              EXPECT_EQ(backend.offsets->remove_topic("t").value(), 1U);
            }},
};

}  // namespace

std::vector<CostRow> transaction_rows() {
  std::vector<CostRow> rows(kClientCalls.begin(), kClientCalls.end());
  rows.insert(rows.end(), kCoordinatorCalls.begin(), kCoordinatorCalls.end());
  return rows;
}

}  // namespace oncelog::testing
