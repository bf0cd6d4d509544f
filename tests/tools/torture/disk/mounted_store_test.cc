// Stores on file systems of their own: the reserve on ext4, XFS and btrfs, a lack of inodes, a
// frozen disk, and overlayfs.
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>

#include <gtest/gtest.h>
#include <linux/fs.h>

#include "tests/storage/io/sandbox.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/store/many_logs.h"
#include "tools/common/disk/file_system.h"
#include "tools/common/disk/loop_device.h"
#include "tools/common/disk/sandbox.h"
#include "txn/datadir/reserve.h"

namespace oncelog::testing {
namespace {

using tools::FileSystemKind;

constexpr std::int64_t kMountedReserve = 32 << 20;

UniqueFd open_or_create(const std::string& path) {
  return UniqueFd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
}

/// Runs `body` in a child process, whose working directory has the file system at "disk".
void on_new_disk(FileSystemKind kind, const std::function<void()>& body) {
  if (const auto why = tools::why_no_disks()) GTEST_SKIP() << *why;
  if (const auto why = tools::why_unavailable(kind)) GTEST_SKIP() << *why;
  const test::TempDirectory scratch;
  const auto mount_and_run = [&] {
    ASSERT_OK(tools::enter_private_mounts(scratch.path()));
    std::filesystem::current_path(scratch.path());
    std::filesystem::create_directory("disk");
    const UniqueFd image = open_or_create("image");
    std::filesystem::resize_file("image", tools::disk_bytes(kind));
    ASSERT_OK(tools::make_file_system(kind, "image"));
    const auto device = tools::LoopDevice::attach(image, {tools::LoopCache::kReads}, ".");
    ASSERT_OK(device);
    const auto mount = tools::Mount::mount(kind, device->path(), "disk");
    ASSERT_OK(mount);
    body();
  };
  const int code = run_in_child([&] {
    mount_and_run();
    return std::fflush(stdout) != 0 || ::testing::Test::HasFailure() ? 1 : 0;
  });
  if (code == kSandboxSkipped) GTEST_SKIP() << "no seccomp or overlayfs";
  EXPECT_EQ(code, 0);
}

/// Takes all free space, and returns how much that was.
std::int64_t take_free_space() {
  const UniqueFd file = open_or_create("disk/ballast");
  EXPECT_EQ(::syncfs(file.get()), 0);
  const std::int64_t before = ::lseek(file.get(), 0, SEEK_END);
  std::int64_t size = before;
  for (std::int64_t step = 16 << 20; step >= 4096; step /= 4) {
    while (::fallocate(file.get(), 0, size, step) == 0)
      size += step;
  }
  return size - before;
}

/// A reserve in "disk", as a store starts it.
struct StartedReserve {
  StartedReserve() {
    EXPECT_OK(reserve.open());
    EXPECT_OK(reserve.watch(kMountedReserve, 0));
    EXPECT_OK(reserve.refill());
  }
  /// Fills the disk, releases all that `use` may have, and returns the freed part of the reserve.
  double release(Reserve::Use use) {
    take_free_space();
    Reserve::Demand demand{use};
    std::int64_t freed = 0;
    while (reserve.release_piece(demand)) {
      const std::int64_t piece = take_free_space();
      EXPECT_LT(piece, kMountedReserve / 8);
      freed += piece;
    }
    return static_cast<double>(freed) / kMountedReserve;
  }

  std::shared_ptr<Io> io = make_system_io().value();
  Reserve reserve{io->files(), "disk"};
};

using MountedReserve = ::testing::TestWithParam<FileSystemKind>;
INSTANTIATE_TEST_SUITE_P(FileSystems, MountedReserve, ::testing::ValuesIn(tools::kFileSystems),
                         [](const auto& one) { return std::string(to_string(one.param)); });

TEST_P(MountedReserve, FreesItsSizeGraduallyAndKeepsAQuarterForDeletions) {
  on_new_disk(GetParam(), [] {
    StartedReserve started;

    EXPECT_NEAR(started.release(Reserve::Use::kLog), 0.75, 0.03);
    EXPECT_NEAR(started.release(Reserve::Use::kDirectory), 0.25, 0.03);
  });
}

TEST_P(MountedReserve, ReplacesPiecesThatAreSparseOrShared) {
  on_new_disk(GetParam(), [] {
    ASSERT_EQ(StartedReserve().reserve.held_bytes(), kMountedReserve);
    std::filesystem::resize_file("disk/oncelog.reserve.2", 0);
    std::filesystem::resize_file("disk/oncelog.reserve.2", kMountedReserve / 16);
    std::filesystem::create_hard_link("disk/oncelog.reserve.5", "disk/link");
    const bool is_cloned = ::ioctl(open_or_create("disk/clone").get(), FICLONE,
                                   open_or_create("disk/oncelog.reserve.9").get()) == 0;
    ASSERT_EQ(is_cloned, GetParam() != FileSystemKind::kExt4);

    EXPECT_NEAR(StartedReserve().release(Reserve::Use::kDirectory), 1, 0.03);
  });
}

TEST_P(MountedReserve, ReplacesTheSingleFileOfEarlierReleasesOnAFullDisk) {
  on_new_disk(GetParam(), [] {
    ASSERT_EQ(::fallocate(open_or_create("disk/oncelog.reserve").get(), 0, 0, kMountedReserve), 0);
    take_free_space();

    StartedReserve started;

    EXPECT_FALSE(std::filesystem::exists("disk/oncelog.reserve"));
    EXPECT_NEAR(started.release(Reserve::Use::kDirectory), 1, 0.1);
  });
}

/// Polls until `condition` holds; false after a minute.
bool poll_store_until(Store& store, const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (!condition() && std::chrono::steady_clock::now() < deadline)
    store.poll(10'000'000);
  return condition();
}

/// A store with 30 logs on a disk that has space, but no free inode.
struct StoreWithoutInodes {
  StoreWithoutInodes() {
    std::filesystem::create_directory("few");
    EXPECT_EQ(::mount("few", "few", "tmpfs", 0, "size=200m,nr_inodes=1000"), 0);
    store = Store::open(options).value();
    logs = must_open(store->create_logs(new_logs(30, {.segment_bytes = 4096})));
    EXPECT_TRUE(poll_store_until(
        *store, [] { return std::filesystem::exists("few/data/oncelog.reserve.inode.272"); }));
    append_to_all(*store, logs);
    take_inodes();
  }
  void take_inodes() {
    while (open_or_create("few/" + std::to_string(taken)).valid())
      ++taken;
  }

  StoreOptions options{.data_dirs = {"few/data"},
                       .driver = Driver::kCaller,
                       .commit = CommitStrategy::kSharedJournal};
  std::shared_ptr<Store> store;
  ManyLogs logs;
  int taken = 0;
};

TEST(NoFreeInodes, LetsRecordsBeDeletedAndAllLogsClose) {
  on_new_disk(FileSystemKind::kExt4, [] {
    const StoreWithoutInodes full;

    EXPECT_OK(full.logs[0]->delete_records(1));
    EXPECT_OK(full.store->close());
  });
}

TEST(NoFreeInodes, LetsAReplayFinishADeferredRoll) {
  on_new_disk(FileSystemKind::kExt4, [] {
    StoreWithoutInodes full;
    must_append(*full.logs[0], make_batch({.value = std::string(4'000, 'v')}));
    full.logs.clear();
    full.store.reset();
    std::filesystem::remove("few/data/t-0/00000000000000000001.log");
    full.take_inodes();

    const auto store = Store::open(full.options);

    ASSERT_OK(store);
    EXPECT_EQ(must_open((*store)->open_logs(nullptr)).at(0)->offsets().log_end, 2);
  });
}

TEST(FrozenDisk, OfLinkedLogsDoesNotStallTheOthers) {
  on_new_disk(FileSystemKind::kExt4, [] {
    const StoreOptions options{.data_dirs = {"data"},
                               .io = make_system_io({.sync_concurrency = 2}).value(),
                               .driver = Driver::kCaller,
                               .reserve_bytes = 0};
    std::filesystem::create_directory("data");
    for (const std::string name : {"t-1", "t-2", "t-3"}) {
      std::filesystem::create_directory("disk/" + name);
      std::filesystem::create_directory_symlink("../disk/" + name, "data/" + name);
    }
    const auto store = Store::open(options).value();
    ManyLogs logs;
    for (const int partition : {1, 2, 3, 0})
      logs.push_back(store->open_log({"t", partition}).value());
    append_to_all(*store, logs);
    const UniqueFd disk(::open("disk", O_RDONLY | O_CLOEXEC));
    ASSERT_EQ(::ioctl(disk.get(), FIFREEZE, 0), 0);
    int acknowledged = 0;

    for (const std::shared_ptr<Log>& log : logs) {
      log->append(make_batch({.value = std::string(200'000, 'v')}), {},
                  [&](const Result<AppendResult>& result) { acknowledged += result.ok() ? 1 : 0; });
      store->poll();
    }

    EXPECT_TRUE(poll_store_until(*store, [&] { return acknowledged == 1; }));
    ASSERT_EQ(::ioctl(disk.get(), FITHAW, 0), 0);
    EXPECT_TRUE(poll_store_until(*store, [&] { return acknowledged == 4; }));
    EXPECT_OK(store->close());
  });
}

std::int64_t bytes_read_by_process() {
  std::string name;
  std::int64_t bytes = 0;
  std::ifstream("/proc/self/io") >> name >> bytes;
  return bytes;
}

TEST(OverlayWithSeccomp, CopiesFetchedBytesOnce) {
  on_new_disk(FileSystemKind::kExt4, [] {
    for (const char* const name : {"disk/lower", "disk/upper", "disk/work", "root"})
      std::filesystem::create_directory(name);
    if (::mount("overlay", "root", "overlay", 0,
                "lowerdir=disk/lower,upperdir=disk/upper,workdir=disk/work") != 0)
      ::_exit(kSandboxSkipped);
    refuse_call(SYS_kexec_load, EPERM);
    const auto store = Store::open({.data_dirs = {"root/data"}, .reserve_bytes = 0}).value();
    const auto log = store->open_log({"t", 0}).value();
    for (int i = 0; i < 20; ++i)
      must_append(*log, make_batch({.value = std::string(50'000, 'v')}));
    FetchBuffer buffer;
    const std::int64_t before = bytes_read_by_process();

    const std::int64_t fetched = log->fetch({.bytes_max = 256 << 10}, buffer).value().bytes;

    EXPECT_LT(bytes_read_by_process() - before, fetched * 3 / 2);
  });
}

}  // namespace
}  // namespace oncelog::testing
