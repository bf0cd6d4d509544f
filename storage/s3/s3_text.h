// The encodings of S3's requests and responses.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace oncelog::s3 {

std::string_view trimmed(std::string_view text);
std::string lower_case(std::string_view text);
/// Whether `text` is not empty, and has only letters, digits and `punctuation`.
bool is_name(std::string_view text, std::string_view punctuation);
/// Whether `text` has no line break or other control character.
bool fits_in_header(std::string_view text);

/// Encodes all bytes but letters, digits, `-._~` and those in `kept`.
std::string percent_encode(std::string_view text, std::string_view kept = {});

/// The contents of the elements called `name`, which must have no attributes and must not nest.
std::vector<std::string_view> xml_elements(std::string_view xml, std::string_view name);
/// The decoded text of the first such element, or an empty string.
std::string xml_text(std::string_view xml, std::string_view name);

/// Returns `text` if it is a short identifier, and otherwise an empty string.
std::string identifier_or_empty(std::string_view text);
/// A server's text as one line of limited length. Servers can quote the credentials of a request,
/// so each word that has one of `secrets`, or a long part of one, is replaced.
std::string redacted(std::string_view text, const std::vector<std::string>& secrets);

}  // namespace oncelog::s3
