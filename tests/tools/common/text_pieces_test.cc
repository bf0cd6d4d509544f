// Long input is collected in order and without spare capacity.
#include "tools/common/text_pieces.h"

#include <gtest/gtest.h>

namespace oncelog::tools {
namespace {

TEST(TextPieces, JoinsLongTextWithoutSpareCapacity) {
  std::string expected;
  std::string joined;
  TextPieces pieces(joined);
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    const std::string chunk(500'000, letter);
    expected += chunk;
    pieces.append(chunk);
  }
  EXPECT_EQ(pieces.size(), expected.size());
  pieces.join();
  EXPECT_TRUE(joined == expected);
  EXPECT_LT(joined.capacity(), expected.size() + 64);
}

}  // namespace
}  // namespace oncelog::tools
