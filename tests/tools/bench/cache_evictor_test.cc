// The eviction of old pages during a run of the many-log workload.
#include "tools/bench/workloads/cache_evictor.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/io/unique_fd.h"
#include "tests/support/assert_ok.h"
#include "tests/support/waiting.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

class CacheEviction : public ::testing::Test {
 protected:
  using Prefixes = std::vector<FileAges::Prefix>;

  std::string path_of(const std::string& name) const { return directory_.path() + '/' + name; }

  void grow(const std::string& name, std::size_t bytes) const {
    std::ofstream(path_of(name), std::ios::app) << std::string(bytes, 'x');
  }

  /// REQUIRES: `offset` is a multiple of the page size.
  bool is_cached(const std::string& name, ::off_t offset) const {
    const UniqueFd file(::open(path_of(name).c_str(), O_RDONLY | O_CLOEXEC));
    void* const page = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, file.get(), offset);
    unsigned char state = 0;
    EXPECT_EQ(::mincore(page, 1, &state), 0);
    ::munmap(page, 1);
    return (state & 1U) != 0;
  }

  const TemporaryDirectory directory_ = TemporaryDirectory::make("oncelog-test").value();
};

TEST_F(CacheEviction, OldestBytesLeaveFirstAcrossFiles) {
  FileAges ages(directory_.path(), 100);
  std::filesystem::create_directory(path_of("t-0"));
  grow("t-0/a", 60);
  EXPECT_EQ(ages.step(), Prefixes());
  grow("b", 50);
  EXPECT_EQ(ages.step(), (Prefixes{{path_of("t-0/a"), 10}}));

  grow("t-0/a", 70);

  EXPECT_EQ(ages.step(), (Prefixes{{path_of("t-0/a"), 60}, {path_of("b"), 20}}));
  EXPECT_EQ(ages.step(), Prefixes());
}

TEST_F(CacheEviction, RecycledFileCountsAsNew) {
  FileAges ages(directory_.path(), 100);
  grow("reserved", 100);
  ages.step();

  std::filesystem::rename(path_of("reserved"), path_of("active"));

  EXPECT_EQ(ages.step(), (Prefixes{{path_of("reserved"), 100}}));
}

TEST_F(CacheEviction, JournalIsIgnored) {
  grow("oncelog.journal", 200);

  EXPECT_EQ(FileAges(directory_.path(), 100).step(), Prefixes());
}

TEST_F(CacheEviction, NextStepContinuesALongScan) {
  for (int i = 0; i < FileAges::kStepFilesMax + 10; ++i)
    grow(text("{}", i), 1);
  FileAges ages(directory_.path(), 1);

  EXPECT_EQ(std::ssize(ages.step()), FileAges::kStepFilesMax - 1);
  EXPECT_EQ(std::ssize(ages.step()), 10);
}

TEST_F(CacheEviction, ThreadEvictsOnlyOldPages) {
  grow("probe", 1);
  ASSERT_OK(drop_cached(directory_.path()));
  if (is_cached("probe", 0)) GTEST_SKIP() << "this file system cannot evict pages";
  grow("a", 8 << 20);
  const UniqueFd file(::open(path_of("a").c_str(), O_RDONLY | O_CLOEXEC));
  ASSERT_EQ(::fdatasync(file.get()), 0);

  {
    const CacheEvictor evictor(directory_.path(), 4 << 20);
    EXPECT_TRUE(test::eventually([&] { return !is_cached("a", 0) && evictor.cpu_ms() > 0; }));
  }

  EXPECT_TRUE(is_cached("a", 7 << 20));
}

}  // namespace
}  // namespace oncelog::tools::bench
