// Translates Java's regular expressions for PCRE2.
//
// Not supported: nested classes, back references, `\b`, Unicode scripts, and flags other than `i`
// and `s`. A group cannot capture inside a lookaround, an atomic group or a repeated group.
#pragma once

#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::tools::broker {

/// Returns a pattern that means in PCRE2, without UTF mode, what `pattern` means in Java 17 and
/// later. Only syntax that is known to translate exactly is accepted.
/// Errors: kInvalidArgument, which quotes the other syntax and gives its position.
Result<std::wstring> to_pcre_syntax(std::wstring_view pattern);

}  // namespace oncelog::tools::broker
