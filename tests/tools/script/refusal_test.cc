// A refusal of a script's line quotes the value as it was written, and says what to write.
#include <gtest/gtest.h>

#include "tools/cli/script/parser.h"

namespace oncelog::tools::script {
namespace {

TEST(ScriptRefusal, KeepsTheDecimalPointOfAWholeNumber) {
  EXPECT_EQ(parse_script(R"({"op":"advance","ms":60000.0})").error().message,
            R"(line 1: "ms" cannot be 60000.0; write an integer)");
  EXPECT_EQ(parse_script(R"({"op":"append","timestamps":[1,-2.0,2.5]})").error().message,
            R"(line 1: "timestamps" cannot be [1,-2.0,2.5]; write an array of integers)");
}

TEST(ScriptRefusal, ListsTheWordsOfAField) {
  EXPECT_EQ(parse_script(R"({"op":"open","onHoledTail":"keep"})").error().message,
            R"(line 1: "onHoledTail" cannot be "keep"; write one of cut|fail)");
}

}  // namespace
}  // namespace oncelog::tools::script
