// Text as code points, on which Java's patterns and case conversions work.
#pragma once

#include <string>
#include <string_view>

namespace oncelog::tools::broker {

/// Invalid bytes become U+FFFD.
std::wstring decode_utf8(std::string_view bytes);
std::string encode_utf8(std::wstring_view characters);

/// As String.toLowerCase and toUpperCase with Locale.ENGLISH, apart from ligatures and the like.
/// Only ASCII letters change on a machine without the C.UTF-8 locale.
std::wstring to_lower_case(std::wstring_view characters);
std::wstring to_upper_case(std::wstring_view characters);

}  // namespace oncelog::tools::broker
