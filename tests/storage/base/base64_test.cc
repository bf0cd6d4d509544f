// Base64 in both alphabets.
#include "storage/base/base64.h"

#include <gtest/gtest.h>

namespace oncelog {
namespace {

std::vector<std::byte> plain_bytes(const std::string& text) {
  std::vector<std::byte> out;
  for (const char c : text)
    out.push_back(static_cast<std::byte>(c));
  return out;
}

TEST(Base64, DecodesWhatItEncoded) {
  for (const std::string text : {"", "f", "fo", "foo", "foob", "fooba", "foobar"})
    EXPECT_EQ(decode_base64(encode_base64(plain_bytes(text))), plain_bytes(text));
  EXPECT_EQ(encode_base64(plain_bytes("foob")), "Zm9vYg==");
}

TEST(Base64, UrlFormHasItsOwnAlphabetAndNoPadding) {
  const auto bytes = plain_bytes("\xfb\xff");
  EXPECT_EQ(encode_base64(bytes), "+/8=");
  EXPECT_EQ(encode_base64(bytes, Base64::kUrl), "-_8");
  EXPECT_EQ(decode_base64("-_8", Base64::kUrl), bytes);
  for (const std::string text : {"+/8", "-_8=", "A"})
    EXPECT_FALSE(decode_base64(text, Base64::kUrl).has_value()) << text;
}

TEST(Base64, RefusesWrongCharactersAndLengths) {
  for (const std::string text : {"Zm9", "Zm9v!A==", "====", "Z===", "Zm9vYg=", "Zm 9"})
    EXPECT_FALSE(decode_base64(text).has_value()) << text;
}

}  // namespace
}  // namespace oncelog
