// Records without batches, conditional and atomic appends, and user data, through the C API.
#include <array>

#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

class CRecords : public CApi {
 protected:
  void TearDown() override {
    oncelog_log_free(other_);
    CApi::TearDown();
  }

  static std::vector<oncelog_record> records_of(std::initializer_list<std::string_view> values) {
    std::vector<oncelog_record> records;
    for (const std::string_view value : values)
      records.push_back(sized<oncelog_record>({.value = bytes_of(value)}));
    return records;
  }

  static std::int32_t collect(void* values, const oncelog_record* record) {
    static_cast<Values*>(values)->push_back(string_of(record->value));
    return 1;
  }

  /// Frees the buffer.
  static std::string take(oncelog_buffer* buffer) {
    oncelog_bytes bytes{};
    ONCELOG_EXPECT_OK(oncelog_buffer_bytes(buffer, &bytes));
    std::string text = bytes.size == 0 ? "" : string_of(bytes);
    oncelog_buffer_free(buffer);
    return text;
  }

  /// Frees the error.
  static void expect_conflict(oncelog_error* error, oncelog_log* log, std::int64_t end) {
    oncelog_buffer* directory = nullptr;
    ONCELOG_EXPECT_OK(oncelog_log_directory(log, &directory));
    EXPECT_EQ(oncelog_error_path(error), take(directory));
    EXPECT_EQ(oncelog_error_offset(error), end);
    EXPECT_EQ(code_of(error), ONCELOG_ERR_OFFSET_CONFLICT);
  }

  oncelog_error* add(std::initializer_list<std::string_view> values,
                     oncelog_append_options options = {}) {
    options = sized(options);
    const auto records = records_of(values);
    return oncelog_log_append_records(log_, records.data(), records.size(), &options, &appended_);
  }

  oncelog_error* try_select(oncelog_read_options options, Values& values) {
    options = sized(options);
    return oncelog_log_read(log_, &options, ONCELOG_READ_COMMITTED, collect, &values, &next_);
  }

  Values select(oncelog_read_options options = {}) {
    Values values;
    ONCELOG_EXPECT_OK(try_select(options, values));
    return values;
  }

  std::string user_data() {
    oncelog_buffer* data = nullptr;
    ONCELOG_EXPECT_OK(oncelog_log_user_data(log_, &data));
    return take(data);
  }

  oncelog_error* set_user_data(std::string_view data) {
    oncelog_config* const change = config();
    ONCELOG_EXPECT_OK(oncelog_config_set_user_data(change, data.data(), data.size()));
    return oncelog_log_configure(log_, change);
  }

  /// Returns an append of two records to `log_` and one to `other_`.
  std::array<oncelog_atomic_append, 2> open_two_logs() {
    free_handles();
    ONCELOG_EXPECT_OK(oncelog_backend_open_at(
        temp_.path("atomic").c_str(), config({{"driver", "caller"}, {"reserve.bytes", "0"}}),
        nullptr, &store_, &offsets_, &coordinator_));
    ONCELOG_EXPECT_OK(oncelog_store_open_log(store_, "t", 0, nullptr, &log_));
    ONCELOG_EXPECT_OK(oncelog_store_open_log(store_, "u", 0, nullptr, &other_));
    return {
        sized<oncelog_atomic_append>({.log = log_, .records = two_.data(), .record_count = 2}),
        sized<oncelog_atomic_append>({.log = other_, .records = two_.data(), .record_count = 1})};
  }

  static void on_atomic(void* self, const oncelog_error* error,
                        const oncelog_atomic_result* results) {
    Completions::on_value(self, error, results != nullptr ? results[1].end_offset : -1);
  }

  const std::vector<oncelog_record> two_ = records_of({"a", "b"});
  oncelog_log* other_ = nullptr;
  std::int64_t next_ = -1;
};

TEST_F(CRecords, KeepTheirKeysHeadersAndNulls) {
  const oncelog_header header{bytes_of("h"), bytes_of("x")};
  const auto record = sized<oncelog_record>(
      {.timestamp_ms = 5, .key = bytes_of("k"), .headers = &header, .header_count = 1});
  ONCELOG_EXPECT_OK(oncelog_log_append_records(log_, &record, 1, nullptr, nullptr));
  const auto describe = [](void* fields, const oncelog_record* found) {
    *static_cast<Values*>(fields) = {std::to_string(found->timestamp_ms), string_of(found->key),
                                     string_of(found->value), string_of(found->headers[0].key),
                                     string_of(found->headers[0].value)};
    return 1;
  };
  Values fields;

  ONCELOG_EXPECT_OK(
      oncelog_log_read(log_, nullptr, ONCELOG_READ_COMMITTED, describe, &fields, nullptr));

  EXPECT_EQ(fields, (Values{"5", "k", "null", "h", "x"}));
}

TEST_F(CRecords, OfANewerHeaderAreReadWithTheirSize) {
  struct Newer {
    oncelog_record known;
    std::int64_t added;
  };
  const std::array<Newer, 2> records{{{{.struct_size = sizeof(Newer), .value = bytes_of("a")}, 0},
                                      {{.struct_size = sizeof(Newer), .value = bytes_of("b")}, 0}}};

  ONCELOG_EXPECT_OK(oncelog_log_append_records(log_, &records[0].known, 2, nullptr, nullptr));

  EXPECT_EQ(select(), (Values{"a", "b"}));
}

TEST_F(CRecords, AreCopiedByAnAsynchronousAppend) {
  std::string value = "a";
  const auto record = sized<oncelog_record>({.value = bytes_of(value)});

  ONCELOG_EXPECT_OK(
      oncelog_log_append_records_async(log_, &record, 1, nullptr, Completions::on_append, &done_));
  value[0] = 'x';
  poll_for_completions(1);

  EXPECT_EQ(select(), Values{"a"});
}

TEST_F(CRecords, EachFieldOfAReadNarrowsIt) {
  ONCELOG_EXPECT_OK(add({"a", "b", "c", "d"}));

  EXPECT_EQ(select({.flags = ONCELOG_SELECT_FROM, .from = 1}), (Values{"b", "c", "d"}));
  EXPECT_EQ(select({.flags = ONCELOG_SELECT_END, .end = 3}), (Values{"a", "b", "c"}));
  EXPECT_EQ(select({.flags = ONCELOG_SELECT_LAST, .last = 2}), (Values{"c", "d"}));
  EXPECT_EQ(select({.flags = ONCELOG_SELECT_COUNT, .count = 2}), (Values{"a", "b"}));
  EXPECT_EQ(next_, 2);
}

TEST_F(CRecords, AFlaggedZeroIsNotTheDefaultOfARead) {
  ONCELOG_EXPECT_OK(add({"a"}));
  for (const auto flag : {ONCELOG_SELECT_END, ONCELOG_SELECT_COUNT, ONCELOG_SELECT_LAST}) {
    EXPECT_EQ(select({.flags = flag}), Values{}) << flag;
  }
  ONCELOG_EXPECT_OK(add({"b"}));
  ONCELOG_EXPECT_OK(oncelog_log_delete_records(log_, 1, nullptr));

  Values values;
  EXPECT_EQ(code_of(try_select({.flags = ONCELOG_SELECT_FROM}, values)),
            ONCELOG_ERR_OFFSET_OUT_OF_RANGE);
  EXPECT_EQ(select(), Values{"b"});
}

TEST_F(CRecords, AVisitorCanStopTheRead) {
  ONCELOG_EXPECT_OK(add({"a", "b"}));
  const auto stop = [](void*, const oncelog_record*) { return 0; };

  ONCELOG_EXPECT_OK(oncelog_log_read(log_, nullptr, ONCELOG_READ_COMMITTED, stop, nullptr, &next_));

  EXPECT_EQ(next_, 1);
}

TEST_F(CRecords, AFieldWithoutItsFlagIsRefused) {
  Values values;
  for (const oncelog_read_options& options :
       std::vector<oncelog_read_options>{{.from = 1},
                                         {.end = 1},
                                         {.count = 1},
                                         {.last = 1},
                                         {.flags = 16},
                                         {.flags = ONCELOG_SELECT_LAST, .last = -1}}) {
    ONCELOG_EXPECT_INVALID(try_select(options, values));
  }
  EXPECT_EQ(fetch({.end_offset = 1}), ONCELOG_ERR_INVALID_ARGUMENT);
  EXPECT_TRUE(
      message_of(add({"a"}, {.expected_offset = 1})).contains("ONCELOG_APPEND_CHECK_OFFSET"));
  ONCELOG_EXPECT_INVALID(add({}));
}

TEST_F(CRecords, AFetchEndsAtItsEndOffset) {
  ONCELOG_EXPECT_OK(add({"a"}));
  ONCELOG_EXPECT_OK(add({"b"}));

  EXPECT_EQ(fetch({.flags = ONCELOG_FETCH_END_OFFSET, .end_offset = 1}), ONCELOG_OK);
  EXPECT_EQ(page_values(), Values{"a"});
  EXPECT_EQ(fetch({.flags = ONCELOG_FETCH_END_OFFSET}), ONCELOG_OK);
  EXPECT_EQ(page_values(), Values{});
}

TEST_F(CRecords, AnExpectedOffsetOfZeroIsACondition) {
  const oncelog_append_options if_empty{.flags = ONCELOG_APPEND_CHECK_OFFSET};
  ONCELOG_EXPECT_OK(add({"a", "b"}, if_empty));

  expect_conflict(add({"x"}, if_empty), log_, 2);
  EXPECT_EQ(append(batch_of({"x"}), if_empty), ONCELOG_ERR_OFFSET_CONFLICT);

  ONCELOG_EXPECT_OK(add({"c"}, {.flags = ONCELOG_APPEND_CHECK_OFFSET, .expected_offset = 2}));
  EXPECT_EQ(select(), (Values{"a", "b", "c"}));
}

TEST_F(CRecords, AnAtomicAppendReturnsTheEndAfterEachMarker) {
  const auto appends = open_two_logs();
  std::array<oncelog_atomic_result, 2> results{};

  ONCELOG_EXPECT_OK(
      oncelog_coordinator_append_atomically(coordinator_, appends.data(), 2, nullptr));
  ONCELOG_EXPECT_OK(
      oncelog_coordinator_append_atomically(coordinator_, appends.data(), 2, results.data()));

  EXPECT_EQ(std::pair(results[0].first_offset, results[0].end_offset), std::pair(3L, 6L));
  EXPECT_EQ(std::pair(results[1].first_offset, results[1].end_offset), std::pair(2L, 4L));
  EXPECT_EQ(select(), (Values{"a", "b", "a", "b"}));
}

TEST_F(CRecords, AConflictOfAnAtomicAppendNamesItsLog) {
  auto appends = open_two_logs();
  ONCELOG_EXPECT_OK(oncelog_log_append_records(other_, two_.data(), 2, nullptr, nullptr));
  appends[1].flags = ONCELOG_APPEND_CHECK_OFFSET;

  expect_conflict(oncelog_coordinator_append_atomically(coordinator_, appends.data(), 2, nullptr),
                  other_, 2);

  EXPECT_EQ(select(), Values{});
}

TEST_F(CRecords, AnAtomicAppendRefusesInvalidEntries) {
  const auto valid = open_two_logs();
  std::vector<oncelog_atomic_append> broken(5, valid[1]);
  broken[0].log = nullptr;
  broken[1].log = log_;
  broken[2].record_count = 0;
  broken[3].flags = ONCELOG_APPEND_DURABLE;
  broken[4].expected_offset = 1;

  for (const oncelog_atomic_append& entry : broken) {
    const std::array appends{valid[0], entry};
    ONCELOG_EXPECT_INVALID(
        oncelog_coordinator_append_atomically(coordinator_, appends.data(), 2, nullptr));
  }

  EXPECT_EQ(read(ONCELOG_READ_UNCOMMITTED), Values{});
}

TEST_F(CRecords, AnAsynchronousAtomicAppendReportsItsResultsOrItsError) {
  auto appends = open_two_logs();
  appends[0].flags = ONCELOG_APPEND_CHECK_OFFSET;

  for (const std::size_t count : {1U, 2U}) {
    ONCELOG_EXPECT_OK(oncelog_coordinator_append_atomically_async(coordinator_, appends.data(), 2,
                                                                  on_atomic, &done_));
    poll_for_completions(count);
  }

  EXPECT_EQ(done_.codes, (std::vector<int>{ONCELOG_OK, ONCELOG_ERR_OFFSET_CONFLICT}));
  EXPECT_EQ(done_.values, (std::vector<std::int64_t>{2, -1}));
}

TEST_F(CRecords, AnAtomicAppendHasAnUnknownOutcomeIfItsStoreIsFreed) {
  const auto appends = open_two_logs();
  ONCELOG_EXPECT_OK(
      oncelog_coordinator_append_atomically(coordinator_, appends.data(), 2, nullptr));
  ONCELOG_EXPECT_OK(oncelog_coordinator_append_atomically_async(coordinator_, appends.data(), 2,
                                                                on_atomic, &done_));

  oncelog_log_free(std::exchange(other_, nullptr));
  free_handles();

  EXPECT_EQ(done_.codes, std::vector<int>{ONCELOG_ERR_OUTCOME_UNKNOWN});
}

TEST_F(CRecords, UserDataKeepsEveryByteAcrossARestart) {
  std::string bytes;
  for (int i = 0; i < 256; ++i)
    bytes += static_cast<char>(i);
  ONCELOG_EXPECT_OK(set_user_data(bytes));
  ONCELOG_EXPECT_OK(oncelog_log_configure(log_, config({{"segment.ms", "777"}})));

  reopen();

  EXPECT_EQ(user_data(), bytes);
}

TEST_F(CRecords, UserDataIsNotListedAsAShortenedString) {
  ONCELOG_EXPECT_OK(set_user_data({"a\0b", 3}));
  Settings found;
  const auto note = [](void* all, const char* name, const char* value) {
    static_cast<Settings*>(all)->emplace(name, value);
  };

  ONCELOG_EXPECT_OK(oncelog_log_list_settings(log_, note, &found));

  EXPECT_TRUE(found.contains("segment.ms"));
  EXPECT_FALSE(found.contains("user.data"));
}

TEST_F(CRecords, UserDataIsBoundedAndCanBeRemoved) {
  ONCELOG_EXPECT_OK(set_user_data(std::string(4096, '\0')));
  ONCELOG_EXPECT_INVALID(set_user_data(std::string(4097, '\0')));
  EXPECT_EQ(user_data().size(), 4096U);

  ONCELOG_EXPECT_OK(set_user_data({}));

  EXPECT_EQ(user_data(), "");
}

}  // namespace
}  // namespace oncelog::test::c
