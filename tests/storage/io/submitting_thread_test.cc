// The ring ties a request to the thread that submitted it: such a thread may exit, and a thread
// with a RingAvoidance submits nothing.
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <poll.h>

#include "storage/io/huge_pages.h"
#include "storage/io/ring_avoidance.h"
#include "storage/io/uring_io_queue.h"
#include "tests/storage/io/io_contract.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"

namespace oncelog {
namespace {

class SubmittingThread : public ::testing::Test {
 protected:
  void SetUp() override {
    Result<std::shared_ptr<Io>> io = make_system_io({.backend = IoBackend::kUring});
    if (!io.ok()) GTEST_SKIP() << "no io_uring";
    io_ = *io;
    queue_ = io_->make_queue().value();
  }
  std::shared_ptr<File> open(const std::string& name, OpenMode mode = OpenMode::kCreate) {
    return io_->files().open(directory_.path(name), mode).value();
  }
  void submit_frame(const std::shared_ptr<File>& file, Buffer bytes, std::int64_t position = 0) {
    IoRequest write = write_request(0, file, position, {});
    write.buffers.push_back(std::move(bytes));
    write.may_block = false;
    write.then_sync = true;
    queue_->submit(std::move(write));
  }
  std::vector<IoCompletion> drain(std::vector<IoCompletion> done = {}) {
    while (queue_->in_flight() > 0)
      queue_->poll(done, -1);
    return done;
  }

  const test::TempDirectory directory_;
  std::shared_ptr<Io> io_;
  std::unique_ptr<IoQueue> queue_;
};

// Only a direct write, which no kernel thread runs, leaves the start of its sync to the submitter.
TEST_F(SubmittingThread, MayExitBeforeALinkedSyncStarts) {
  const ReadMemory memory(256 << 10);
  const auto file = open("a");
  ASSERT_OK(file->write_at(0, std::vector<std::byte>(memory.bytes().size())));
  ASSERT_OK(file->sync());
  static_cast<void>(file->use_direct_io());

  for (int round = 0; round < 200; ++round) {
    std::vector<IoCompletion> done;
    std::thread([&] {
      submit_frame(file, Buffer(memory.bytes(), [] {}));
      queue_->poll(done, 0);
    }).join();

    ASSERT_OK(drain(std::move(done)).at(0).status);
  }
}

TEST_F(SubmittingThread, UsesWorkersOnlyWhileItAvoidsTheRing) {
  const auto file = open("a");
  for (const bool is_avoided : {true, false}) {
    const RingAvoidance avoidance(is_avoided);
    for (std::int64_t position = 0; position < 20; ++position)
      submit_frame(file, buffer_of("x"), position);

    const std::vector<IoCompletion> done = drain();

    ASSERT_EQ(done.size(), 20U);
    for (const IoCompletion& completion : done) {
      EXPECT_OK(completion.status);
      EXPECT_TRUE(completion.synced);
      EXPECT_EQ(completion.path, is_avoided ? IoPath::kWorker : IoPath::kRing);
    }
  }
}

TEST_F(SubmittingThread, LeavesItsWorkersCompletionsToAnEventLoop) {
  std::vector<IoCompletion> done;
  for (int round = 0; round < 20; ++round) {
    std::thread([&] {
      const RingAvoidance avoidance(true);
      submit_frame(open("a"), buffer_of("x"));
      queue_->poll(done, 0);
    }).join();

    while (queue_->in_flight() > 0) {
      pollfd handle{queue_->native_handle(), POLLIN, 0};
      ASSERT_EQ(::poll(&handle, 1, test::kHangMs), 1);
      queue_->poll(done, 0);
    }
  }
  EXPECT_EQ(done.size(), 20U);
}

// `synced` keeps the caller from submitting the sync again.
TEST_F(SubmittingThread, GetsAFailedSyncAsOneThatRan) {
  const auto file = io_->files().open("/dev/null", OpenMode::kReadWrite).value();  // has no fsync
  for (const bool is_avoided : {true, false}) {
    const RingAvoidance avoidance(is_avoided);
    submit_frame(file, buffer_of("x"));

    const std::vector<IoCompletion> done = drain();

    EXPECT_ERROR(ErrorCode::kIo, done.at(0).status);
    EXPECT_TRUE(done.at(0).synced);
  }
}

TEST_F(SubmittingThread, GetsNoSyncAfterAWorkersFailedWrite) {
  open("a");
  const RingAvoidance avoidance(true);
  submit_frame(open("a", OpenMode::kRead), buffer_of("x"));

  const std::vector<IoCompletion> done = drain();

  EXPECT_FALSE(done.at(0).status.ok());
  EXPECT_FALSE(done.at(0).synced);
}

/// A kernel that is out of memory.
int refuse_submission(io_uring* /*ring*/) {
  EXPECT_FALSE(RingAvoidance::is_active());
  return -ENOMEM;
}

TEST_F(SubmittingThread, DoesNotSubmitTheEntriesThatAnotherLeft) {
  queue_ = UringIoQueue::create(8, 4, &refuse_submission).value();
  std::vector<IoCompletion> done;
  submit_frame(open("a"), buffer_of("x"));
  ASSERT_EQ(queue_->poll(done, 0), 0U);

  const RingAvoidance avoidance(true);
  done = drain();

  EXPECT_OK(done.at(0).status);
  EXPECT_EQ(done.at(0).path, IoPath::kWorker);
}

}  // namespace
}  // namespace oncelog
