// What the journal needs of the real machine: writes linked to their sync, O_DIRECT and memory
// files.
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <malloc.h>

#include "oncelog/sim.h"

#include "storage/io/device_calls.h"
#include "storage/io/huge_pages.h"
#include "storage/io/memory_file.h"
#include "storage/io/uring_io_queue.h"
#include "tests/storage/io/io_contract.h"
#include "tests/storage/io/sandbox.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"

namespace oncelog {
namespace {

IoRequest linked_write(std::shared_ptr<File> file, std::int64_t position, Buffer bytes) {
  std::vector<Buffer> buffers;
  buffers.push_back(std::move(bytes));
  IoRequest request = write_request(static_cast<std::uint64_t>(position), std::move(file), position,
                                    std::move(buffers));
  request.then_sync = true;
  request.may_block = false;
  return request;
}

IoCompletion complete_on(Io& io, IoRequest request) {
  const std::unique_ptr<IoQueue> queue = io.make_queue().value();
  queue->submit(std::move(request));
  std::vector<IoCompletion> done;
  while (done.empty())
    queue->poll(done, -1);
  return std::move(done.front());
}

TEST_P(IoContract, CompletesEachWriteWithASyncOnceEvenIfTheRingIsFull) {
  constexpr std::size_t kWrites = 100;
  const auto file = open("a");
  const auto queue = make_queue();
  for (std::size_t i = 0; i < kWrites; ++i)
    queue->submit(linked_write(file, static_cast<std::int64_t>(i), buffer_of("x")));

  const std::vector<IoCompletion> done = collect(*queue, kWrites);

  ASSERT_EQ(done.size(), kWrites);
  for (const IoCompletion& completion : done) {
    EXPECT_OK(completion.status);
    EXPECT_EQ(completion.kind, IoRequest::Kind::kWrite);
    EXPECT_EQ(completion.buffers.size(), 1U);
  }
  EXPECT_EQ(content(*file), std::string(kWrites, 'x'));
  EXPECT_EQ(queue->in_flight(), 0U);
}

TEST_P(SystemIoContract, DirectIoIsReportedTruthfullyAndKeepsTheContent) {
  constexpr std::size_t kBlock = 4096;
  const auto file = write_file("a", std::string(3 * kBlock, 'o'));

  const bool is_direct = file->use_direct_io();

  EXPECT_EQ((::fcntl(file->native_handle(), F_GETFL) & O_DIRECT) != 0, is_direct);
  const ReadMemory memory(kBlock);
  std::ranges::fill(memory.bytes(), std::byte{'n'});
  EXPECT_OK(complete_on(*io_, linked_write(file, kBlock, Buffer(memory.bytes(), [] {}))).status);
  EXPECT_EQ(content(*open("a", OpenMode::kRead)),
            std::string(kBlock, 'o') + std::string(kBlock, 'n') + std::string(kBlock, 'o'));
}

TEST(ReadMemory, SharesNoPageEvenIfPagesHave64KiB) {
  constexpr std::size_t kPage = std::size_t{64} << 10;
  for (const std::size_t bytes : {std::size_t{4096}, kPage + 4096}) {
    const ReadMemory memory(bytes);
    EXPECT_EQ(memory.bytes().size(), bytes);
    EXPECT_EQ(reinterpret_cast<std::uintptr_t>(memory.bytes().data()) % kPage, 0U);
    EXPECT_GE(::malloc_usable_size(memory.bytes().data()), bytes - 4096 + kPage);
  }
}

class LinkedSync : public ::testing::Test {
 protected:
  static Result<std::shared_ptr<Io>> make_ring() {
    SystemIoOptions options;
    options.backend = IoBackend::kUring;
    return make_system_io(options);
  }
  void SetUp() override {
    if (!make_ring().ok()) GTEST_SKIP() << "no io_uring";
  }
  static IoCompletion write_to(const std::string& path, OpenMode mode, std::size_t bytes) {
    const std::shared_ptr<Io> io = make_ring().value();
    return complete_on(*io, linked_write(io->files().open(path, mode).value(), 0,
                                         buffer_of(std::string(bytes, 'x'))));
  }

  const test::TempDirectory directory_;
};

TEST_F(LinkedSync, FollowsASuccessfulWrite) {
  for (const std::size_t bytes : {1U, 4096U, 1U << 20}) {
    const IoCompletion done = write_to(directory_.path("a"), OpenMode::kCreate, bytes);

    EXPECT_OK(done.status);
    EXPECT_TRUE(done.synced) << bytes;
    EXPECT_EQ(std::filesystem::file_size(directory_.path("a")), bytes);
  }
}

TEST_F(LinkedSync, ReportsItsFailure) {
  ASSERT_EQ(::mkfifo(directory_.path("pipe").c_str(), 0600), 0);  // can be written but not synced

  const IoCompletion done = write_to(directory_.path("pipe"), OpenMode::kReadWrite, 10);

  EXPECT_ERROR(ErrorCode::kIo, done.status);
  EXPECT_TRUE(done.synced);
}

TEST_F(LinkedSync, DoesNotFollowAFailedWrite) {
  ASSERT_OK(write_to(directory_.path("a"), OpenMode::kCreate, 1).status);

  const IoCompletion done = write_to(directory_.path("a"), OpenMode::kRead, 10);

  EXPECT_FALSE(done.status.ok());
  EXPECT_FALSE(done.synced);
}

// A file size limit makes the kernel write a part, and fail the rest.
TEST_F(LinkedSync, DoesNotFollowAShortWrite) {
  const int code = run_in_child([&] {
    std::signal(SIGXFSZ, SIG_IGN);
    const rlimit limit{10'000, 10'000};
    ::setrlimit(RLIMIT_FSIZE, &limit);
    const IoCompletion done = write_to(directory_.path("a"), OpenMode::kCreate, 20'000);
    return check(!done.status.ok() && done.status.error().code == ErrorCode::kDiskFull,
                 "the error") +
           check(!done.synced, "a part of the write counts as synced");
  });

  EXPECT_EQ(code, 0);
  EXPECT_EQ(std::filesystem::file_size(directory_.path("a")), 10'000U);
}

/// Submits at most `kEntries`, as a kernel does that is short of memory, and waits for them.
template <unsigned kEntries>
int submit_partly(io_uring* ring) {
  ring->sq.sqe_head = ring->sq.sqe_tail;
  *ring->sq.ktail = ring->sq.sqe_tail;
  const unsigned count = std::min(kEntries, io_uring_sq_ready(ring));
  const long result =
      ::syscall(SYS_io_uring_enter, ring->ring_fd, count, io_uring_cq_ready(ring) + count,
                IORING_ENTER_GETEVENTS, nullptr, 0L);
  return result < 0 ? -errno : static_cast<int>(result);
}

TEST_F(LinkedSync, CountsOnlyIfTheKernelTookItTogetherWithItsWrite) {
  const std::shared_ptr<Io> io = make_ring().value();
  const auto file = io->files().open(directory_.path("a"), OpenMode::kCreate).value();
  const auto queue = UringIoQueue::create(8, 4, &submit_partly<3>).value();
  for (int round = 0; round < 4; ++round) {  // the ring wraps around
    for (std::int64_t position = 0; position < 3; ++position)
      queue->submit(linked_write(file, position, buffer_of("x")));
    std::vector<IoCompletion> done;
    while (done.size() < 3)
      queue->poll(done, -1);

    for (const IoCompletion& completion : done) {
      EXPECT_OK(completion.status);
      EXPECT_EQ(completion.synced, completion.token != 1) << completion.token;
    }
  }
}

IoRequest self_syncing_write(std::shared_ptr<File> file, std::size_t bytes, bool may_block) {
  IoRequest request = linked_write(std::move(file), 0, buffer_of(std::string(bytes, 'x')));
  request.sync_bytes = static_cast<std::int64_t>(bytes);
  request.may_block = may_block;
  return request;
}

/// Writes to a new file on each backend, blocking and not, and counts the completions that
/// `is_right` rejects.
int count_wrong_writes(const std::string& path, std::size_t bytes,
                       const std::function<bool(const IoCompletion&)>& is_right) {
  int wrong = 0;
  for (const IoBackend backend : {IoBackend::kAutomatic, IoBackend::kPosix}) {
    for (const bool may_block : {false, true}) {
      std::filesystem::remove(path);
      const std::shared_ptr<Io> io = make_system_io({.backend = backend}).value();
      const auto file = io->files().open(path, OpenMode::kCreate).value();
      const IoCompletion done = complete_on(*io, self_syncing_write(file, bytes, may_block));
      wrong += check(is_right(done), io->description() + (may_block ? ", blocking" : ""));
    }
  }
  return wrong;
}

TEST(SyncFlag, NeedsNoSecondSystemCall) {
  const test::TempDirectory directory;
  const int code = run_in_child([&] {
    refuse_call(SYS_fdatasync, EIO);
    return count_wrong_writes(directory.path("a"), 5000, [](const IoCompletion& done) {
      return done.status.ok() && done.synced;
    });
  });

  if (code == kSandboxSkipped) GTEST_SKIP() << "no seccomp";
  EXPECT_EQ(code, 0);
}

TEST(SyncFlag, IsReplacedByASyncWhereItIsRefused) {
  const test::TempDirectory directory;
  const int code = run_in_child([&] {
    refuse_call(SYS_pwritev2, EOPNOTSUPP);
    refuse_call(SYS_fdatasync, EIO);  // shows who has called it
    return count_wrong_writes(directory.path("a"), 5000, [&](const IoCompletion& done) {
      const bool is_written = std::filesystem::file_size(directory.path("a")) == 5000;
      if (done.path == IoPath::kRing) return is_written && done.status.ok() && done.synced;
      // A worker runs the sync, and a blocking write leaves it to the caller.
      return is_written && done.synced == (done.path == IoPath::kWorker) &&
             done.status.ok() != done.synced;
    });
  });

  if (code == kSandboxSkipped) GTEST_SKIP() << "no seccomp";
  EXPECT_EQ(code, 0);
}

TEST(SyncFlag, DoesNotReportAShortWriteAsSynced) {
  const test::TempDirectory directory;
  const int code = run_in_child([&] {
    std::signal(SIGXFSZ, SIG_IGN);
    const rlimit limit{10'000, 10'000};
    ::setrlimit(RLIMIT_FSIZE, &limit);
    return count_wrong_writes(directory.path("a"), 20'000, [](const IoCompletion& done) {
      return !done.status.ok() && done.status.error().code == ErrorCode::kDiskFull && !done.synced;
    });
  });

  EXPECT_EQ(code, 0);
}

TEST(SyncFlag, IsNotTrustedOnAnUnknownFileSystem) {
  const UniqueFd file(::open("/proc/self/status", O_RDONLY | O_CLOEXEC));
  ASSERT_TRUE(file.valid());
  EXPECT_FALSE(honours_sync_flag(file.get()));
}

TEST(SyncFlag, CoversNoOtherWriteInTheSimulator) {
  const auto disk = std::make_shared<SimDisk>();
  ASSERT_OK(disk->write_file("a", std::vector<std::byte>(8192)));
  SimIo io(disk);
  const auto file = io.files().open("a", OpenMode::kReadWrite).value();
  ASSERT_OK(file->write_at(0, bytes_of("x")));
  ASSERT_OK(file->write_at(4096, bytes_of("y")));

  ASSERT_OK(complete_on(io, {.kind = IoRequest::Kind::kSync,
                             .file = file,
                             .position = 4096,
                             .buffers = {},
                             .sync_bytes = 1})
                .status);

  disk->power_cut(PowerCut::kNoneKept, 1);
  EXPECT_EQ(disk->read_file("a")->at(0), std::byte{0});
  EXPECT_EQ(disk->read_file("a")->at(4096), std::byte{'y'});
}

TEST(MemoryFile, NeedsNoMemfdCreate) {
  const test::TempDirectory directory;
  const int code = run_in_child([&] {
    refuse_call(SYS_memfd_create, EPERM);
    const Result<std::shared_ptr<File>> file = make_memory_file(directory.path("0.log"));
    if (!file.ok()) return check(false, to_string(file.error()));
    struct stat status {};
    const bool is_written = (*file)->write_at(5, bytes_of("abc")).ok() &&
                            ::fstat((*file)->native_handle(), &status) == 0;
    return check(is_written && status.st_size == 8 && status.st_nlink == 0, "a nameless file");
  });

  if (code == kSandboxSkipped) GTEST_SKIP() << "no seccomp";
  EXPECT_EQ(code, 0);
}

TEST(MemoryFile, IsSparseAndHasADescriptorThatProgramsDoNotInherit) {
  constexpr std::int64_t kFar = std::int64_t{1} << 30;
  const std::shared_ptr<File> file = make_memory_file("t-0/0.log").value();
  EXPECT_EQ(file->stat()->size, 0);

  ASSERT_OK(file->write_at(kFar, bytes_of("abc")));

  std::vector<std::byte> read(10);
  read.resize(file->read_at(kFar - 1, read).value());
  EXPECT_EQ(text_of(read), std::string("\0abc", 4));
  struct stat status {};
  ASSERT_EQ(::fstat(file->native_handle(), &status), 0);
  EXPECT_LT(status.st_blocks * 512, kFar / 16);
  EXPECT_NE(::fcntl(file->native_handle(), F_GETFD) & FD_CLOEXEC, 0);
  EXPECT_EQ(file->path(), "t-0/0.log");
}

TEST(MemoryFile, ReportsALackOfDescriptors) {
  const int code = run_in_child([] {
    const rlimit limit{0, 0};
    ::setrlimit(RLIMIT_NOFILE, &limit);
    const Result<std::shared_ptr<File>> file = make_memory_file("t-0/0.log");
    return check(!file.ok() && file.error().sys_errno == EMFILE, "EMFILE");
  });

  EXPECT_EQ(code, 0);
}

}  // namespace
}  // namespace oncelog
