// Batches, logs, replication and verification through the C API.
#include <array>
#include <filesystem>
#include <fstream>

#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

TEST(CBuilder, RoundTripsNullsEmptyValuesAndHeadersWithEveryCodec) {
  const std::array<oncelog_header, 2> headers{{{bytes_of("h"), {}}, {bytes_of(""), bytes_of("v")}}};
  const auto written = sized<oncelog_record>(
      {.timestamp_ms = 5, .value = bytes_of(""), .headers = headers.data(), .header_count = 2});
  for (std::int32_t codec = ONCELOG_CODEC_NONE; codec <= ONCELOG_CODEC_ZSTD; ++codec) {
    const auto options = sized<oncelog_batch_options>({.codec = codec});
    oncelog_builder* builder = nullptr;
    oncelog_buffer* buffer = nullptr;
    oncelog_reader* reader = nullptr;
    oncelog_bytes bytes{};
    auto batch = sized<oncelog_batch>();
    auto record = sized<oncelog_record>();
    std::int32_t found = 0;

    ONCELOG_EXPECT_OK(oncelog_builder_new(&options, &builder));
    ONCELOG_EXPECT_OK(oncelog_builder_add(builder, &written));
    ONCELOG_EXPECT_OK(oncelog_builder_finish(builder, &buffer));
    ONCELOG_EXPECT_OK(oncelog_buffer_bytes(buffer, &bytes));
    ONCELOG_EXPECT_OK(oncelog_batch_parse(bytes.data, bytes.size, &batch));
    ONCELOG_EXPECT_OK(oncelog_reader_new(bytes.data, bytes.size, &reader));
    oncelog_buffer_free(buffer);
    oncelog_builder_free(builder);
    ONCELOG_EXPECT_OK(oncelog_reader_next(reader, &record, &found));

    EXPECT_EQ(batch.codec, codec);
    EXPECT_EQ(batch.producer_id, -1);
    EXPECT_EQ(record.timestamp_ms, 5);
    ASSERT_EQ(record.header_count, 2U);
    EXPECT_EQ((Values{string_of(record.key), string_of(record.value),
                      string_of(record.headers[0].key), string_of(record.headers[0].value),
                      string_of(record.headers[1].key), string_of(record.headers[1].value)}),
              (Values{"null", "", "h", "null", "", "v"}));
    ONCELOG_EXPECT_OK(oncelog_reader_next(reader, &record, &found));
    EXPECT_EQ(found, 0);
    oncelog_reader_free(reader);
  }
}

TEST(CBuilder, ContinuesAndWrapsTheSequence) {
  const auto options =
      sized<oncelog_batch_options>({.flags = ONCELOG_BATCH_IDEMPOTENT, .base_sequence = INT32_MAX});
  const auto record = sized<oncelog_record>();
  oncelog_builder* builder = nullptr;
  ONCELOG_EXPECT_OK(oncelog_builder_new(&options, &builder));
  for (const std::int32_t sequence : {INT32_MAX, 0, 1}) {
    oncelog_buffer* buffer = nullptr;
    oncelog_bytes bytes{};
    auto batch = sized<oncelog_batch>();
    ONCELOG_EXPECT_OK(oncelog_builder_add(builder, &record));
    ONCELOG_EXPECT_OK(oncelog_builder_finish(builder, &buffer));
    ONCELOG_EXPECT_OK(oncelog_buffer_bytes(buffer, &bytes));
    ONCELOG_EXPECT_OK(oncelog_batch_parse(bytes.data, bytes.size, &batch));
    EXPECT_EQ(batch.base_sequence, sequence);
    oncelog_buffer_free(buffer);
  }
  oncelog_builder_free(builder);
}

TEST(CReader, RejectsTruncatedAndCorruptBatches) {
  oncelog_buffer* const buffer = batch_of({"a"});
  oncelog_bytes bytes{};
  ONCELOG_EXPECT_OK(oncelog_buffer_bytes(buffer, &bytes));
  std::string corrupt = string_of(bytes);
  corrupt.back() = 'x';
  oncelog_reader* reader = nullptr;

  for (std::size_t size = 0; size < bytes.size; ++size) {
    EXPECT_EQ(code_of(oncelog_reader_new(bytes.data, size, &reader)), ONCELOG_ERR_CORRUPT_BATCH);
  }
  EXPECT_EQ(code_of(oncelog_reader_new(corrupt.data(), corrupt.size(), &reader)),
            ONCELOG_ERR_CORRUPT_BATCH);
  oncelog_buffer_free(buffer);
}

TEST_F(CApi, ARetryAfterRecoveryIsADuplicate) {
  const oncelog_batch_options producer{.flags = ONCELOG_BATCH_IDEMPOTENT, .producer_id = 7};
  EXPECT_EQ(append(batch_of({"a", "b"}, producer)), ONCELOG_OK);
  EXPECT_EQ(appended_.duplicate, 0);
  reopen();

  EXPECT_EQ(append(batch_of({"a", "b"}, producer)), ONCELOG_OK);

  EXPECT_EQ(appended_.duplicate, 1);
  EXPECT_EQ(read(ONCELOG_READ_COMMITTED, 1), Values{"b"});
}

TEST_F(CApi, ConfiguringALogKeepsItsOtherSettings) {
  ONCELOG_EXPECT_OK(oncelog_log_configure(log_, config({{"durability", "written"}})));
  ONCELOG_EXPECT_OK(oncelog_log_configure(log_, config({{"max.message.bytes", "100"}})));

  EXPECT_EQ(append(batch_of({std::string(100, 'x')})), ONCELOG_ERR_MESSAGE_TOO_LARGE);
  EXPECT_EQ(append(batch_of({"a"}), {.flags = ONCELOG_APPEND_DURABLE}), ONCELOG_OK);
  EXPECT_EQ(appended_.durable, 1);
  EXPECT_EQ(append(batch_of({"b"})), ONCELOG_OK);
  EXPECT_EQ(appended_.durable, 0);
  auto watermarks = sized<oncelog_watermarks>();
  ONCELOG_EXPECT_OK(oncelog_log_flush(log_));
  ONCELOG_EXPECT_OK(oncelog_log_watermarks(log_, &watermarks));
  EXPECT_EQ(watermarks.durable_end, 2);
}

TEST_F(CApi, APageIsEmptyAfterAnErrorAndOutlivesItsStore) {
  EXPECT_EQ(append(batch_of({"a"})), ONCELOG_OK);
  EXPECT_EQ(fetch({.bytes_max = 1, .flags = ONCELOG_FETCH_STRICT_SIZE}), ONCELOG_OK);
  EXPECT_EQ(fetched_.bytes_needed, 69);
  EXPECT_EQ(fetch({.bytes_max = INT64_MAX}), ONCELOG_OK);
  EXPECT_EQ(fetch({.offset = 9}), ONCELOG_ERR_OFFSET_OUT_OF_RANGE);
  EXPECT_EQ(page_values(), Values{});

  EXPECT_EQ(fetch({.bytes_max = 1}), ONCELOG_OK);
  free_handles();

  EXPECT_EQ(page_values(), Values{"a"});
}

TEST_F(CApi, RecordsGetTheCurrentTimeAndAreFoundByIt) {
  constexpr std::int64_t kYear2020Ms = 1'577'836'800'000;
  std::int64_t offset = -1;
  std::int64_t found_ms = -1;
  EXPECT_EQ(append(batch_of({"a", "b"})), ONCELOG_OK);
  ONCELOG_EXPECT_OK(oncelog_log_delete_records(log_, 1, nullptr));

  ONCELOG_EXPECT_OK(oncelog_log_offset_for_timestamp(log_, kYear2020Ms, ONCELOG_READ_COMMITTED,
                                                     &offset, &found_ms));

  EXPECT_EQ(offset, 1);
  EXPECT_GT(found_ms, kYear2020Ms);
}

TEST_F(CApi, AStoreListsFindsAndDeletesLogsInSeveralDirectories) {
  reopen({{"log.dirs", temp_.path("data") + " , " + temp_.path("second") + "\r\n"}});
  oncelog_log* log = nullptr;
  ONCELOG_EXPECT_OK(oncelog_store_open_log(store_, "u", 3, nullptr, &log));
  oncelog_log_free(log);
  EXPECT_TRUE(std::filesystem::exists(temp_.path("second/u-3")));
  ONCELOG_EXPECT_OK(oncelog_store_find_log(store_, "u", 3, &log));
  oncelog_log_free(log);
  ONCELOG_EXPECT_OK(oncelog_store_delete_log(store_, "t", 0));
  Values names;
  const auto visit = [](void* list, const char* topic, std::int32_t partition) {
    static_cast<Values*>(list)->push_back(std::string(topic).append(std::to_string(partition)));
  };
  oncelog_buffer* metrics = nullptr;
  oncelog_bytes text{};

  ONCELOG_EXPECT_OK(oncelog_store_list_logs(store_, visit, &names));
  ONCELOG_EXPECT_OK(oncelog_store_metrics(store_, &metrics));
  ONCELOG_EXPECT_OK(oncelog_buffer_bytes(metrics, &text));

  EXPECT_EQ(names, Values{"u3"});
  EXPECT_NE(string_of(text).find("topic=\"u\""), std::string::npos);
  EXPECT_EQ(append(batch_of({"a"})), ONCELOG_ERR_NOT_OPEN);
  oncelog_buffer_free(metrics);
}

TEST_F(CApi, AFollowerCopiesTruncatesAndExposesTheLeadersBatches) {
  ONCELOG_EXPECT_OK(oncelog_log_truncate_fully(log_, 10));
  ONCELOG_EXPECT_OK(oncelog_log_assign_leader_epoch(log_, 1));
  EXPECT_EQ(append(batch_of({"a", "b"})), ONCELOG_OK);
  ONCELOG_EXPECT_OK(oncelog_log_assign_leader_epoch(log_, 3));
  EXPECT_EQ(append(batch_of({"c"})), ONCELOG_OK);
  EXPECT_EQ(
      append(batch_of({"d"}), {.flags = ONCELOG_APPEND_CHECK_LEADER_EPOCH, .leader_epoch = 1}),
      ONCELOG_ERR_FENCED_LEADER_EPOCH);
  EXPECT_EQ(fetch({.offset = 10, .isolation = ONCELOG_READ_LOG_END}), ONCELOG_OK);
  oncelog_log_free(log_);
  ONCELOG_EXPECT_OK(
      oncelog_store_open_log(store_, "follower", 0, config({{"visibility", "embedder"}}), &log_));
  ONCELOG_EXPECT_OK(oncelog_log_truncate_fully(log_, 10));

  for (std::size_t i = 0; i < fetched_.batch_count; ++i) {
    auto batch = sized<oncelog_batch>();
    oncelog_buffer* copy = nullptr;
    ONCELOG_EXPECT_OK(oncelog_page_batch(page_, i, &batch));
    ONCELOG_EXPECT_OK(oncelog_buffer_copy(batch.bytes.data, batch.bytes.size, &copy));
    EXPECT_EQ(append(copy, {.origin = ONCELOG_ORIGIN_REPLICA}), ONCELOG_OK);
  }

  std::int32_t epoch = 0;
  std::int64_t offset = 0;
  ONCELOG_EXPECT_OK(oncelog_log_leader_epoch(log_, &epoch));
  EXPECT_EQ(epoch, 3);
  ONCELOG_EXPECT_OK(oncelog_log_end_offset_for_epoch(log_, 2, &epoch, &offset));
  EXPECT_EQ(epoch, 1);
  ONCELOG_EXPECT_OK(oncelog_log_truncate(log_, offset));
  EXPECT_EQ(read(ONCELOG_READ_UNCOMMITTED, 10), Values{});
  ONCELOG_EXPECT_OK(oncelog_log_set_high_watermark(log_, 99, &offset));
  EXPECT_EQ(offset, 12);
  EXPECT_EQ(read(ONCELOG_READ_UNCOMMITTED, 10), (Values{"a", "b"}));
}

TEST_F(CApi, VerifyNamesTheFileAndPositionOfCorruption) {
  const std::string path = temp_.path("data/t-0");
  for (const char* value : {"a", "b", "c"}) {
    EXPECT_EQ(append(batch_of({value})), ONCELOG_OK);
  }
  ONCELOG_EXPECT_OK(oncelog_store_close(store_));
  auto result = sized<oncelog_verify_result>();
  ONCELOG_EXPECT_OK(
      oncelog_verify(path.c_str(), config({{"deep", "true"}}), nullptr, nullptr, &result));
  EXPECT_EQ(result.errors, 0);
  EXPECT_EQ(result.records, 3);
  std::fstream(path + "/00000000000000000000.log").seekp(69 + 67).put('x');
  Values places;
  const auto visit = [](void* list, const oncelog_finding* finding) {
    if (finding->severity != ONCELOG_SEVERITY_ERROR) return;
    static_cast<Values*>(list)->push_back(std::string(finding->file) + ':' +
                                          std::to_string(finding->position));
  };

  ONCELOG_EXPECT_OK(oncelog_verify(path.c_str(), nullptr, visit, &places, &result));

  EXPECT_EQ(result.errors, std::ssize(places));
  EXPECT_EQ(places.at(0), "00000000000000000000.log:69");
  EXPECT_EQ(
      code_of(oncelog_verify(temp_.path("none-0").c_str(), nullptr, nullptr, nullptr, &result)),
      ONCELOG_ERR_NOT_FOUND);
}

TEST_F(CApi, ALogRejectsTheSettingsOfItsStoreAndCoordinator) {
  for (const char* const name :
       {"log.retention.check.interval.ms", "producer.id.expiration.check.interval.ms",
        "transaction.max.timeout.ms"}) {
    ONCELOG_EXPECT_INVALID(oncelog_log_configure(log_, config({{name, "1000"}})));
  }
}

TEST_F(CApi, TheHighWatermarkAdvancesAgainOnceTheEmbedderGivesItUp) {
  ONCELOG_EXPECT_OK(oncelog_log_configure(log_, config({{"visibility", "embedder"}})));
  ASSERT_EQ(append(batch_of({"a"})), ONCELOG_OK);
  ONCELOG_EXPECT_OK(oncelog_log_configure(log_, config({{"segment.ms", "60000"}})));
  EXPECT_EQ(read(), Values{});

  ONCELOG_EXPECT_OK(oncelog_log_configure(log_, config({{"visibility", "durable"}})));
  ASSERT_EQ(append(batch_of({"b"})), ONCELOG_OK);

  EXPECT_EQ(read(), (Values{"a", "b"}));
}

TEST_F(CApi, APageDecodesEveryBatchThatItsLogAccepted) {
  const Values large{std::string(std::size_t{129} << 20, 'x')};
  ONCELOG_EXPECT_OK(oncelog_log_configure(log_, config({{"decompressed.bytes.max", "200000000"}})));
  ASSERT_EQ(append(batch_of(large, {.codec = ONCELOG_CODEC_ZSTD})), ONCELOG_OK);

  EXPECT_TRUE(read() == large);
}

}  // namespace
}  // namespace oncelog::test::c
