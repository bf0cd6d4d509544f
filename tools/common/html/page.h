// Pages that need nothing else: no other file, no network; readable in light and dark.
#pragma once

#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::html {

/// Text from anywhere, for content and attributes.
std::string escaped(std::string_view text);
/// An element around content that is HTML already.
std::string element(std::string_view name, std::string_view content);
/// At most two decimals, none when they are 0.
std::string number(double value);

/// The whole document: `title` as text, `body` as HTML, with the style of all our pages and more
/// behind it.
std::string page(std::string_view title, std::string_view body, std::string_view more_style = {});
/// Replaces `path`. Errors: kIo, after which an earlier regular file is unchanged.
Status write_page(const std::string& html, const std::string& path);

}  // namespace oncelog::html
