// JSON values and base64 as the tools print and parse them.
#include "tools/common/json.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace oncelog::tools {
namespace {

TEST(Json, PrintsMembersInTheOrderInWhichTheyWereSet) {
  Json value = Json::object({{"b", 1}, {"a", true}});
  value.set("c", nullptr);
  value.set("b", "x");

  EXPECT_EQ(to_text(value), R"({"b":"x","a":true,"c":null})");
}

TEST(Json, PrintsWhatItParsed) {
  for (const std::string text : {R"({"a":[1,-2,{"b":null}],"c":"\n\"","d":9223372036854775807})",
                                 "[]", "{}", "\"\"", "-9223372036854775808", "false"}) {
    const auto parsed = parse_json(text);

    ASSERT_TRUE(parsed.ok()) << text;
    EXPECT_EQ(to_text(*parsed), text);
  }
}

TEST(Json, RefusesWhatIsNoJson) {
  for (const std::string text :
       {"", "{", "{\"a\":}", "[1,]", "nul", "{\"a\":1}x", "'a'", "18446744073709551615",
        "{\"a\":1,\"a\":2}", "99999999999999999999999"}) {
    EXPECT_FALSE(parse_json(text).ok()) << text;
  }
}

TEST(Json, RefusesDeepNestingInsteadOfRecursing) {
  EXPECT_FALSE(parse_json(std::string(100'000, '[')).ok());
}

TEST(Json, ParsesIntoAValueOfAnyOtherShape) {
  const std::vector<std::string> texts{R"({"a":"a text that needs the heap","b":[1,[2],{"c":3}]})",
                                       R"({"b":"x","a":[[]]})",
                                       R"({"a":{"a":null}})",
                                       R"(["a",["b","c"],{}])",
                                       R"([["d"]])",
                                       "{}",
                                       "[]",
                                       R"("")",
                                       "1.5"};

  for (const std::string& previous : texts) {
    for (const std::string& text : texts) {
      Json value = parse_json(previous).value();

      ASSERT_TRUE(parse_json_into(text, value).ok()) << text << " after " << previous;
      EXPECT_EQ(to_text(value), text) << "after " << previous;
    }
  }
}

TEST(Json, ParsesASimilarTextIntoTheSameMemory) {
  Json value = parse_json(R"({"a":["a text that needs the heap"]})").value();
  const void* const memory = value["a"].items().at(0).as_string().data();

  ASSERT_TRUE(parse_json_into(R"({"a":["another text on the heap"]})", value).ok());

  EXPECT_EQ(value["a"].items().at(0).as_string().data(), memory);
}

TEST(Json, AcceptsExactly64LevelsOfNesting) {
  EXPECT_TRUE(parse_json(std::string(64, '[') + std::string(64, ']')).ok());
  EXPECT_FALSE(parse_json(std::string(65, '[') + std::string(65, ']')).ok());
}

TEST(Json, ReplacesBytesThatAreNoUtf8) {
  EXPECT_EQ(to_text(Json("a\xff\xc3\xa9\xed\xa0\x80")),
            "\"a\xef\xbf\xbd\xc3\xa9\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\"");
}

// The escaper reads words of eight bytes, in pieces of 1,024.
TEST(Json, EscapesACharacterAlikeAtEveryPosition) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {std::string(1, '\0'), R"(\u0000)"},
      {"\x1f ", R"(\u001f )"},
      {"\n\r\t\b", R"(\n\r\t\u0008)"},
      {"!\"#", R"(!\"#)"},
      {"[\\]", R"([\\])"},
      {"~\x7f", R"(~\u007f)"},
      {"\xf0\x9f\x98\x80", "\xf0\x9f\x98\x80"},
      {"\xf0\x9f", "\xef\xbf\xbd\xef\xbf\xbd"},
      {"\xff", "\xef\xbf\xbd"}};

  for (const auto& [raw, escaped] : cases) {
    for (std::size_t position = 0; position < 1040; ++position) {
      const std::string before(position, 'a');
      const std::string after(position % 19, 'z');
      std::string out = "[";
      const bool is_utf8 = append_quoted(before + raw + after, out);

      ASSERT_EQ(out, "[\"" + before + escaped + after + '"');
      ASSERT_EQ(is_utf8, !escaped.starts_with("\xef\xbf\xbd"));
    }
  }
}

TEST(Json, HasRoomForATextOfNothingButEscapes) {
  std::string expected = "\"";
  for (int i = 0; i < 3000; ++i)
    expected += R"(\u0001)";

  EXPECT_EQ(to_text(Json(std::string(3000, '\x01'))), expected + '"');
}

TEST(Json, GivesNullForMembersThatAreNotThere) {
  const Json value = Json::object({{"a", 1}});

  EXPECT_TRUE(value["b"].is_null());
  EXPECT_EQ(value.find("b"), nullptr);
  EXPECT_EQ(value["a"].as_integer(), 1);
  EXPECT_EQ(value["a"]["x"].as_integer(7), 7);
}

}  // namespace
}  // namespace oncelog::tools
