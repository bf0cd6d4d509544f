// Transactions through the C API: with a producer, with the coordinator, and with plain markers.
#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

oncelog_buffer* transactional_batch(const oncelog_identity& identity) {
  return batch_of({"a"}, {.flags = ONCELOG_BATCH_TRANSACTIONAL,
                          .producer_id = identity.producer_id,
                          .producer_epoch = identity.producer_epoch});
}

TEST_F(CApi, AProducerCommitsRecordsAndOffsetsAtomically) {
  const auto write = [&](const char* value, std::int64_t position) {
    const auto record = sized<oncelog_record>({.value = bytes_of(value)});
    ONCELOG_EXPECT_OK(oncelog_producer_begin(producer_));
    ONCELOG_EXPECT_OK(oncelog_producer_send(producer_, log_, &record));
    ONCELOG_EXPECT_OK(oncelog_producer_send_offset(producer_, "g", "input", 0, position));
    ONCELOG_EXPECT_OK(oncelog_producer_flush(producer_));
  };
  std::int64_t offset = 0;
  open_producer();
  write("aborted", 1);
  ONCELOG_EXPECT_OK(oncelog_producer_abort(producer_));
  write("committed", 2);
  ONCELOG_EXPECT_OK(oncelog_producer_commit(producer_));
  write("open", 3);
  EXPECT_EQ(code_of(oncelog_offsets_get(offsets_, "g", "input", 0, &offset)),
            ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT);

  reopen();
  open_producer();

  EXPECT_EQ(read(ONCELOG_READ_UNCOMMITTED), (Values{"aborted", "committed", "open"}));
  EXPECT_EQ(read(), Values{"committed"});
  ONCELOG_EXPECT_OK(oncelog_offsets_get(offsets_, "g", "input", 0, &offset));
  EXPECT_EQ(offset, 2);
}

TEST_F(CApi, GroupOffsetsAreKeptPerPartition) {
  std::int64_t offset = 0;
  open_producer();

  ONCELOG_EXPECT_OK(oncelog_offsets_commit(offsets_, "g", "t", 1, 42));

  ONCELOG_EXPECT_OK(oncelog_offsets_get(offsets_, "g", "t", 1, &offset));
  EXPECT_EQ(offset, 42);
  ONCELOG_EXPECT_OK(oncelog_offsets_get(offsets_, "g", "t", 0, &offset));
  EXPECT_EQ(offset, -1);
}

TEST_F(CApi, TheCoordinatorRunsAVersion1TransactionAndFencesTheEarlierProducer) {
  open_producer();
  auto identity = sized<oncelog_identity>();
  std::int64_t guard = 0;
  ONCELOG_EXPECT_OK(
      oncelog_coordinator_init_producer(coordinator_, "p", 900'000, nullptr, &identity));
  const oncelog_identity first = identity;
  identity.transaction_version = 1;

  EXPECT_EQ(code_of(oncelog_coordinator_begin_write(coordinator_, "p", &identity, log_, 0, &guard)),
            ONCELOG_ERR_TRANSACTION_ABORTABLE);
  ONCELOG_EXPECT_OK(oncelog_coordinator_add_partition(coordinator_, "p", &identity, log_));
  ONCELOG_EXPECT_OK(oncelog_coordinator_begin_write(coordinator_, "p", &identity, log_, 0, &guard));
  EXPECT_EQ(append(transactional_batch(identity), {.guard = guard}), ONCELOG_OK);
  ONCELOG_EXPECT_OK(
      oncelog_coordinator_end(coordinator_, "p", &identity, ONCELOG_COMMIT, &identity));
  ONCELOG_EXPECT_OK(
      oncelog_log_wait_async(log_, 0, ONCELOG_READ_COMMITTED, Completions::on_status, &done_));
  poll_for_completions(1);

  EXPECT_EQ(read(), Values{"a"});
  EXPECT_EQ(identity.producer_epoch, first.producer_epoch);
  EXPECT_EQ(identity.transaction_version, 1);
  ONCELOG_EXPECT_OK(oncelog_producer_begin(producer_));
  EXPECT_EQ(code_of(oncelog_producer_send_offset(producer_, "g", "t", 0, 1)),
            ONCELOG_ERR_PRODUCER_FENCED);
  ONCELOG_EXPECT_OK(oncelog_coordinator_close(coordinator_));
  EXPECT_EQ(code_of(oncelog_coordinator_add_partition(coordinator_, "p", &identity, log_)),
            ONCELOG_ERR_NOT_COORDINATOR);
}

TEST_F(CApi, TheCoordinatorAbortsAsynchronously) {
  open_producer();
  ONCELOG_EXPECT_OK(oncelog_coordinator_init_producer_async(coordinator_, "q", 900'000, nullptr,
                                                            Completions::on_identity, &done_));
  poll_for_completions(1);
  const oncelog_identity identity = done_.identity;
  ONCELOG_EXPECT_OK(oncelog_coordinator_add_partition_async(coordinator_, "q", &identity, log_,
                                                            Completions::on_status, &done_));
  poll_for_completions(2);
  ONCELOG_EXPECT_OK(oncelog_coordinator_begin_write_async(coordinator_, "q", &identity, log_, 0,
                                                          Completions::on_value, &done_));
  poll_for_completions(3);
  EXPECT_EQ(append(transactional_batch(identity), {.guard = done_.values.at(0)}), ONCELOG_OK);

  ONCELOG_EXPECT_OK(oncelog_coordinator_end_async(coordinator_, "q", &identity, ONCELOG_ABORT,
                                                  Completions::on_identity, &done_));
  ONCELOG_EXPECT_OK(
      oncelog_log_wait_async(log_, 0, ONCELOG_READ_COMMITTED, Completions::on_status, &done_));
  poll_for_completions(5);

  EXPECT_EQ(done_.codes, std::vector<int>(5, ONCELOG_OK));
  EXPECT_EQ(done_.identity.producer_epoch, identity.producer_epoch + 1);
  EXPECT_EQ(read(), Values{});
  std::int64_t producer_id = -1;
  std::int64_t first_offset = -1;
  ONCELOG_EXPECT_OK(oncelog_page_aborted(page_, 0, &producer_id, &first_offset));
  EXPECT_EQ(producer_id, identity.producer_id);
  EXPECT_EQ(first_offset, 0);
}

TEST_F(CApi, AnExternalCoordinatorVerifiesAndWritesMarkers) {
  ONCELOG_EXPECT_OK(
      oncelog_log_configure(log_, config({{"transaction.partition.verification.enable", "true"}})));
  const auto identity = sized<oncelog_identity>({.producer_id = 7, .transaction_version = 1});
  std::int64_t guard = 0;
  oncelog_buffer* marker = nullptr;
  EXPECT_EQ(append(transactional_batch(identity)), ONCELOG_ERR_INVALID_TXN_STATE);
  ONCELOG_EXPECT_OK(oncelog_log_start_verification(log_, &identity, 0, &guard));
  EXPECT_EQ(append(transactional_batch(identity), {.guard = guard}), ONCELOG_OK);
  EXPECT_EQ(read(), Values{});

  ONCELOG_EXPECT_OK(oncelog_buffer_marker(&identity, ONCELOG_COMMIT, 0, &marker));
  EXPECT_EQ(append(marker, {.origin = ONCELOG_ORIGIN_COORDINATOR}), ONCELOG_OK);

  EXPECT_EQ(read(), Values{"a"});
  auto batch = sized<oncelog_batch>();
  ONCELOG_EXPECT_OK(oncelog_page_batch(page_, 1, &batch));
  EXPECT_NE(batch.flags & ONCELOG_BATCH_CONTROL, 0U);
}

TEST_F(CApi, ANotedRefusalHoldsBackTheNextSequence) {
  const auto identity = sized<oncelog_identity>({.producer_id = 7});
  ONCELOG_EXPECT_OK(oncelog_log_note_refusal(log_, &identity, INT32_MAX));  // 0 follows it
  std::int64_t guard = 0;
  ONCELOG_EXPECT_OK(oncelog_log_start_verification(log_, &identity, 0, &guard));

  EXPECT_EQ(append(transactional_batch(identity), {.guard = guard}),
            ONCELOG_ERR_OUT_OF_ORDER_SEQUENCE);
}

TEST_F(CApi, AMarkerIsCheckedUnderTheVersionOfItsIdentity) {
  auto identity = sized<oncelog_identity>({.producer_id = 7});
  ONCELOG_EXPECT_OK(
      oncelog_log_start_verification_async(log_, &identity, 0, Completions::on_value, &done_));
  poll_for_completions(1);
  ASSERT_EQ(append(transactional_batch(identity), {.guard = done_.values.at(0)}), ONCELOG_OK);
  const auto commit = [&] {
    oncelog_buffer* marker = nullptr;
    ONCELOG_EXPECT_OK(oncelog_buffer_marker(&identity, ONCELOG_COMMIT, 0, &marker));
    return append(marker, {.origin = ONCELOG_ORIGIN_COORDINATOR});
  };

  EXPECT_EQ(commit(), ONCELOG_ERR_INVALID_PRODUCER_EPOCH)
      << "a late marker of the last transaction";
  ++identity.producer_epoch;
  EXPECT_EQ(commit(), ONCELOG_OK);
}

}  // namespace
}  // namespace oncelog::test::c
