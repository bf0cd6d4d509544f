// The I/O layer when the process runs out of threads, descriptors or memory.
#include "storage/io/shortage.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <thread>

#include <gtest/gtest.h>
#include <linux/magic.h>

#include "oncelog/fault_io.h"
#include "oncelog/sim.h"

#include "storage/io/kernel_version.h"
#include "storage/io/pause.h"
#include "tests/storage/io/io_contract.h"
#include "tests/storage/io/sandbox.h"
#include "tests/support/temp_directory.h"

namespace oncelog {
namespace {

class IoShortage : public ::testing::Test {
 protected:
  using Body = std::function<int(Io&, IoQueue&, const std::shared_ptr<File>&)>;

  /// Runs `body` in a child process, which may lower its limits, and expects it to return 0.
  void in_child(IoBackend backend, const Body& body) const {
    const int code = run_in_child([&] {
      const auto io = make_system_io({.backend = backend}).value();
      const auto file = io->files().open(directory_.path("a"), OpenMode::kCreate).value();
      return body(*io, *io->make_queue().value(), file);
    });
    if (code == kSandboxSkipped) GTEST_SKIP() << "cannot restrict a child process";
    EXPECT_EQ(code, 0);
  }

  /// Submits syncs, and writes that are large enough to go through the ring.
  static void submit_many(IoQueue& queue, const std::shared_ptr<File>& file) {
    constexpr std::int64_t kBytes = 256 << 10;
    for (std::int64_t i = 0; i < 4; ++i) {
      std::vector<Buffer> buffers;
      buffers.emplace_back(std::vector<std::byte>(kBytes));
      queue.submit(write_request(0, file, i * kBytes, std::move(buffers)));
      queue.submit(sync_request(0, file));
    }
  }

  /// Waits for all requests and returns the first error.
  static Status drain(IoQueue& queue, std::vector<IoCompletion> done = {}) {
    while (queue.in_flight() > 0)
      queue.poll(done, -1);
    for (const IoCompletion& completion : done)
      ONCELOG_TRY(completion.status);
    return {};
  }

  static int check_ok(const Status& status) {
    return status.ok() ? 0 : check(false, to_string(status.error()));
  }
  static bool is_fatal(const Status& status) {
    return !status.ok() && !is_shortage(status.error());
  }

  test::TempDirectory directory_;
};

TEST_F(IoShortage, RequestsSucceedWhileNoThreadCanStart) {
  for (const IoBackend backend : {IoBackend::kAutomatic, IoBackend::kPosix}) {
    in_child(backend, [](Io& io, IoQueue& queue, const std::shared_ptr<File>& file) {
      constexpr uid_t kNobody = 65534;  // the limit does not apply to root
      const rlimit none{0, 0};
      if (::getuid() == 0 && ::setuid(kNobody) != 0) return kSandboxSkipped;
      if (::setrlimit(RLIMIT_NPROC, &none) != 0) return kSandboxSkipped;
      submit_many(queue, file);
      return check_ok(drain(queue)) + check_ok(pause(io, 1));
    });
  }
}

TEST_F(IoShortage, RequestsOutliveTheThreadThatSubmittedThem) {
  in_child(IoBackend::kAutomatic, [](Io&, IoQueue& queue, const std::shared_ptr<File>& file) {
    int failures = 0;
    for (int round = 0; round < 20; ++round) {
      std::vector<IoCompletion> done;
      std::thread([&] {
        submit_many(queue, file);
        queue.poll(done, 0);
      }).join();
      failures += check_ok(drain(queue, std::move(done)));
    }
    return failures;
  });
}

TEST_F(IoShortage, ClosingAndPausingNeedNoDescriptor) {
  in_child(IoBackend::kAutomatic, [](Io& io, IoQueue&, const std::shared_ptr<File>& file) {
    const rlimit few{3, 3};
    if (::setrlimit(RLIMIT_NOFILE, &few) != 0) return kSandboxSkipped;
    return check(io.files().descriptor_limit() == 3, "limit") + check_ok(file->close()) +
           check_ok(pause(io, 1));
  });
}

TEST_F(IoShortage, AFailedSyncIsNeverAShortage) {
  in_child(IoBackend::kPosix, [this](Io& io, IoQueue& queue, const std::shared_ptr<File>& file) {
    for (const long call : {SYS_fdatasync, SYS_fsync, SYS_syncfs})
      refuse_call(call, ENOMEM);
    queue.submit(sync_request(0, file));
    return check(is_fatal(file->sync()), "file") + check(is_fatal(drain(queue)), "queue") +
           check(is_fatal(io.files().sync_directory(directory_.string())), "directory") +
           check(is_fatal(io.files().sync_file_system(directory_.string())), "file system");
  });
}

TEST_F(IoShortage, InjectedEnomemIsRetriedForWritesButNotForSyncs) {
  const auto plan = std::make_shared<FaultPlan>();
  FaultIo io(std::make_shared<SimIo>(std::make_shared<SimDisk>()), plan);
  const auto file = io.files().open("a", OpenMode::kCreate).value();
  const auto queue = io.make_queue().value();
  ASSERT_TRUE(plan->add({.on = FaultPoint::kWrite, .times = 5, .sys_errno = ENOMEM}).ok());
  ASSERT_TRUE(plan->add({.on = FaultPoint::kFsync, .times = 2, .sys_errno = ENOMEM}).ok());

  EXPECT_TRUE(file->write_at(0, bytes_of("abc")).ok());
  EXPECT_TRUE(is_fatal(file->sync()));
  queue->submit(sync_request(0, file));
  EXPECT_TRUE(is_fatal(drain(*queue)));
  EXPECT_EQ(plan->hits(), 7);
}

TEST(KernelVersion, TheSyncFlagOfBtrfsAndOverlayfsIsTrustedFromLinux61) {
  for (const std::uint32_t type :
       {std::uint32_t{BTRFS_SUPER_MAGIC}, std::uint32_t{OVERLAYFS_SUPER_MAGIC}}) {
    for (const char* release : {"6.1", "6.1.0-18-amd64", "6.12.3", "7.0"})
      EXPECT_TRUE(honours_sync_flag(type, release)) << release;
    for (const char* release : {"6.0.19", "5.19.17", "5.15.0-50-generic", ""})
      EXPECT_FALSE(honours_sync_flag(type, release)) << release;
  }
  EXPECT_TRUE(honours_sync_flag(EXT4_SUPER_MAGIC, "5.4.0"));
  EXPECT_TRUE(honours_sync_flag(XFS_SUPER_MAGIC, "5.4.0"));
  EXPECT_FALSE(honours_sync_flag(NFS_SUPER_MAGIC, "6.12.3"));
}

TEST(KernelVersion, SyncfsIsTrustedFromLinux517) {
  for (const char* release : {"5.17", "5.17.0-rc3", "5.19.0-28-amd64", "6.1.0", "10.0"})
    EXPECT_TRUE(syncfs_reports_errors(release)) << release;
  for (const char* release :
       {"5.16.20", "5.8", "4.18.0-553.el8", "3.10.0", "5.", "6", ".9", "x", ""})
    EXPECT_FALSE(syncfs_reports_errors(release)) << release;
}

}  // namespace
}  // namespace oncelog
