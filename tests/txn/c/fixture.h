// An open store and log behind C handles.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/c.h"

#include "tests/support/temp_directory.h"

#define ONCELOG_EXPECT_OK(call) EXPECT_EQ(message_of(call), "")
#define ONCELOG_EXPECT_INVALID(call) EXPECT_EQ(code_of(call), ONCELOG_ERR_INVALID_ARGUMENT)

namespace oncelog::test::c {

using Settings = std::map<std::string, std::string>;
using Values = std::vector<std::string>;

/// These two free the error.
inline int code_of(oncelog_error* error) {
  const int code = oncelog_error_code(error);
  oncelog_error_free(error);
  return code;
}
inline std::string message_of(oncelog_error* error) {
  std::string message = oncelog_error_message(error);
  oncelog_error_free(error);
  return message;
}

inline oncelog_bytes bytes_of(std::string_view text) {
  return {text.data(), text.size()};
}
inline std::string string_of(oncelog_bytes bytes) {
  return bytes.data == nullptr ? "null"
                               : std::string(static_cast<const char*>(bytes.data), bytes.size);
}

template <class Struct>
Struct sized(Struct value = {}) {
  value.struct_size = sizeof(Struct);
  return value;
}

inline oncelog_buffer* batch_of(const Values& values, oncelog_batch_options options = {}) {
  options = sized(options);
  oncelog_builder* builder = nullptr;
  oncelog_buffer* buffer = nullptr;
  ONCELOG_EXPECT_OK(oncelog_builder_new(&options, &builder));
  for (const std::string& value : values) {
    const auto record = sized<oncelog_record>({.value = bytes_of(value)});
    ONCELOG_EXPECT_OK(oncelog_builder_add(builder, &record));
  }
  ONCELOG_EXPECT_OK(oncelog_builder_finish(builder, &buffer));
  oncelog_builder_free(builder);
  return buffer;
}

/// The context of callbacks that run on the test's thread.
struct Completions {
  static void on_status(void* self, const oncelog_error* error) {
    static_cast<Completions*>(self)->codes.push_back(oncelog_error_code(error));
  }
  static void on_value(void* self, const oncelog_error* error, std::int64_t value) {
    on_status(self, error);
    static_cast<Completions*>(self)->values.push_back(value);
  }
  static void on_append(void* self, const oncelog_error* error,
                        const oncelog_append_result* result) {
    on_value(self, error, result != nullptr ? result->first_offset : -1);
  }
  static void on_identity(void* self, const oncelog_error* error, const oncelog_identity* result) {
    on_status(self, error);
    if (result != nullptr) static_cast<Completions*>(self)->identity = *result;
  }

  std::vector<int> codes;
  std::vector<std::int64_t> values;
  oncelog_identity identity{};
};

class CApi : public ::testing::Test {
 protected:
  void SetUp() override {
    ONCELOG_EXPECT_OK(oncelog_page_new(&page_));
    reopen();
  }
  void TearDown() override {
    free_handles();
    oncelog_page_free(page_);
    for (oncelog_config* each : configs_)
      oncelog_config_free(each);
  }

  oncelog_config* config(const Settings& settings = {}) {
    ONCELOG_EXPECT_OK(oncelog_config_new(&configs_.emplace_back()));
    for (const auto& [name, value] : settings) {
      ONCELOG_EXPECT_OK(oncelog_config_set(configs_.back(), name.c_str(), value.c_str()));
    }
    return configs_.back();
  }

  /// Parents first, which is the order that C++ objects would not allow.
  void free_handles() {
    oncelog_store_free(std::exchange(store_, nullptr));
    oncelog_log_free(std::exchange(log_, nullptr));
    oncelog_coordinator_free(std::exchange(coordinator_, nullptr));
    oncelog_offsets_free(std::exchange(offsets_, nullptr));
    oncelog_producer_free(std::exchange(producer_, nullptr));
    oncelog_consumer_free(std::exchange(consumer_, nullptr));
  }

  /// Opens the log t-0 after an unclean shutdown.
  void reopen(Settings store = {}, oncelog_listener listener = nullptr, void* context = nullptr) {
    free_handles();
    store.insert({{"log.dirs", temp_.path("data")}, {"driver", "caller"}, {"reserve.bytes", "0"}});
    ONCELOG_EXPECT_OK(oncelog_store_open(config(store), listener, context, &store_));
    ONCELOG_EXPECT_OK(oncelog_store_open_log(store_, "t", 0, nullptr, &log_));
  }

  void open_producer() {
    ONCELOG_EXPECT_OK(
        oncelog_offsets_open(store_, config({{"offsets.topic.num.partitions", "1"}}), &offsets_));
    ONCELOG_EXPECT_OK(oncelog_coordinator_open(
        store_, config({{"transaction.state.log.num.partitions", "1"}}), &coordinator_));
    ONCELOG_EXPECT_OK(oncelog_producer_open(coordinator_, offsets_,
                                            config({{"transactional.id", "p"}}), &producer_));
  }

  /// Replaces the consumer with one of t-0.
  void open_consumer(const Settings& settings = {}) {
    const oncelog_partition name{"t", 0};
    oncelog_consumer_free(consumer_);
    ONCELOG_EXPECT_OK(
        oncelog_consumer_open(store_, offsets_, &name, 1, config(settings), &consumer_));
  }

  int append(oncelog_buffer* buffer, oncelog_append_options options = {}) {
    options = sized(options);
    return code_of(oncelog_log_append(log_, buffer, &options, &appended_));
  }
  int fetch(oncelog_fetch_request request = {}) {
    request = sized(request);
    return code_of(oncelog_log_fetch(log_, &request, page_, &fetched_));
  }
  Values page_values() {
    Values values;
    auto record = sized<oncelog_record>();
    for (;;) {
      std::int32_t found = 0;
      ONCELOG_EXPECT_OK(oncelog_page_next_record(page_, &record, &found));
      if (found == 0) return values;
      values.push_back(string_of(record.value));
    }
  }
  Values read(std::int32_t isolation = ONCELOG_READ_COMMITTED, std::int64_t offset = 0) {
    EXPECT_EQ(fetch({.offset = offset, .isolation = isolation}), ONCELOG_OK);
    return page_values();
  }
  void poll_for_completions(std::size_t count) {
    while (done_.codes.size() < count && !HasFailure()) {
      ONCELOG_EXPECT_OK(oncelog_store_poll(store_, -1));
    }
  }

  TempDirectory temp_;
  Completions done_;
  oncelog_store* store_ = nullptr;
  oncelog_log* log_ = nullptr;
  oncelog_page* page_ = nullptr;
  oncelog_offsets* offsets_ = nullptr;
  oncelog_coordinator* coordinator_ = nullptr;
  oncelog_producer* producer_ = nullptr;
  oncelog_consumer* consumer_ = nullptr;
  oncelog_append_result appended_ = sized<oncelog_append_result>();
  oncelog_fetch_result fetched_ = sized<oncelog_fetch_result>();

 private:
  std::vector<oncelog_config*> configs_;
};

}  // namespace oncelog::test::c
