// Checks the stores that have prepared transactions, before and after their completion.
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/oncelog.h"

#include "tests/compat/stores.h"

namespace oncelog::compat {
namespace {

constexpr const char* kOrdersId = "b3JkZXJzLXRvcGljLWlkIQ";  // "orders-topic-id!" in base64
constexpr const char* kGroup = "billing";

/// A group in epoch 2, whose one member subscribes to orders and owns its partition 0.
ConsumerGroupRecords consumer_group() {
  using std::string_literals::operator""s;
  const std::string version = "\0\0"s;
  const std::string epoch = "\0\0\0\2"s;
  const std::string no_tags = "\0"s;
  const std::string partitions = "\2orders-topic-id!\2\0\0\0\0"s + no_tags;
  // No instance id or rack; client id, host and topics; no pattern; 60,000 ms; no assignor; tag 0.
  const std::string member = "\0\0\7client\5host\2\7orders\0\0\0\xea\x60\0\1\0\1\0"s;
  // The previous epoch is 1, the state is stable, and no partition is being revoked.
  const std::string assignment = epoch + "\0\0\0\1\0"s + partitions + "\1";
  return {.group = kGroup,
          .records = {{GroupRecordType::kGroup, "", version + epoch + no_tags},
                      {GroupRecordType::kMember, "m", version + member},
                      {GroupRecordType::kTarget, "", version + epoch + no_tags},
                      {GroupRecordType::kMemberTarget, "m", version + partitions + no_tags},
                      {GroupRecordType::kMemberAssignment, "m", version + assignment + no_tags}},
          .is_complete = true};
}

Status check_integrity(Log& log) {
  ONCELOG_TRY_ASSIGN(const LogState state, log.state());
  ONCELOG_TRY_ASSIGN(const ScrubReport report, log.scrub());
  for (const auto& finding : report.findings)
    ADD_FAILURE() << to_string(finding);
  EXPECT_TRUE(std::cmp_equal(report.segments, state.segments.size() - 1)) << log.directory();
  return log.integrity();
}

/// Opens the store and all its logs. After a clean close, no derived file may be rejected.
Result<Backend> open_intact(const PreparedStore& kind) {
  ONCELOG_TRY_ASSIGN(const auto store, Store::open({.data_dirs = {kind.data_dir},
                                                    .background = false,
                                                    .cluster_id = "Y29tcGF0LWNsdXN0ZXIhIQ",
                                                    .node_id = 1,
                                                    .commit = kind.commit,
                                                    .journal_bytes_max = 256 << 10,
                                                    .must_exist = true,
                                                    .verify_identity = kind.is_member,
                                                    .sets_aside_corrupt_journal = kind.is_member}));
  std::vector<OpenOutcome> outcomes = store->open_logs_with({.sole_writer = kind.is_member});
  EXPECT_EQ(outcomes.size(), 5U);
  for (OpenOutcome& outcome : outcomes) {
    ONCELOG_TRY_ASSIGN(const auto log, std::move(outcome.log));
    const RecoveryReport& report = log->recovery_report();
    EXPECT_TRUE(!kind.is_closed || (report.sidecar_used && report.rebuilt.empty()))
        << log->directory() << ": " << to_string(report);
    ONCELOG_TRY(check_integrity(*log));
  }
  ONCELOG_TRY_ASSIGN(const auto offsets, OffsetStore::open(store, {.partitions = 1}));
  ONCELOG_TRY_ASSIGN(const auto coordinator,
                     TransactionCoordinator::open(store, {.partitions = 1}));
  return Backend{store, coordinator, offsets};
}

Status close_components(const Backend& backend) {
  ONCELOG_TRY(backend.coordinator->close());
  return backend.store->close();
}

Status check_records(Store& store, const std::string& topic, const std::string& expected) {
  ONCELOG_TRY_ASSIGN(const auto log, store.find_log({topic, 0}));
  ONCELOG_TRY_ASSIGN(const std::string records, committed_records(*log));
  EXPECT_EQ(records, expected) << topic;
  return {};
}

Status check_orders(Store& store, const std::string& completed) {
  ONCELOG_TRY(check_records(store, "orders", "0:k=epoch1 4:k=epoch3 8:k=plain " + completed));
  ONCELOG_TRY_ASSIGN(const auto log, store.find_log({"orders", 0}));
  EXPECT_EQ(log->topic_id(), kOrdersId);
  EXPECT_EQ(log->options().retention_ms, -1);
  ONCELOG_TRY_ASSIGN(const LogState state, log->state());
  std::string epochs;
  for (const LeaderEpochInfo& entry : state.leader_epochs)
    epochs += std::to_string(entry.epoch) + '@' + std::to_string(entry.start_offset) + ' ';
  EXPECT_EQ(epochs, "1@0 3@4 ");
  return {};
}

Status check_group(OffsetStore& store, const std::string& expected_offset) {
  ONCELOG_TRY_ASSIGN(const auto groups, store.consumer_groups(0));
  EXPECT_EQ(groups, std::vector{consumer_group()});
  ONCELOG_TRY_ASSIGN(const auto offsets, store.offsets(kGroup));
  std::string found;
  for (const GroupOffset& offset : offsets) {
    EXPECT_EQ(offset.topic_id, kOrdersId);
    found += std::to_string(offset.offset) + (offset.pending ? " pending" : "");
  }
  EXPECT_EQ(found, expected_offset);
  return {};
}

Status check_deleted_record_is_reported(const Backend& backend) {
  ONCELOG_TRY_ASSIGN(const auto consumer,
                     Consumer::open(backend, {{"payments", 0}}, {.fail_on_data_loss = true}));
  ONCELOG_TRY(consumer->seek({"payments", 0}, 0));
  const auto polled = consumer->poll();
  if (polled.ok()) return make_error(ErrorCode::kDamaged, "payments has a record at offset 0");
  EXPECT_EQ(polled.error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(polled.error().offset, 1);
  return {};
}

Status complete(const Backend& backend, const std::string& id, const PreparedToken& token) {
  ONCELOG_TRY_ASSIGN(const TransactionInfo info, backend.coordinator->describe(id));
  EXPECT_TRUE(info.prepared) << id;
  ONCELOG_TRY_ASSIGN(
      const auto producer,
      Producer::open(backend, {.transactional_id = id, .two_phase = true, .keep_prepared = true}));
  return producer->complete(token);
}

Status check_and_complete(const PreparedStore& kind) {
  ONCELOG_TRY_ASSIGN(const Backend backend, open_intact(kind));
  ONCELOG_TRY(check_orders(*backend.store, ""));
  ONCELOG_TRY(check_records(*backend.store, "payments", "1:k=plain "));
  ONCELOG_TRY(check_records(*backend.store, "accounts", "1:b=1 6:a=2 7:c=null 11:d=1 "));
  ONCELOG_TRY(check_group(*backend.offsets, "1 pending"));
  ONCELOG_TRY(check_deleted_record_is_reported(backend));

  PreparedToken token;
  std::ifstream(kind.data_dir + ".token") >> token.id >> token.epoch;
  ONCELOG_TRY(complete(backend, "payments", token));
  ONCELOG_TRY(complete(backend, "orders", {}));
  ONCELOG_TRY_ASSIGN(const auto accounts, backend.store->find_log({"accounts", 0}));
  ONCELOG_TRY(accounts->compact().status());
  return close_components(backend);
}

/// The tombstone has expired, because the archive's compaction ran on a simulated clock in 2023.
Status check_completed(const PreparedStore& kind) {
  ONCELOG_TRY_ASSIGN(const Backend backend, open_intact(kind));
  ONCELOG_TRY(check_orders(*backend.store, "10:k=prepared "));
  ONCELOG_TRY(check_records(*backend.store, "payments", "1:k=plain 2:k=prepared "));
  ONCELOG_TRY(check_records(*backend.store, "accounts", "1:b=1 6:a=2 11:d=1 "));
  ONCELOG_TRY(check_group(*backend.offsets, "5"));
  ONCELOG_TRY_ASSIGN(const auto orders, backend.store->find_log({"orders", 0}));
  EXPECT_EQ(orders->offsets().last_stable, 13);
  return close_components(backend);
}

}  // namespace

Status check_prepared_store(const PreparedStore& kind) {
  SCOPED_TRACE(kind.data_dir);
  ONCELOG_TRY(check_and_complete(kind));
  return check_completed(kind);
}

}  // namespace oncelog::compat
