// The encodings of S3's requests and responses.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace oncelog::s3 {

/// Encodes all bytes but letters, digits, `-._~` and those in `kept`.
std::string percent_encode(std::string_view text, std::string_view kept = {});

/// The contents of the elements called `name`, which must have no attributes and must not nest.
std::vector<std::string_view> xml_elements(std::string_view xml, std::string_view name);
/// The decoded text of the first such element, or an empty string.
std::string xml_text(std::string_view xml, std::string_view name);

/// Returns `text` if it is a short identifier, and otherwise an empty string. Nothing else from a
/// response goes into a message, because servers quote the credentials of a request.
std::string identifier_or_empty(std::string_view text);
/// For example "HTTP 403 AccessDenied".
std::string status_text(long status, std::string_view body);

}  // namespace oncelog::s3
