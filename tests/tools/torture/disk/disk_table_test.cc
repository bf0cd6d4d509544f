// How the table names what is left of a file.
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "tools/torture/disk/table_cases.h"

namespace oncelog::torture::disk {
namespace {

const std::string kOld(2048, 'o');
const std::string kNew(2048, 'n');
const std::string kZeros(1024, '\0');

TEST(DiskTable, NamesWhatIsLeftOfAFile) {
  EXPECT_EQ(classify(std::nullopt, kOld, kNew), "absent");
  EXPECT_EQ(classify("", kOld, kNew), "EMPTY");
  EXPECT_EQ(classify("", "", kNew), "EMPTY") << "a file that was not there before is not old";
  EXPECT_EQ(classify(kOld, kOld, kNew), "old");
  EXPECT_EQ(classify(kNew, kOld, kNew), "new");
  EXPECT_EQ(classify(kZeros, kOld, kNew), "zeros");
  EXPECT_EQ(classify(kOld + kZeros, kOld, kOld + kNew), "old + zeros");
  EXPECT_EQ(classify(kNew.substr(0, 1024) + kZeros, kOld, kNew), "new + zeros");
  EXPECT_EQ(classify(kNew.substr(0, 1024) + kOld.substr(0, 1024), kOld, kNew), "torn");
  EXPECT_EQ(classify(kNew.substr(0, 1024), "", kNew), "a part of new");
  EXPECT_EQ(classify(std::string(2048, 'x'), kOld, kNew), "other");
}

TEST(DiskTable, HasCasesWithDifferentNames) {
  for (const TableCase& one : table_cases())
    for (const TableCase& other : table_cases())
      EXPECT_TRUE(&one == &other || std::string(one.action) != other.action) << one.action;
}

}  // namespace
}  // namespace oncelog::torture::disk
