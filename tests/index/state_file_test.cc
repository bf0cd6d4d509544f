// The layout of state files, the layouts of earlier releases, and copies.
#include "oncelog/state_file.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/sim.h"

#include "storage/base/unknown_version.h"
#include "tests/support/assert_ok.h"

namespace oncelog {
namespace {

constexpr StateFile kStrictState{.name = "state", .remedy = "delete it", .bytes_max = 100};
constexpr StateFile kLenientState{.reads_unchecked = true, .reads_leading_checksum = true};

TEST(StateFile, HasTheDocumentedLayout) {
  const std::string lines = "cleanup.policy=compact\nretention.ms=5\n";
  const std::string encoded = "version=1\n" + lines + "crc32c=362824664\n";

  EXPECT_EQ(kStrictState.encode(lines), encoded);
  EXPECT_EQ(kStrictState.decode(encoded)->lines, lines);
  EXPECT_EQ(kStrictState.decode(encoded)->position, 10);
  EXPECT_EQ(kStrictState.decode(kStrictState.encode(""))->lines, "");
  EXPECT_EQ(kStrictState.decode(kStrictState.encode("crc32c=1"))->lines, "crc32c=1\n");
}

TEST(StateFile, NoChangedByteMakesItPassForAFileWithoutAChecksum) {
  for (const char* const lines : {"", "t-0\n"}) {
    const std::string encoded = kLenientState.encode(lines);
    for (std::size_t i = 0; i < encoded.size(); ++i) {
      for (int mask = 1; mask < 256; ++mask) {
        std::string changed = encoded;
        changed[i] = static_cast<char>(changed[i] ^ mask);
        ASSERT_FALSE(kLenientState.decode(changed).ok()) << changed;
      }
    }
  }
}

TEST(StateFile, ATruncationYieldsNoneOfItsLines) {
  const std::string encoded = kLenientState.encode("t-0\nt-1\n");
  for (std::size_t size = kLenientState.version_line.size(); size < encoded.size(); ++size)
    EXPECT_ERROR(ErrorCode::kDamaged, kLenientState.decode(encoded.substr(0, size))) << size;
}

TEST(StateFile, ReadsEarlierLayoutsOnlyIfAsked) {
  const std::string leading = "crc32c e3069283\n123456789";
  EXPECT_EQ(kLenientState.decode(leading)->lines, "123456789");
  EXPECT_TRUE(kLenientState.decode(leading)->is_checked);
  EXPECT_ERROR(ErrorCode::kDamaged, kStrictState.decode(leading));
  for (const std::string plain : {"", "t-0\n", "crc32c e3069283\n123456788"}) {
    EXPECT_EQ(kLenientState.decode(plain)->lines, plain);
    EXPECT_FALSE(kLenientState.decode(plain)->is_checked);
    EXPECT_ERROR(ErrorCode::kDamaged, kStrictState.decode(plain));
  }
}

TEST(StateFile, RefusesAnotherVersion) {
  for (const char* const version : {"version=2", "version=10"}) {
    const std::string encoded = StateFile{.version_line = version}.encode("t-0\n");
    EXPECT_TRUE(kLenientState.decode(encoded).error().message.starts_with("unknown version"));
  }
}

TEST(StateFile, AnotherVersionIsRecognisedAfterContextIsAdded) {
  const Error original =
      kStrictState.decode(StateFile{.version_line = "version=2"}.encode("t-0\n")).error();
  EXPECT_EQ(original.code, ErrorCode::kDamaged);
  Error prefixed = original;
  prefixed.message = "cannot load the state: " + original.message;
  const Error rebuilt = make_error(original.code, prefixed.message).with_cause_of(original);

  EXPECT_EQ(unsupported_if_unknown_version(prefixed).code, ErrorCode::kUnsupportedFormat);
  EXPECT_EQ(unsupported_if_unknown_version(rebuilt).code, ErrorCode::kUnsupportedFormat);
}

TEST(StateFile, CorruptionIsNotTakenForAnotherVersionBecauseOfItsMessage) {
  std::string encoded = StateFile{.version_line = "version=2"}.encode("t-0\n");
  const std::string message = kStrictState.decode(encoded).error().message;
  encoded.at(10) = 'u';
  Error corruption = kStrictState.decode(encoded).error();
  corruption.message = message;

  EXPECT_FALSE(is_unknown_version(corruption));
  EXPECT_EQ(unsupported_if_unknown_version(corruption).code, ErrorCode::kDamaged);
}

class StoredState : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(disk_->write_file("/a/state", {}));
    ASSERT_OK(disk_->write_file("/b/state", {}));
  }

  const std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimIo io_{disk_};
};

TEST_F(StoredState, AnErrorNamesTheFileAndTheRemedy) {
  const Error error = kStrictState.load(io_.files(), "/a").error();

  EXPECT_EQ(error.path, "/a/state");
  EXPECT_EQ(error.message, "the file is corrupt (the checksum is missing); delete it");
}

TEST_F(StoredState, AFileThatCouldNotBeLoadedIsNotSaved) {
  EXPECT_ERROR(ErrorCode::kPolicyViolation,
               kStrictState.save(io_.files(), "/a", std::string(90, 'x')));
}

TEST_F(StoredState, CopiesAreDurableDespiteAFailedDirectory) {
  const SavedCopies saved = kStrictState.save_copies(io_.files(), {"/a", "/gone", "/b"}, "new\n");

  ASSERT_OK(saved.status);
  ASSERT_EQ(saved.failures.size(), 1U);
  EXPECT_TRUE(saved.failures.contains("/gone"));
  disk_->power_cut(PowerCut::kNoneKept, 1);
  SimIo restarted(disk_);
  for (const char* const directory : {"/a", "/b"})
    EXPECT_EQ(kStrictState.load(restarted.files(), directory)->lines, "new\n");
}

TEST_F(StoredState, CopiesReportAFullDiskOnlyIfAllAreFull) {
  disk_->set_capacity(0);
  FileSystem& files = io_.files();

  EXPECT_ERROR(ErrorCode::kDiskFull, kStrictState.save_copies(files, {"/a", "/b"}, "").status);
  EXPECT_ERROR(ErrorCode::kNotFound,
               kStrictState.save_copies(files, {"/a", "/gone", "/b"}, "").status);
  EXPECT_ERROR(ErrorCode::kIo, kStrictState.save_copies(files, {}, "").status);
}

}  // namespace
}  // namespace oncelog
