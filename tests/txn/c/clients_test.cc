// Consumers, the offsets of sent records, and arrays of group offsets in the C API.
#include <array>
#include <thread>

#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

using Codes = std::vector<int>;
using Offsets = std::vector<std::int64_t>;

class CClients : public CApi {
 protected:
  void open_lingering_producer() {
    open_producer();
    oncelog_producer_free(producer_);
    const Settings settings{{"transactional.id", "p"}, {"linger.ms", "2000000000"}};
    ONCELOG_EXPECT_OK(oncelog_producer_open(coordinator_, offsets_, config(settings), &producer_));
    ONCELOG_EXPECT_OK(oncelog_producer_begin(producer_));
  }
  int send(oncelog_record record = {}) {
    record = sized(record);
    return code_of(oncelog_producer_send_with_callback(producer_, log_, &record,
                                                       Completions::on_value, &done_));
  }
  std::size_t poll(std::int64_t timeout_ms = 0) {
    std::size_t count = SIZE_MAX;
    ONCELOG_EXPECT_OK(oncelog_consumer_poll(consumer_, timeout_ms, &count));
    return count;
  }
};

TEST_F(CClients, BufferedRecordsReportTheirOffsetsWhenTheyAreSent) {
  open_lingering_producer();
  EXPECT_EQ(send(), ONCELOG_OK);
  EXPECT_EQ(send(), ONCELOG_OK);
  EXPECT_EQ(done_.values, Offsets{});
  const auto record = sized<oncelog_record>();
  std::int64_t offset = -1;

  ONCELOG_EXPECT_OK(oncelog_producer_send_and_wait(producer_, log_, &record, &offset));

  EXPECT_EQ(done_.values, (Offsets{0, 1}));
  EXPECT_EQ(offset, 2);
}

TEST_F(CClients, AConsumerCommitsOneRecordOfALimitedPollAndRewindsToIt) {
  open_lingering_producer();
  open_consumer({{"group.id", "g"}, {"max.poll.records", "2"}, {"fetch.max.bytes", "100000"}});
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(send(), ONCELOG_OK);
  ONCELOG_EXPECT_OK(oncelog_producer_commit(producer_));
  EXPECT_EQ(poll(), 2U);
  auto record = sized<oncelog_record>();

  ONCELOG_EXPECT_OK(oncelog_consumer_commit_offset(consumer_, "t", 0, 1));
  ONCELOG_EXPECT_OK(oncelog_consumer_record(consumer_, 1, &record, nullptr));
  ONCELOG_EXPECT_OK(oncelog_consumer_rewind(consumer_));

  EXPECT_EQ(poll(), 2U);
  ONCELOG_EXPECT_OK(oncelog_consumer_record(consumer_, 0, &record, nullptr));
  EXPECT_EQ(record.offset, 1);
  EXPECT_EQ(code_of(oncelog_consumer_commit_offset(consumer_, "t", 0, -1)),
            ONCELOG_ERR_INVALID_ARGUMENT);
  EXPECT_EQ(code_of(oncelog_producer_send_position_at(producer_, consumer_, "u", 0, 1)),
            ONCELOG_ERR_NOT_FOUND);
}

TEST_F(CClients, TheNextProducerCompletesAPreparedTransaction) {
  open_producer();
  open_consumer();
  const auto replace_producer = [&] {
    oncelog_producer_free(producer_);
    const Settings settings{{"transactional.id", "p"},
                            {"transaction.two.phase.commit.enable", "true"}};
    ONCELOG_EXPECT_OK(oncelog_producer_open(coordinator_, offsets_, config(settings), &producer_));
  };
  replace_producer();
  ONCELOG_EXPECT_OK(oncelog_producer_complete(producer_, -1, -1));
  ONCELOG_EXPECT_OK(oncelog_producer_begin(producer_));
  EXPECT_EQ(send(), ONCELOG_OK);
  std::int64_t id = -1;
  std::int32_t epoch = -1;
  ONCELOG_EXPECT_OK(oncelog_producer_prepare(producer_, &id, &epoch));
  replace_producer();

  EXPECT_NE(code_of(oncelog_producer_complete(producer_, id, epoch + 65536)), ONCELOG_OK);
  EXPECT_EQ(poll(), 0U);
  ONCELOG_EXPECT_OK(oncelog_producer_complete(producer_, id, epoch));
  EXPECT_EQ(poll(), 1U);
}

TEST_F(CClients, TheCallbackOfARecordRunsOnceHoweverItFails) {
  open_lingering_producer();

  EXPECT_EQ(send({.timestamp_ms = -2}), ONCELOG_ERR_INVALID_ARGUMENT);
  EXPECT_EQ(send(), ONCELOG_OK);
  ONCELOG_EXPECT_OK(oncelog_producer_abort(producer_));
  EXPECT_EQ(send(), ONCELOG_ERR_INVALID_TXN_STATE);
  ONCELOG_EXPECT_OK(oncelog_producer_begin(producer_));
  EXPECT_EQ(send(), ONCELOG_OK);
  oncelog_producer_free(std::exchange(producer_, nullptr));

  EXPECT_EQ(done_.codes, (Codes{ONCELOG_ERR_INVALID_ARGUMENT, ONCELOG_ERR_INVALID_TXN_STATE,
                                ONCELOG_ERR_INVALID_TXN_STATE, ONCELOG_ERR_NOT_OPEN}));
  EXPECT_EQ(done_.values, (Offsets{-1, -1, -1, -1}));
}

TEST_F(CClients, FreeingAProducerWithoutATransactionalIdFlushes) {
  open_producer();
  oncelog_producer_free(producer_);
  const Settings settings{{"linger.ms", "2000000000"}};
  ONCELOG_EXPECT_OK(oncelog_producer_open(coordinator_, nullptr, config(settings), &producer_));
  EXPECT_EQ(send(), ONCELOG_OK);

  oncelog_producer_free(std::exchange(producer_, nullptr));

  EXPECT_EQ(done_.values, Offsets{0});
}

TEST_F(CClients, APollWithoutALimitEndsWithARecordOrAWakeUp) {
  reopen({{"driver", "thread"}});
  open_consumer();

  std::jthread writer([&] { EXPECT_EQ(append(batch_of({"a"})), ONCELOG_OK); });
  EXPECT_EQ(poll(-1), 1U);
  std::jthread waker([&] { ONCELOG_EXPECT_OK(oncelog_consumer_wake_up(consumer_)); });
  EXPECT_EQ(poll(-1), 0U);
}

TEST_F(CClients, TheSettingsSelectTheStartAndTheIsolation) {
  open_producer();
  const auto record = sized<oncelog_record>();
  EXPECT_EQ(append(batch_of({"a"})), ONCELOG_OK);
  ONCELOG_EXPECT_OK(oncelog_producer_begin(producer_));
  ONCELOG_EXPECT_OK(oncelog_producer_send(producer_, log_, &record));
  ONCELOG_EXPECT_OK(oncelog_producer_flush(producer_));

  open_consumer();
  EXPECT_EQ(poll(), 1U);
  open_consumer({{"isolation.level", "read_uncommitted"}});
  EXPECT_EQ(poll(), 2U);
  open_consumer({{"auto.offset.reset", "latest"}});
  EXPECT_EQ(poll(), 0U);
}

TEST_F(CClients, AConsumerRejectsInvalidUse) {
  const oncelog_partition name{"t", 0};
  const oncelog_partition too_large{"t", 1LL << 32};
  ONCELOG_EXPECT_INVALID(
      oncelog_consumer_open(store_, nullptr, &too_large, 1, nullptr, &consumer_));
  ONCELOG_EXPECT_INVALID(
      oncelog_consumer_open(store_, nullptr, &name, 1, config({{"group.id", "g"}}), &consumer_));
  open_producer();
  open_consumer();
  EXPECT_EQ(append(batch_of({"a"})), ONCELOG_OK);
  EXPECT_EQ(poll(), 1U);
  auto record = sized<oncelog_record>();
  std::int64_t offset = 0;
  std::size_t count = 0;

  ONCELOG_EXPECT_INVALID(oncelog_consumer_record(consumer_, 1, &record, nullptr));
  ONCELOG_EXPECT_INVALID(oncelog_consumer_poll(consumer_, -2, &count));
  ONCELOG_EXPECT_INVALID(oncelog_consumer_seek(consumer_, "t", 0, -3));
  ONCELOG_EXPECT_INVALID(oncelog_producer_send_positions(producer_, consumer_));
  EXPECT_EQ(code_of(oncelog_consumer_position(consumer_, "t", 1, &offset)), ONCELOG_ERR_NOT_FOUND);
  ONCELOG_EXPECT_OK(oncelog_consumer_seek(consumer_, "t", 0, ONCELOG_SEEK_LATEST));
  ONCELOG_EXPECT_INVALID(oncelog_consumer_record(consumer_, 0, &record, nullptr));
}

TEST_F(CClients, AnArrayFromANewerHeaderIsReadWithItsOwnStride) {
  open_producer();
  struct Newer {
    oncelog_group_offset known;
    std::int64_t added;
  };
  std::array<Newer, 2> positions{{{{sizeof(Newer), {"t", 0}, 3}}, {{sizeof(Newer), {"t", 1}, 4}}}};
  const auto commit = sized<oncelog_offset_commit>(
      {.group = "g", .offsets = &positions[0].known, .offset_count = 2});
  std::int64_t offset = -1;

  ONCELOG_EXPECT_OK(oncelog_offsets_commit_many(offsets_, &commit));
  ONCELOG_EXPECT_OK(oncelog_offsets_get(offsets_, "g", "t", 1, &offset));
  EXPECT_EQ(offset, 4);

  positions[1].added = 1;
  EXPECT_EQ(code_of(oncelog_offsets_commit_many(offsets_, &commit)), ONCELOG_ERR_UNSUPPORTED);
  positions[1].known.struct_size = 0;
  ONCELOG_EXPECT_INVALID(oncelog_offsets_commit_many(offsets_, &commit));
}

TEST_F(CApi, TrySendTakesOnlyARecordThatNeedsNoWait) {
  open_producer();
  const std::string large(20'000, 'x');
  const auto try_both = [this](std::string_view value) {
    const auto record = sized<oncelog_record>({.value = bytes_of(value)});
    std::pair<std::int32_t, std::int32_t> is_sent(-1, -1);
    ONCELOG_EXPECT_OK(oncelog_producer_try_send(producer_, log_, &record, &is_sent.first));
    ONCELOG_EXPECT_OK(oncelog_producer_try_send_to(producer_, "t", &record, &is_sent.second));
    return is_sent;
  };

  EXPECT_EQ(try_both("early"), std::pair(0, 0));
  ONCELOG_EXPECT_OK(oncelog_producer_begin(producer_));
  EXPECT_EQ(try_both("a"), std::pair(1, 1));
  EXPECT_EQ(try_both(large), std::pair(0, 0));

  ONCELOG_EXPECT_OK(oncelog_producer_commit(producer_));
  EXPECT_EQ(read(), (Values{"a", "a"}));
}

TEST_F(CClients, LeaderEpochZeroDiffersFromNone) {
  open_producer();
  const std::array positions{
      sized<oncelog_group_offset>({.name = {"t", 0}}),
      sized<oncelog_group_offset>({.name = {"t", 1}, .flags = ONCELOG_OFFSET_HAS_LEADER_EPOCH})};
  const auto commit =
      sized<oncelog_offset_commit>({.group = "g", .offsets = positions.data(), .offset_count = 2});
  ONCELOG_EXPECT_OK(oncelog_offsets_commit_many(offsets_, &commit));
  Offsets flags;
  const auto collect = [](void* context, const oncelog_group_offset* offset) {
    static_cast<Offsets*>(context)->push_back(offset->flags);
  };

  ONCELOG_EXPECT_OK(oncelog_offsets_list(offsets_, "g", 0, collect, &flags));

  EXPECT_EQ(flags, (Offsets{0, ONCELOG_OFFSET_HAS_LEADER_EPOCH}));
}

}  // namespace
}  // namespace oncelog::test::c
