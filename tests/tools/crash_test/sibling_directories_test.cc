// Which directories share their call sites, and how ids name them.
#include "tools/torture/crash_test/trace/sibling_directories.h"

#include <cstdint>

#include <gtest/gtest.h>

namespace oncelog::crash_test {
namespace {

class DirectoryGroups : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kWrite = 1;
  static constexpr std::uint64_t kSync = 2;

  bool share_site(const char* first, const char* second) const {
    return siblings_.site_of(first) == siblings_.site_of(second);
  }

  SiblingDirectories siblings_;
};

TEST_F(DirectoryGroups, ShareTheSitesOfEachFile) {
  siblings_.regroup({{"data/a/log", {kWrite}},
                     {"data/a/index", {kWrite}},
                     {"data/b/log", {kWrite}},
                     {"data/b/index", {kWrite}}});

  EXPECT_TRUE(share_site("data/a/log", "data/b/log"));
  EXPECT_TRUE(share_site("data/a", "data/b"));
  EXPECT_FALSE(share_site("data/a/log", "data/b/index"));
  EXPECT_EQ(siblings_.id_of("data/b/log"), "data/(any)/log");
}

TEST_F(DirectoryGroups, ExcludeADirectoryWithAnyOtherCall) {
  siblings_.regroup({{"a/log", {kWrite}},
                     {"synced_file/log", {kWrite, kSync}},
                     {"synced/log", {kWrite}},
                     {"synced", {kSync}},
                     {"more/log", {kWrite}},
                     {"more/index", {kWrite}},
                     {"other_parent/a/log", {kWrite}}});

  for (const char* const other :
       {"synced_file/log", "synced/log", "more/log", "other_parent/a/log"}) {
    EXPECT_FALSE(share_site("a/log", other)) << other;
    EXPECT_EQ(siblings_.id_of(other), other);
  }
}

TEST_F(DirectoryGroups, ExcludeFiles) {
  siblings_.regroup({{"first", {kWrite}}, {"second", {kWrite}}});

  EXPECT_FALSE(share_site("first", "second"));
}

TEST_F(DirectoryGroups, DistinguishACallBeforeARenameFromOneAfterIt) {
  siblings_.regroup({{"a(temporary)/log", {kWrite, kSync}},
                     {"b(temporary)/log", {kWrite, kSync}},
                     {"late(temporary)/log", {kWrite}},
                     {"late/log", {kSync}}});

  EXPECT_TRUE(share_site("a(temporary)/log", "b(temporary)/log"));
  EXPECT_FALSE(share_site("a(temporary)/log", "a/log"));
  EXPECT_FALSE(share_site("a(temporary)/log", "late(temporary)/log"));
  EXPECT_EQ(siblings_.id_of("b(temporary)/log"), "(any)(temporary)/log");
}

TEST_F(DirectoryGroups, AreNested) {
  siblings_.regroup({{"ann/topics/mail/log", {kWrite}},
                     {"ann/topics/visits/log", {kWrite}},
                     {"bob/topics/orders/log", {kWrite}}});

  EXPECT_TRUE(share_site("ann/topics/mail/log", "bob/topics/orders/log"));
  EXPECT_EQ(siblings_.id_of("bob/topics/orders/log"), "(any)/topics/(any)/log");
}

TEST_F(DirectoryGroups, HaveDistinctSitesAndIds) {
  siblings_.regroup({{"a/log", {kWrite}},
                     {"b/log", {kWrite}},
                     {"c/log", {kWrite, kSync}},
                     {"d/log", {kWrite, kSync}},
                     {"e/log", {kWrite, kSync}}});

  EXPECT_TRUE(share_site("a/log", "b/log"));
  EXPECT_FALSE(share_site("a/log", "c/log"));
  EXPECT_EQ(siblings_.id_of("a/log"), "a/log");
  EXPECT_EQ(siblings_.id_of("c/log"), "(any)/log");
}

TEST_F(DirectoryGroups, KeepTheirIdsInAShorterRecording) {
  siblings_.regroup({{"a/log", {kWrite, kSync}}, {"b/log", {kWrite, kSync}}});
  siblings_.regroup({{"a/log", {kWrite, kSync}}, {"b/log", {kWrite}}});

  EXPECT_FALSE(share_site("a/log", "b/log"));
  EXPECT_EQ(siblings_.id_of("b/log"), "(any)/log");
}

}  // namespace
}  // namespace oncelog::crash_test
