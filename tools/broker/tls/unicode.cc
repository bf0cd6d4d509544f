// UTF-8 and case conversion.
#include "tools/broker/tls/unicode.h"

#include <clocale>
#include <cstdint>
#include <cwctype>

#include "storage/internal/utf8.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

locale_t unicode_locale() {
  static auto* const locale = [] {
    auto* const unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    return unicode != nullptr ? unicode : ::newlocale(LC_CTYPE_MASK, "C", nullptr);
  }();
  return locale;
}

bool has_letter_at(std::wstring_view characters, std::size_t index) {
  return index < characters.size() &&
         ::iswalpha_l(static_cast<wint_t>(characters[index]), unicode_locale()) != 0;
}

}  // namespace

std::wstring decode_utf8(std::string_view bytes) {
  std::wstring characters;
  while (!bytes.empty()) {
    const std::size_t length = utf8_sequence_length(bytes);
    std::uint32_t point = length == 0 ? 0xfffdU : static_cast<unsigned char>(bytes[0]);
    if (length > 1) point &= 0x7fU >> length;
    for (std::size_t i = 1; i < length; ++i)
      point = point << 6 | (static_cast<unsigned char>(bytes[i]) & 0x3fU);
    characters += static_cast<wchar_t>(point);
    bytes.remove_prefix(length == 0 ? 1 : length);
  }
  return characters;
}

std::string encode_utf8(std::wstring_view characters) {
  std::string bytes;
  for (const wchar_t character : characters)
    append_utf8(std::char_traits<wchar_t>::to_int_type(character), bytes);
  return bytes;
}

std::wstring to_lower_case(std::wstring_view characters) {
  std::wstring lower;
  for (std::size_t i = 0; i < characters.size(); ++i) {
    if (characters[i] == L'\u0130') {
      lower += L"i\u0307";
    } else if (characters[i] == L'\u03a3' && i > 0 && has_letter_at(characters, i - 1) &&
               !has_letter_at(characters, i + 1)) {
      lower += L'\u03c2';  // final sigma
    } else {
      lower +=
          static_cast<wchar_t>(::towlower_l(static_cast<wint_t>(characters[i]), unicode_locale()));
    }
  }
  return lower;
}

std::wstring to_upper_case(std::wstring_view characters) {
  std::wstring upper;
  for (const wchar_t character : characters) {
    if (character == L'\u00df') {
      upper += L"SS";
    } else {
      upper += static_cast<wchar_t>(::towupper_l(static_cast<wint_t>(character), unicode_locale()));
    }
  }
  return upper;
}

}  // namespace oncelog::tools::broker
