// The format of oncelog.catalog, and merging copies of different ages.
#include "txn/datadir/catalog_file.h"

#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"

namespace oncelog::testing {
namespace {

const DirectoryId kFirstId = "AAAAAAAAAAAAAAAAAAAAAQ";
const DirectoryId kSecondId = "AAAAAAAAAAAAAAAAAAAAAg";

CatalogContents sample_catalog() {
  CatalogContents contents{.generation = 5};
  contents.members[kFirstId] = {1, "/disk 1\\n\n"};
  contents.members[kSecondId] = {2, "/b", true};
  contents.entries[{"a-b", 1}] = {4, LogCopy{kFirstId, {{7}}}, {{kSecondId}}};
  contents.entries[{"gone", 0}] = {5};
  return contents;
}

TEST(CatalogFile, HasTheDocumentedFormat) {
  const std::string text = encode_catalog(kFirstId, sample_catalog());

  EXPECT_EQ(text,
            "oncelog catalog 1\n"
            "self AAAAAAAAAAAAAAAAAAAAAQ\n"
            "generation 5\n"
            "directory AAAAAAAAAAAAAAAAAAAAAQ 1 active /disk 1\\\\n\\n\n"
            "directory AAAAAAAAAAAAAAAAAAAAAg 2 retired /b\n"
            "log a-b-1 4 AAAAAAAAAAAAAAAAAAAAAQ:BwAAAAAAAAAAAAAAAAAAAA "
            "AAAAAAAAAAAAAAAAAAAAAg:AAAAAAAAAAAAAAAAAAAAAA\n"
            "log gone-0 5 deleted\n"
            "checksum 1879507146122416676\n");
  const Result<CatalogFile> decoded = decode_catalog(text);
  ASSERT_OK(decoded);
  EXPECT_EQ(decoded->self, kFirstId);
  EXPECT_TRUE(decoded->contents == sample_catalog());
}

TEST(CatalogFile, RejectsEveryChangedByteAndEveryTruncation) {
  const std::string text = encode_catalog(kFirstId, sample_catalog());
  for (std::size_t position = 0; position + 1 < text.size(); ++position) {
    std::string changed = text;
    changed[position] ^= 1;
    EXPECT_ERROR(ErrorCode::kDamaged, decode_catalog(changed)) << position;
    EXPECT_ERROR(ErrorCode::kDamaged, decode_catalog(text.substr(0, position))) << position;
  }
}

TEST(CatalogFile, MergingKeepsTheNewerEntriesAndEveryRetirement) {
  CatalogContents other = sample_catalog();
  other.generation = 9;
  other.members[kSecondId] = {9, "/moved"};
  other.entries[{"a-b", 1}] = {8};
  other.entries[{"gone", 0}] = {3, LogCopy{kFirstId}};
  CatalogContents merged = sample_catalog();

  merged.merge(other);
  other.merge(sample_catalog());

  EXPECT_TRUE(merged == other);
  EXPECT_TRUE(merged.members.at(kSecondId).is_retired);
  EXPECT_FALSE(merged.entries.at({"a-b", 1}).current);
  EXPECT_FALSE(merged.entries.at({"gone", 0}).current);
}

}  // namespace
}  // namespace oncelog::testing
