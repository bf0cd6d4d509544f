// What every ObjectStore must do. ONCELOG_S3_ENDPOINT and ONCELOG_S3_BUCKET add a real server.
#include <atomic>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/s3.h"
#include "oncelog/sim_bucket.h"
#include "oncelog/store.h"

#include "tests/storage/s3/buckets.h"
#include "tests/storage/s3/mock_s3.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"

namespace oncelog::test {
namespace {

std::string variable(const char* name) {
  return s3::process_environment()(name);
}

std::vector<std::string> with_real_server(std::vector<std::string> kinds) {
  if (!variable("ONCELOG_S3_ENDPOINT").empty()) kinds.emplace_back("RealServer");
  return kinds;
}

std::string name_of_kind(const ::testing::TestParamInfo<std::string>& kind) {
  return kind.param;
}

class ObjectStoreContract : public ::testing::TestWithParam<std::string> {
 protected:
  Result<std::shared_ptr<ObjectStore>> open(const std::string& bucket_suffix = {}) {
    if (GetParam() == "Simulated")
      return std::shared_ptr<ObjectStore>(std::make_shared<SimBucket>(2));
    if (GetParam() == "Directory")
      return make_object_store({"file://" + bucket_.string() + bucket_suffix});
    const std::string rest = bucket_suffix + "/test/" + bucket_.path().filename().string();
    if (GetParam() == "MockServer") return open_s3("s3://logs" + rest, mock_.endpoint());
    return make_object_store(
        {"s3://" + variable("ONCELOG_S3_BUCKET") + rest, variable("ONCELOG_S3_ENDPOINT")});
  }

  /// All pages, as "KEY=SIZE ...".
  std::string listing(const std::string& prefix, std::string after = {}) {
    std::string text;
    for (bool has_more = true; has_more;) {
      const ObjectList page = store_->list(prefix, after, {}).value();
      for (const ObjectEntry& entry : page.entries) {
        text += entry.key + '=' + std::to_string(entry.size) + ' ';
        after = entry.key;
      }
      has_more = page.is_truncated;
    }
    return text;
  }

  TempDirectory bucket_;
  MockS3 mock_;
  std::shared_ptr<ObjectStore> store_ = open().value();
};

INSTANTIATE_TEST_SUITE_P(
    Buckets, ObjectStoreContract,
    ::testing::ValuesIn(with_real_server({"Simulated", "Directory", "MockServer"})), name_of_kind);

TEST_P(ObjectStoreContract, ReturnsTheLastWrite) {
  for (const std::size_t size : {1U, 0U, 3'000'000U}) {
    ASSERT_OK(put_text(*store_, "t-0/a_b.log", varied_text(size)));
    EXPECT_TRUE(get_text(*store_, "t-0/a_b.log").value() == varied_text(size)) << size;
  }
}

TEST_P(ObjectStoreContract, ReturnsThePartOfARangeThatExists) {
  ASSERT_OK(put_text(*store_, "a", "0123456789"));
  EXPECT_EQ(get_text(*store_, "a", {0, 1}).value(), "0");
  EXPECT_EQ(get_text(*store_, "a", {3, 4}).value(), "3456");
  EXPECT_EQ(get_text(*store_, "a", {8, 100}).value(), "89");
  EXPECT_EQ(get_text(*store_, "a", {10, 1}).value(), "");
  ASSERT_OK(put_text(*store_, "empty", ""));
  EXPECT_EQ(get_text(*store_, "empty", {0, 1}).value(), "");
}

TEST_P(ObjectStoreContract, ReportsAMissingObject) {
  EXPECT_ERROR(ErrorCode::kNotFound, get_text(*store_, "t-0/a"));
  EXPECT_ERROR(ErrorCode::kNotFound, get_text(*store_, "t-0/a", {5, 5}));
}

TEST_P(ObjectStoreContract, RemovesIdempotently) {
  ASSERT_OK(put_text(*store_, "t-0/a", "1"));
  EXPECT_OK(store_->remove("t-0/a", {}));
  EXPECT_OK(store_->remove("t-0/a", {}));
  EXPECT_ERROR(ErrorCode::kNotFound, get_text(*store_, "t-0/a"));
  EXPECT_EQ(listing(""), "");
}

TEST_P(ObjectStoreContract, RemovesManyObjects) {
  const std::vector<std::string> keys{"t-0/a", "t-0/absent", "t-1/b/c"};
  ASSERT_OK(put_text(*store_, keys.front(), "1"));
  ASSERT_OK(put_text(*store_, keys.back(), "1"));
  EXPECT_OK(store_->remove_many(keys, {}));
  EXPECT_EQ(listing(""), "");
}

TEST_P(ObjectStoreContract, CreatesAnObjectOnlyOnce) {
  const PutCondition absent{PutCondition::Kind::kAbsent};
  ASSERT_OK(put_text(*store_, "a", "1", absent));
  EXPECT_ERROR(ErrorCode::kAlreadyExists, put_text(*store_, "a", varied_text(3'000'000), absent));
  EXPECT_EQ(get_text(*store_, "a").value(), "1");
}

TEST_P(ObjectStoreContract, ReplacesOnlyTheExpectedVersion) {
  ASSERT_OK(put_text(*store_, "a", "1"));
  const PutCondition first = unchanged(*store_, "a");
  EXPECT_OK(put_text(*store_, "a", "2", first));
  EXPECT_ERROR(ErrorCode::kAlreadyExists, put_text(*store_, "a", "3", first));
  EXPECT_ERROR(ErrorCode::kAlreadyExists, put_text(*store_, "a", "3", {first.kind, ""}));
  EXPECT_EQ(get_text(*store_, "a").value(), "2");
}

TEST_P(ObjectStoreContract, DoesNotRecreateARemovedVersion) {
  ASSERT_OK(put_text(*store_, "a", "1"));
  const PutCondition removed = unchanged(*store_, "a");
  ASSERT_OK(store_->remove("a", {}));
  EXPECT_ERROR(ErrorCode::kAlreadyExists, put_text(*store_, "a", "2", removed));
  EXPECT_EQ(listing(""), "");
}

TEST_P(ObjectStoreContract, LetsOneOfSeveralWritersWin) {
  ASSERT_OK(put_text(*store_, "a", "first"));
  const PutCondition first = unchanged(*store_, "a");
  std::atomic<int> winners = 0;
  std::vector<std::jthread> writers;
  for (int i = 0; i < 8; ++i)
    writers.emplace_back(
        [&, i] { winners += put_text(*store_, "a", std::to_string(i), first).ok(); });
  writers.clear();
  EXPECT_EQ(winners, 1);
}

TEST_P(ObjectStoreContract, ListsInBytewiseOrder) {
  for (const char* const key : {"t/b", "t-1/a", "u", "t/a/x", "t.a", "T", "t/a-"})
    ASSERT_OK(put_text(*store_, key, key));
  EXPECT_EQ(listing(""), "T=1 t-1/a=5 t.a=3 t/a-=4 t/a/x=5 t/b=3 u=1 ");
  EXPECT_EQ(listing("t/"), "t/a-=4 t/a/x=5 t/b=3 ");
  EXPECT_EQ(listing("t/a"), "t/a-=4 t/a/x=5 ");
  EXPECT_EQ(listing("t/", "t/"), listing("t/"));
  EXPECT_EQ(listing("t/", "a"), listing("t/"));
  EXPECT_EQ(listing("t/", "t/a0"), "t/b=3 ");
  EXPECT_EQ(listing("t/", "t0"), "");
  EXPECT_EQ(listing("v/"), "");
}

TEST_P(ObjectStoreContract, StoresNothingIfTheSourceFails) {
  const std::string text = varied_text(300'000);
  ObjectSource source = chunks_of(text);
  source.chunk = [intact = source.chunk](std::size_t index) -> Result<std::span<const std::byte>> {
    if (index < 2) return intact(index);
    return make_error(ErrorCode::kDamaged, "corrupt batch");
  };
  EXPECT_ERROR(ErrorCode::kDamaged, store_->put("a", source, {}, {}));
  source = chunks_of(text);
  ++source.size;
  EXPECT_ERROR(ErrorCode::kInvalidArgument, store_->put("a", source, {}, {}));
  EXPECT_EQ(listing(""), "");
}

TEST_P(ObjectStoreContract, EndsATransferAtAnErrorOfTheSink) {
  ASSERT_OK(put_text(*store_, "a", varied_text(3'000'000)));
  int calls = 0;
  const auto refuse = [&](std::span<const std::byte>) -> Status {
    return make_error(ErrorCode::kRemoteCorrupt, std::to_string(++calls));
  };
  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, store_->get("a", {}, refuse, {}));
  EXPECT_EQ(calls, 1);
  EXPECT_OK(get_text(*store_, "a", {0, 1}));
}

TEST_P(ObjectStoreContract, DoesNothingAfterAStop) {
  ASSERT_OK(put_text(*store_, "a", "1"));
  std::stop_source stop;
  stop.request_stop();
  EXPECT_FALSE(store_->put("b", chunks_of("2"), {}, stop.get_token()).ok());
  EXPECT_FALSE(store_->get("a", {}, ignore_bytes, stop.get_token()).ok());
  EXPECT_FALSE(store_->list("", "", stop.get_token()).ok());
  EXPECT_FALSE(store_->remove("a", stop.get_token()).ok());
  EXPECT_EQ(listing(""), "a=1 ");
}

TEST_P(ObjectStoreContract, ServesTheHistoryOfATieredLog) {
  constexpr Offset kRecords = 12;
  const TempDirectory data;
  const std::string value = varied_text(200'000);
  const auto store =
      Store::open({.data_dirs = {data.string()}, .background = false, .remote = {.store = store_}})
          .value();
  const auto log = store
                       ->open_log({"t", 0}, LogOptions{.segment_bytes = 1'500'000,
                                                       .retention_ms = -1,
                                                       .remote_storage_enable = true,
                                                       .local_retention_bytes = 0})
                       .value();
  for (Offset offset = 0; offset < kRecords; ++offset) {
    RecordBatchBuilder batch;
    batch.add({.timestamp_ms = offset, .value = value});
    ASSERT_OK(log->append(std::move(batch).finish()));
  }
  ASSERT_OK(log->roll());
  ASSERT_OK(log->sync_remote());
  ASSERT_EQ(log->offsets().remote_end, kRecords);
  // A segment is kept until its indexes are written in the background.
  ASSERT_TRUE(eventually(
      [&] { return log->apply_retention().ok() && log->offsets().local_start == kRecords; }));

  FetchBuffer buffer;
  for (Offset offset = 0; offset < kRecords; ++offset) {
    const Result<FetchPage> page = log->fetch({.offset = offset, .bytes_max = 1}, buffer);
    ASSERT_OK(page);
    EXPECT_EQ(page->next_offset, offset + 1);
    EXPECT_GT(page->bytes, std::ssize(value));
  }
  ASSERT_OK(store->close());

  const std::vector<RemoteLog> logs = list_remote_logs(*store_).value();
  ASSERT_EQ(logs.size(), 1U);
  EXPECT_TRUE(verify_remote_log(*store_, logs[0].manifest.value()).value().empty());
  ASSERT_OK(delete_remote_log(*store_, logs[0].id));
  ASSERT_OK(store_->remove("oncelog.bucket", {}));
  EXPECT_EQ(listing(""), "");
}

using AbsentBucket = ObjectStoreContract;

TEST_P(AbsentBucket, IsNamedAndNotTakenForAnEmptyOne) {
  const std::shared_ptr<ObjectStore> absent = open("-absent").value();
  for (const Status& status : {put_text(*absent, "a", "1"), get_text(*absent, "a").status(),
                               absent->list("", "", {}).status(), absent->remove("a", {})}) {
    ASSERT_FALSE(status.ok());
    EXPECT_NE(status.error().code, ErrorCode::kNotFound);
    EXPECT_NE(status.error().message.find("-absent"), std::string::npos) << status.error().message;
  }
}

INSTANTIATE_TEST_SUITE_P(Buckets, AbsentBucket,
                         ::testing::ValuesIn(with_real_server({"Directory", "MockServer"})),
                         name_of_kind);

using S3Server = ObjectStoreContract;

TEST_P(S3Server, HandlesTheKeysOfOtherPrograms) {
  ASSERT_OK(put_text(*store_, "a b+c%=?", "1"));
  EXPECT_EQ(listing("a b+"), "a b+c%=?=1 ");
  EXPECT_EQ(listing("", "a b+c%=?"), "");
}

TEST_P(S3Server, RefusesAnUploadThatDoesNotMatchItsChecksum) {
  const std::string text = varied_text(300'000);
  ObjectSource source = chunks_of(text);
  source.crc32c ^= 1;
  EXPECT_TRUE(is_outage(store_->put("a", source, {}, {}), "HTTP 400"));
  EXPECT_EQ(listing(""), "");
}

TEST_P(S3Server, RefusalOfACredentialNamesItsSource) {
  mock_.always(s3_error(403, "InvalidAccessKeyId"));
  const std::string endpoint =
      GetParam() == "MockServer" ? mock_.endpoint() : variable("ONCELOG_S3_ENDPOINT");
  const auto stranger = open_s3(store_->location(), endpoint).value();
  EXPECT_TRUE(is_outage(get_text(*stranger, "a"), "AWS_ACCESS_KEY_ID"));
  EXPECT_TRUE(is_outage(put_text(*stranger, "a", "1"), "AWS_ACCESS_KEY_ID"));
}

INSTANTIATE_TEST_SUITE_P(Buckets, S3Server, ::testing::ValuesIn(with_real_server({"MockServer"})),
                         name_of_kind);

}  // namespace
}  // namespace oncelog::test
