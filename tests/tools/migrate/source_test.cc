// How `migrate` reads and refuses a source. --to-files makes the result visible without a cluster.
#include <cstdlib>

#include "oncelog/inspect.h"

#include "tests/support/golden.h"
#include "tests/tools/migrate/source_fixture.h"
#include "tools/common/system_files.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

namespace oncelog::tools {
namespace {

class MigrationSource : public SourceFixture {
 protected:
  static Buffer in_transaction(ProducerId id, const char* value) {
    return testing::make_batch(
        {.producer_id = id, .epoch = 0, .sequence = 0, .transactional = true, .value = value});
  }

  void append_internal(const std::string& topic, const RecordBatchOptions& options,
                       const RecordInput& record) const {
    RecordBatchBuilder batch(options);
    batch.add(record);
    append_bytes(segment(text("data/{}-0", topic)), std::move(batch).finish().bytes());
  }

  void store_transaction(ProducerId id, TransactionState state, ProducerEpoch epoch = 1) const {
    TxnLogValue value;
    value.version = 1;
    value.client_transaction_version = 2;
    value.producer_id = id;
    value.producer_epoch = epoch;
    value.state = state;
    value.topics = std::vector<TxnLogValue::Topic>{{"t", {0}, {}}};
    append_internal("__transaction_state", {.base_offset = id},
                    {1, encode_txn_log_key(text("app{}", id)), encode_txn_log_value(value)});
  }

  /// A negative `offset` writes a tombstone.
  void store_offset(const RecordBatchOptions& options, const char* group, Offset offset) const {
    OffsetLogKey key;
    key.group = group;
    key.partition = {"t", 0};
    OffsetLogValue value;
    value.offset = offset;
    const std::string key_bytes = encode_offset_log_key(key);
    const std::string value_bytes = encode_offset_log_value(value);
    RecordInput record{1, key_bytes};
    if (offset >= 0) record.value = value_bytes;
    append_internal("__consumer_offsets", options, record);
  }
};

TEST_F(MigrationSource, EndsOpenTransactionsAsTheirCoordinatorDecided) {
  append(0, in_transaction(0, "undecided"));
  append(1, in_transaction(1, "committing"));
  append(2, in_transaction(2, "aborting"));
  append(3, testing::make_batch({.value = "plain"}));
  store_transaction(0, TransactionState::kOngoing, 0);
  store_transaction(1, TransactionState::kPrepareCommit);
  store_transaction(2, TransactionState::kPrepareAbort);

  expect_failure("migrate @data --to-files @out", 2, "undecided transaction of producer 0 (app0)");
  run("migrate @data --to-files @out --skip-undecided");

  EXPECT_EQ(committed("out/data/t-0"), "committing0\nplain0\n");
}

// A power loss can leave the previous transaction's decision as the coordinator's last record.
TEST_F(MigrationSource, DoesNotApplyADecisionToTheNextTransaction) {
  append(0, in_transaction(0, "next"));
  store_transaction(0, TransactionState::kPrepareCommit, 0);

  expect_failure("migrate @data --to-files @out", 2, "undecided transaction");
}

TEST_F(MigrationSource, RenumbersOnlyLowProducerIdsAndResetsLeaderEpochs) {
  constexpr ProducerId kHigh = ProducerId{1} << 40;
  append(0, testing::make_batch({.producer_id = kHigh - 1, .epoch = 0, .sequence = 0}));
  append(1, testing::make_batch({.producer_id = kHigh, .epoch = 0, .sequence = 0}));

  run("migrate @data --to-files @out");

  const auto io = system_io().value();
  const LogState state = PartitionInspector::open(io->files(), at("out/data/t-0"))->state().value();
  EXPECT_EQ(state.producers.at(0).producer_id, kHigh);
  EXPECT_GE(state.producers.at(1).producer_id, ProducerId{1} << 52);
  ASSERT_EQ(state.leader_epochs.size(), 1U);
  EXPECT_EQ(state.leader_epochs.at(0).epoch, 0);
}

TEST_F(MigrationSource, IgnoresDeletedAndUndecidedGroupOffsets) {
  append(0, testing::make_batch({.count = 5}));
  store_offset({.base_offset = 0}, "kept", 1);
  store_offset({.base_offset = 1}, "deleted", 2);
  store_offset({.producer = {4, 0}, .base_sequence = 0, .transactional = true, .base_offset = 2},
               "kept", 3);
  store_offset({.base_offset = 3}, "deleted", -1);

  expect_failure("migrate @data --to-files @out", 2, "__consumer_offsets-0: an undecided");
  run("migrate @data --to-files @out --skip-undecided");

  EXPECT_EQ(read_text_file(at("out/group-offsets.csv")).value(), "\"kept\",t,0,1\n");
}

TEST_F(MigrationSource, LeavesOutAGroupThatCannotBeSetOnlyOnRequest) {
  append(0, testing::make_batch({.count = 5}));
  store_offset({.base_offset = 0}, "", 1);
  store_offset({.base_offset = 1}, "two\nlines", 2);
  store_offset({.base_offset = 2}, "kept", 3);

  expect_failure("migrate @data --to-files @out --dry-run --skip-group ''", 2, "two\\nlines");
  expect_failure("migrate @data --to-files @out --dry-run --skip-group 'two*'", 2, "group \"\"");
  run("migrate @data --to-files @out --skip-group '' --skip-group 'two*'");

  EXPECT_EQ(read_text_file(at("out/group-offsets.csv")).value(), "\"kept\",t,0,3\n");
}

TEST_F(MigrationSource, ReadsAJournalWithoutModifyingTheSource) {
  crash_with_journal();
  const auto before = contents("data");

  run("migrate @data --to-files @out");

  EXPECT_EQ(committed("out/data/t-0"), "a0\nb0\n");
  EXPECT_TRUE(contents("data") == before);
  std::filesystem::resize_file(segment("data/t-0"), 0);
  expect_failure("migrate @data --to-files @other", 1, "do not continue this log");
}

TEST_F(MigrationSource, DistinguishesATornWriteFromLostRecords) {
  append(0, testing::make_batch({}));
  append(1, testing::make_batch({}));
  std::filesystem::resize_file(segment("data/t-0"), 100);

  run("migrate @data --to-files @out");

  EXPECT_EQ(committed("out/data/t-0"), "v0\n");
  std::ofstream(at("data/replication-offset-checkpoint")) << "0\n1\nt 0 2\n";
  expect_failure("migrate @data --to-files @other", 1, "corrupt");
}

TEST_F(MigrationSource, RefusesCorruptionAndMissingPartitionsOfSelectedTopics) {
  test::copy_broker_directory(at("data"));
  std::fstream(segment("data/profiles-0")).seekp(30).put('!');
  std::filesystem::remove_all(at("data/orders-1"));

  expect_failure("migrate @data --to-files @out --topic 'p*'", 1, "00000000000000000000.log");
  expect_failure("migrate @data --to-files @out --topic orders", 2, "partitions of orders: 1");
  run("migrate @data --to-files @out --topic orders --partial");

  EXPECT_EQ(committed("out/data/orders-0"), "o2\no3\no4\no5\n");
  EXPECT_EQ(read_text_file(at("out/group-offsets.csv")).value(),
            "\"classic-group\",orders,0,5\n\"consumer-group\",orders,0,5\n\"transactional-group\","
            "orders,0,4\n");
}

TEST_F(MigrationSource, RefusesAMissingSegment) {
  append(0, testing::make_batch({}));
  append(2, testing::make_batch({}), 2);
  std::ofstream(at("data/oncelog.topics"))
      << R"({"version":1,"topics":[{"name":"t","partitions":1}]})";

  expect_failure("migrate @data --to-files @out", 2, "no batch at offset 1");
}

TEST_F(MigrationSource, NeverLeavesOutAnUnreachablePartition) {
  append(0, testing::make_batch({}));
  std::filesystem::create_symlink(at("unmounted"), at("data/t-1"));

  expect_failure("migrate @data --to-files @out", 2, "t-1");
  expect_failure("checkpoint @data @out", 2, "t-1");
}

TEST_F(MigrationSource, RejectsWrongUsage) {
  append(0, testing::make_batch({}));

  expect_failure("migrate @data", 2, "either --to or --to-files");
  expect_failure("migrate @data --to-files @data/out", 2, "outside the source");
  expect_failure("migrate @data/t-0 --to-files @out", 2, "not a data directory");
  expect_failure("migrate @data --to-files @out --topic typo", 2, "no topic of the source matches");
  expect_failure("migrate @data --to-files @out --topic-config x", 2, "NAME=VALUE");
  expect_failure("migrate @data --to-files @out --transactions", 2, "need --to");
  run("migrate @data --to-files @out --no-transactions --dry-run");
  expect_failure("migrate @data -X isolation.level=read_uncommitted", 2, "cannot be overridden");
}

TEST_F(MigrationSource, NeedsLibrdkafkaOnlyForACluster) {
  append(0, testing::make_batch({}));
  ::setenv("ONCELOG_LIBRDKAFKA", at("missing.so").c_str(), 1);  // NOLINT(concurrency-mt-unsafe)

  expect_failure("migrate @data --to ,", 2, "apt install librdkafka1");
  run("migrate @data --to-files @out");

  ::unsetenv("ONCELOG_LIBRDKAFKA");  // NOLINT(concurrency-mt-unsafe)
}

}  // namespace
}  // namespace oncelog::tools
