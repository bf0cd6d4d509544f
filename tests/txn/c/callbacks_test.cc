// Callbacks, threads and ownership in the C API.
#include <algorithm>
#include <atomic>
#include <functional>
#include <thread>

#include <poll.h>

#include "tests/support/waiting.h"
#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

using Action = std::function<void()>;

void run_action(void* action, const oncelog_error*) {
  (*static_cast<Action*>(action))();
}

TEST_F(CApi, AnEventLoopCompletesAppendsInOrder) {
  pollfd watched{.events = POLLIN};
  ONCELOG_EXPECT_OK(oncelog_store_fd(store_, &watched.fd));
  for (const char* value : {"a", "b", "c"}) {
    ONCELOG_EXPECT_OK(
        oncelog_log_append_async(log_, batch_of({value}), nullptr, Completions::on_append, &done_));
  }
  EXPECT_TRUE(done_.codes.empty());

  while (done_.codes.size() < 3) {
    ASSERT_NE(::poll(&watched, 1, kHangMs), 0);
    ONCELOG_EXPECT_OK(oncelog_store_poll(store_, 0));
  }

  EXPECT_EQ(done_.values, (std::vector<std::int64_t>{0, 1, 2}));
}

TEST_F(CApi, CallbacksRunOnTheQueueOfTheirHandle) {
  reopen({{"driver", "thread"}});
  oncelog_queue* queue = nullptr;
  oncelog_log* log = nullptr;
  oncelog_store* store = nullptr;
  ONCELOG_EXPECT_OK(oncelog_queue_new(&queue));
  ONCELOG_EXPECT_OK(oncelog_log_on_queue(log_, queue, &log));
  ONCELOG_EXPECT_OK(oncelog_store_on_queue(store_, queue, &store));
  const oncelog_append_options options{sizeof(options), ONCELOG_APPEND_VALIDATE_IN_BACKGROUND};
  const oncelog_new_log wanted{sizeof(wanted), {"u", 0}};
  ONCELOG_EXPECT_OK(
      oncelog_log_append_async(log, batch_of({"a"}), &options, Completions::on_append, &done_));
  ONCELOG_EXPECT_OK(
      oncelog_store_create_logs_async(store, &wanted, 1, nullptr, Completions::on_status, &done_));
  for (int i = 0; i < 2; ++i)
    ONCELOG_EXPECT_OK(oncelog_store_delete_logs_async(store, &wanted.name, 1, nullptr,
                                                      Completions::on_status, &done_));
  ONCELOG_EXPECT_OK(oncelog_store_close(store_));
  EXPECT_TRUE(done_.codes.empty());

  pollfd watched{.events = POLLIN};
  ONCELOG_EXPECT_OK(oncelog_queue_fd(queue, &watched.fd));
  EXPECT_EQ(::poll(&watched, 1, 0), 1);
  ONCELOG_EXPECT_OK(oncelog_queue_poll(queue, 0, nullptr));
  EXPECT_EQ(::poll(&watched, 1, 0), 0);
  EXPECT_EQ(std::ranges::count(done_.codes, 0), 3);
  EXPECT_EQ(std::ranges::count(done_.codes, ONCELOG_ERR_NOT_FOUND), 1);
  oncelog_log_free(log);
  oncelog_store_free(store);
  oncelog_queue_free(queue);
}

TEST_F(CApi, AnAsynchronousFetchReturnsFileRanges) {
  ONCELOG_EXPECT_OK(oncelog_log_append(log_, batch_of({"a"}), nullptr, nullptr));
  oncelog_page* page = nullptr;
  ONCELOG_EXPECT_OK(oncelog_page_new(&page));
  const oncelog_fetch_request request{.struct_size = sizeof(request),
                                      .flags = ONCELOG_FETCH_FILE_RANGES};
  const auto fetched = [](void* done, const oncelog_error* error,
                          const oncelog_fetch_result* result) {
    Completions::on_value(done, error, result == nullptr ? -1 : result->next_offset);
  };
  ONCELOG_EXPECT_OK(oncelog_log_fetch_async(log_, &request, page, fetched, &done_));
  poll_for_completions(1);
  EXPECT_EQ(done_.values.at(0), 1);
  int fd = -1;
  std::int64_t position = 0;
  std::int64_t bytes = 0;
  ONCELOG_EXPECT_OK(oncelog_page_range(page, 0, &fd, &position, &bytes));
  char value = 0;
  EXPECT_EQ(::pread(fd, &value, 1, position + bytes - 2), 1);
  EXPECT_EQ(value, 'a');
  oncelog_page_free(page);
}

TEST_F(CApi, ARejectedBatchIsReportedToTheCallback) {
  oncelog_buffer* buffer = nullptr;
  ONCELOG_EXPECT_OK(oncelog_buffer_copy("junk", 4, &buffer));
  ONCELOG_EXPECT_OK(
      oncelog_log_append_async(log_, buffer, nullptr, Completions::on_append, &done_));

  poll_for_completions(1);

  EXPECT_EQ(done_.codes.at(0), ONCELOG_ERR_INVALID_RECORD);
  EXPECT_EQ(done_.values.at(0), -1);
}

TEST_F(CApi, EveryCallbackRunsOnceHoweverTheStoreEnds) {
  const auto start_calls = [&] {
    ONCELOG_EXPECT_OK(
        oncelog_log_append_async(log_, batch_of({"a"}), nullptr, Completions::on_append, &done_));
    ONCELOG_EXPECT_OK(
        oncelog_log_wait_async(log_, 1000, ONCELOG_READ_COMMITTED, Completions::on_status, &done_));
    ONCELOG_EXPECT_OK(oncelog_log_set_high_watermark_async(log_, 0, Completions::on_value, &done_));
    ONCELOG_EXPECT_OK(oncelog_coordinator_init_producer_async(coordinator_, "q", 1000, nullptr,
                                                              Completions::on_identity, &done_));
  };
  const std::map<std::string, std::function<oncelog_error*()>> endings{
      {"free only", [] { return nullptr; }},
      {"close store", [&] { return oncelog_store_close(store_); }},
      {"close log", [&] { return oncelog_log_close(log_); }},
      {"delete log", [&] { return oncelog_store_delete_log(store_, "t", 0); }}};
  for (const auto& [driver, shards] :
       {std::pair{"caller", "1"}, {"caller", "2"}, {"thread", "1"}, {"thread", "2"}}) {
    for (const auto& [name, ending] : endings) {
      reopen({{"driver", driver}, {"shards.per.directory", shards}});
      open_producer();
      done_ = {};

      start_calls();
      ONCELOG_EXPECT_OK(ending());
      start_calls();
      free_handles();

      EXPECT_EQ(done_.codes.size(), 8U) << driver << ", " << shards << ", " << name;
    }
  }
}

TEST_F(CApi, ACallbackCanStartCallsButCannotBlockOrPoll) {
  Action action = [&] {
    ONCELOG_EXPECT_INVALID(oncelog_log_append(log_, batch_of({"blocked"}), nullptr, nullptr));
    ONCELOG_EXPECT_INVALID(oncelog_log_configure(log_, config()));
    ONCELOG_EXPECT_INVALID(oncelog_store_close(store_));
    EXPECT_EQ(code_of(oncelog_store_poll(store_, 0)), ONCELOG_ERR_BUSY);
    EXPECT_EQ(read(), Values{"a"});
    ONCELOG_EXPECT_OK(
        oncelog_log_append_async(log_, batch_of({"b"}), nullptr, Completions::on_append, &done_));
  };
  ONCELOG_EXPECT_OK(oncelog_log_wait_async(log_, 0, ONCELOG_READ_COMMITTED, run_action, &action));
  EXPECT_EQ(append(batch_of({"a"})), ONCELOG_OK);

  poll_for_completions(1);

  EXPECT_EQ(read(), (Values{"a", "b"}));
}

TEST_F(CApi, ACallbackInAPollCanFreeEveryHandle) {
  Action action = [&] { free_handles(); };
  ONCELOG_EXPECT_OK(oncelog_log_wait_async(log_, 0, ONCELOG_READ_COMMITTED, run_action, &action));
  ONCELOG_EXPECT_OK(
      oncelog_log_wait_async(log_, 9, ONCELOG_READ_COMMITTED, Completions::on_status, &done_));
  EXPECT_EQ(append(batch_of({"a"})), ONCELOG_OK);

  poll_for_completions(1);

  EXPECT_EQ(done_.codes.at(0), ONCELOG_ERR_NOT_OPEN);
  reopen();
  EXPECT_EQ(read(), Values{"a"});
}

TEST_F(CApi, ThreadsShareALogWhoseStoreHandleWasFreed) {
  reopen({{"driver", "thread"}, {"shards.per.directory", "2"}});
  ONCELOG_EXPECT_INVALID(oncelog_store_poll(store_, 0));
  oncelog_store_free(std::exchange(store_, nullptr));
  std::atomic<int> acknowledged = 0;
  const auto count = [](void* counter, const oncelog_error* error, const oncelog_append_result*) {
    if (error == nullptr) ++*static_cast<std::atomic<int>*>(counter);
  };
  const auto write = [&] {
    for (int i = 0; i < 25; ++i) {
      ONCELOG_EXPECT_OK(
          oncelog_log_append_async(log_, batch_of({"a"}), nullptr, count, &acknowledged));
      ONCELOG_EXPECT_OK(oncelog_log_append(log_, batch_of({"b"}), nullptr, nullptr));
    }
  };

  std::thread other(write);
  write();
  other.join();

  EXPECT_EQ(read().size(), 100U);
  ONCELOG_EXPECT_OK(oncelog_log_close(log_));
  EXPECT_EQ(acknowledged, 50);
}

TEST_F(CApi, AdoptedMemoryIsReleasedOnceOnEveryPath) {
  oncelog_buffer* buffer = batch_of({"a"});
  oncelog_bytes bytes{};
  ONCELOG_EXPECT_OK(oncelog_buffer_bytes(buffer, &bytes));
  std::string memory = string_of(bytes);
  oncelog_buffer_free(buffer);
  std::atomic<int> released = 0;
  const auto adopt = [&](std::size_t size) {
    const auto release = [](void* counter) { ++*static_cast<std::atomic<int>*>(counter); };
    ONCELOG_EXPECT_OK(oncelog_buffer_adopt(memory.data(), size, release, &released, &buffer));
    return buffer;
  };

  oncelog_buffer_free(adopt(memory.size()));
  ONCELOG_EXPECT_INVALID(oncelog_log_append(nullptr, adopt(memory.size()), nullptr, nullptr));
  ONCELOG_EXPECT_INVALID(
      oncelog_log_append_async(log_, adopt(memory.size()), nullptr, nullptr, nullptr));
  EXPECT_EQ(append(adopt(5)), ONCELOG_ERR_INVALID_RECORD);
  EXPECT_EQ(append(adopt(memory.size())), ONCELOG_OK);
  free_handles();

  EXPECT_EQ(released, 5);
}

TEST_F(CApi, TheListenerReceivesEvents) {
  Values recovered;
  const auto listener = [](void* lines, std::int32_t kind, const char* topic, std::int32_t,
                           const char* line) {
    if (kind != ONCELOG_EVENT_RECOVERED) return;
    EXPECT_STREQ(topic, "t");
    static_cast<Values*>(lines)->emplace_back(line);
  };

  reopen({}, listener, &recovered);
  ONCELOG_EXPECT_OK(oncelog_store_close(store_));
  free_handles();

  ASSERT_EQ(recovered.size(), 1U);
  EXPECT_NE(recovered[0].find("event=recovered log=t-0"), std::string::npos);
}

TEST_F(CApi, AProducerThatIsCalledInACallbackKeepsItsRecords) {
  open_producer();
  const auto send = [this](const std::string& value) {
    const auto record = sized<oncelog_record>({.value = bytes_of(value)});
    return code_of(oncelog_producer_send(producer_, log_, &record));
  };
  ONCELOG_EXPECT_OK(oncelog_producer_begin(producer_));
  ASSERT_EQ(send("a"), ONCELOG_OK);
  Action misuse = [&] {
    EXPECT_EQ(send("b"), ONCELOG_OK);
    EXPECT_EQ(send(std::string(std::size_t{2} << 20, 'x')), ONCELOG_ERR_INVALID_ARGUMENT);
    ONCELOG_EXPECT_INVALID(oncelog_producer_send_offset(producer_, "g", "t", 0, 1));
    ONCELOG_EXPECT_INVALID(oncelog_producer_flush(producer_));
    ONCELOG_EXPECT_INVALID(oncelog_producer_commit(producer_));
    done_.codes.push_back(ONCELOG_OK);
  };
  oncelog_log* other = nullptr;
  ONCELOG_EXPECT_OK(oncelog_store_open_log(store_, "other", 0, nullptr, &other));
  ONCELOG_EXPECT_OK(oncelog_log_wait_async(other, 0, ONCELOG_READ_COMMITTED, run_action, &misuse));
  ONCELOG_EXPECT_OK(oncelog_log_append(other, batch_of({"wake"}), nullptr, nullptr));
  poll_for_completions(1);
  oncelog_log_free(other);

  ONCELOG_EXPECT_OK(oncelog_producer_commit(producer_));

  EXPECT_EQ(read(), (Values{"a", "b"}));
}

}  // namespace
}  // namespace oncelog::test::c
