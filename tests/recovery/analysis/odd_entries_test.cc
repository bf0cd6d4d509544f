// What has the name of one of a partition's files and is none: links to nothing, pipes,
// directories, and sizes that no file of a log has. On the real disk: the simulated one knows no
// links.
#include <sys/stat.h>

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "recovery/inspect/verify.h"
#include "storage/segment/derived_file.h"
#include "tests/recovery/log_image.h"
#include "tests/recovery/recovery_support.h"

namespace oncelog::test {
namespace {

namespace fs = std::filesystem;

/// Segments 0 and 2 with their indexes, on the real disk.
class OddEntry : public ::testing::Test {
 protected:
  OddEntry() {
    LogImage image;
    image.add();
    image.add();
    image.roll();
    image.add();
    image.write_indexes();
    for (const Offset base : {Offset{0}, Offset{2}}) {
      write(log_name(base), image.log(base));
      for (const FileKind kind : {FileKind::kOffsetIndex, FileKind::kTimeIndex})
        write(file_name(kind, base), image.file(file_name(kind, base)));
    }
  }

  void write(const std::string& name, const std::vector<std::byte>& bytes) {
    EXPECT_TRUE(replace_file(real_files(), directory_.string(), name, bytes).ok());
  }
  std::string at(const std::string& name) const { return directory_.string() + '/' + name; }
  std::vector<std::string> names() const {
    std::vector<std::string> out;
    const auto entries = real_files().list(directory_.string());
    for (const DirEntry& entry : *entries)
      out.push_back(entry.name);
    return out;
  }
  Result<LoadedLog> recover(const RecoverOptions& options = small_options()) const {
    return recover_directory(real_files(), directory_.string(), root_at(0), options);
  }
  Result<VerifyReport> verify() const {
    return verify_partition(real_files(), directory_.string(), root_at(0), VerifyOptions{});
  }

  TempDirectory directory_;
};

// A link whose disk was not mounted, and a pipe, were "left alone": opening deleted the segment's
// indexes and the log began behind it, with exit code 0.
TEST_F(OddEntry, ThatHidesASegmentIsAnErrorAndNothingIsChanged) {
  const std::vector<std::function<void(const std::string&)>> kinds{
      [](const std::string& path) { fs::create_symlink("/not/mounted/0.log", path); },
      [](const std::string& path) { EXPECT_EQ(::mkfifo(path.c_str(), 0600), 0); },
  };
  for (const std::string& name : {log_name(0), log_name(2), log_name(0) + ".swap"}) {
    for (const auto& make : kinds) {
      const std::string spare = at("spare");
      const bool replaces = fs::exists(at(name));
      if (replaces) fs::rename(at(name), spare);
      make(at(name));
      const std::vector<std::string> before = names();
      RecoverOptions options = small_options();
      for (const OnDamage policy : {OnDamage::kFail, OnDamage::kCut, OnDamage::kReadOnly}) {
        options.on_damage = policy;
        const auto log = recover(options);

        ASSERT_FALSE(log.ok()) << name;
        EXPECT_EQ(log.error().code, ErrorCode::kDamaged);
        EXPECT_EQ(log.error().path, at(name));
      }
      const auto report = verify();
      ASSERT_TRUE(report.ok()) << to_string(report.error());
      EXPECT_TRUE(report->has_errors());
      ASSERT_FALSE(report->findings.empty());
      EXPECT_EQ(report->findings.front().file, name);
      EXPECT_EQ(names(), before);
      fs::remove(at(name));
      if (replaces) fs::rename(spare, at(name));
    }
  }
  EXPECT_TRUE(recover().ok());
}

TEST_F(OddEntry, ALinkToASegmentElsewhereIsASegment) {
  const TempDirectory elsewhere;
  fs::copy_file(at(log_name(0)), elsewhere.string() + "/0");
  fs::remove(at(log_name(0)));
  fs::create_symlink(elsewhere.string() + "/0", at(log_name(0)));

  const auto log = recover();

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->log_start, 0);
  EXPECT_EQ(log->log_end, 3);
}

// H-096
TEST_F(OddEntry, ADirectoryThatNeverWasASegmentIsLeftAlone) {
  fs::create_directory(at(log_name(7)));

  const auto log = recover();

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->log_end, 3);
  EXPECT_EQ(log->report.foreign, std::vector<std::string>{log_name(7)});
  EXPECT_TRUE(fs::is_directory(at(log_name(7))));
}

// One of a tebibyte, all of it a hole, was read to its end before anything was said.
TEST_F(OddEntry, AReplacementTooLargeForASegmentIsNotRead) {
  const std::string name = log_name(0) + ".swap";
  write(name, {});
  fs::resize_file(at(name), static_cast<std::uintmax_t>(kSegmentBytesMax) + 1);
  const std::vector<std::string> before = names();

  const auto log = recover();

  ASSERT_FALSE(log.ok());
  EXPECT_EQ(log.error().code, ErrorCode::kUnsupportedFormat);
  EXPECT_EQ(log.error().path, at(name));
  EXPECT_EQ(names(), before);
}

}  // namespace
}  // namespace oncelog::test
