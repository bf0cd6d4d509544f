// The bucket in a directory, on the simulated disk.
#include <string>

#include <gtest/gtest.h>

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

class FileBucket : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(io_->files().make_directory("/bucket"));
    ASSERT_OK(io_->files().sync_directory("/"));
  }
  Status put(const std::string& key, const std::string& text, const PutCondition& condition = {}) {
    return bucket_->put(key, ObjectSource::of(std::as_bytes(std::span(text))), condition, {});
  }
  Result<std::string> get(const std::string& key) {
    text_.clear();
    const auto append = [this](std::span<const std::byte> bytes) {
      text_.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
      return Status();
    };
    return bucket_->get(key, {}, append, {});
  }
  Values list(const std::string& prefix, const std::string& after) {
    Values keys;
    for (const ObjectEntry& entry : bucket_->list(prefix, after, {}).value().entries)
      keys.push_back(entry.key);
    return keys;
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<SimIo> io_ = std::make_shared<SimIo>(disk_);
  std::shared_ptr<ObjectStore> bucket_ = make_file_object_store("/bucket/", io_).value();
  std::string text_;
};

TEST_F(FileBucket, AnObjectSurvivesAPowerLoss) {
  ASSERT_OK(put("a/b/c", "one"));

  disk_->power_cut(PowerCut::kNoneKept, 1);
  bucket_ = make_file_object_store("/bucket", std::make_shared<SimIo>(disk_)).value();

  ASSERT_OK(get("a/b/c"));
  EXPECT_EQ(text_, "one");
}

TEST_F(FileBucket, AConditionalWriteNeedsTheCurrentVersion) {
  ASSERT_OK(put("m", "one", {PutCondition::Kind::kAbsent}));
  const PutCondition first{PutCondition::Kind::kVersion, get("m").value()};

  EXPECT_ERROR(ErrorCode::kAlreadyExists, put("m", "two", {PutCondition::Kind::kAbsent}));
  EXPECT_OK(put("m", "two", first));
  EXPECT_ERROR(ErrorCode::kAlreadyExists, put("m", "three", first));
  EXPECT_ERROR(ErrorCode::kAlreadyExists, put("other", "three", first));
}

TEST_F(FileBucket, AFullDiskStillAcceptsReplacementsButNoUploads) {
  ASSERT_OK(put("m", "one", {PutCondition::Kind::kAbsent}));
  disk_->set_capacity(disk_->used_bytes());

  for (const char* const text : {"two", "six"}) {
    EXPECT_ERROR(ErrorCode::kDiskFull, put("upload", "x"));
    EXPECT_OK(put("m", text, {PutCondition::Kind::kVersion, get("m").value()}));
  }
}

TEST_F(FileBucket, AFullDiskAcceptsFirstHeartbeatsAndKeepsSpaceForReplacements) {
  const PutCondition absent{PutCondition::Kind::kAbsent};
  const std::string block(4096, 'x');
  ASSERT_OK(put("log/m", block, absent));
  disk_->set_capacity(disk_->used_bytes());

  EXPECT_ERROR(ErrorCode::kDiskFull, put("log/new", block, absent));
  int created = 0;
  while (created < 20 && put("heartbeat." + std::to_string(created), block, absent).ok())
    ++created;

  EXPECT_EQ(created, 8);
  EXPECT_OK(put("log/m", block, {PutCondition::Kind::kVersion, get("log/m").value()}));
}

TEST_F(FileBucket, ListsInTheOrderOfWholeKeys) {
  for (const char* key : {"a-1/x", "a-1-0/x", "a-10/x", "a-1/y/z"})
    ASSERT_OK(put(key, "", {PutCondition::Kind::kAbsent}));

  EXPECT_EQ(list("", ""), (Values{"a-1-0/x", "a-1/x", "a-1/y/z", "a-10/x"}));
  EXPECT_EQ(list("a-1/", "a-1/x"), Values{"a-1/y/z"});
}

TEST_F(FileBucket, AMissingDirectoryIsNotAnEmptyBucket) {
  EXPECT_ERROR(ErrorCode::kNotFound, get("m"));

  ASSERT_OK(io_->files().remove_directory("/bucket"));

  EXPECT_ERROR(ErrorCode::kIo, get("m"));
  EXPECT_ERROR(ErrorCode::kIo, put("m", "one"));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, make_file_object_store("bucket", io_));
}

}  // namespace
}  // namespace oncelog::testing
