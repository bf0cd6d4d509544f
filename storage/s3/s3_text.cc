// Percent-encoding, and as much of XML as S3's flat responses need.
#include "storage/s3/s3_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "storage/base/message_text.h"

namespace oncelog::s3 {
namespace {

bool is_unreserved(char c) {
  return is_name({&c, 1}, "-._~");
}

/// `name` is the text between `&` and `;`. Servers escape only ASCII characters.
std::optional<char> decode_entity(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, char>, 5> kEntities{
      {{"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}}};
  for (const auto& [entity, character] : kEntities) {
    if (name == entity) return character;
  }
  if (!name.starts_with('#')) return std::nullopt;
  const bool is_hex = name.starts_with("#x");
  const char* const end = name.data() + name.size();
  signed char code = 0;
  const auto parsed = std::from_chars(name.data() + (is_hex ? 2 : 1), end, code, is_hex ? 16 : 10);
  if (parsed.ptr != end || code <= 0) return std::nullopt;
  return static_cast<char>(code);
}

constexpr std::string_view kSpace = " \t\r\n";

bool reveals(std::string_view word, std::string_view secret) {
  constexpr std::size_t kPartBytes = 12;
  const std::size_t size = std::min(kPartBytes, secret.size());
  for (std::size_t at = 0; size > 0 && at + size <= word.size(); ++at) {
    if (secret.contains(word.substr(at, size))) return true;
  }
  return false;
}

}  // namespace

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kSpace) + 1);
}

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

bool is_name(std::string_view text, std::string_view punctuation) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           punctuation.contains(c);
  });
}

bool fits_in_header(std::string_view text) {
  return std::none_of(text.begin(), text.end(), [](unsigned char c) { return c < ' '; });
}

std::string percent_encode(std::string_view text, std::string_view kept) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    const std::size_t byte = static_cast<unsigned char>(c);
    if (is_unreserved(c) || kept.contains(c)) {
      encoded += c;
    } else {
      encoded += {'%', kDigits[byte / 16], kDigits[byte % 16]};
    }
  }
  return encoded;
}

std::vector<std::string_view> xml_elements(std::string_view xml, std::string_view name) {
  const std::string open = '<' + std::string(name) + '>';
  const std::string close = "</" + open.substr(1);
  std::vector<std::string_view> elements;
  for (std::size_t at = xml.find(open); at != std::string_view::npos; at = xml.find(open, at)) {
    const std::size_t first = at + open.size();
    at = xml.find(close, first);
    if (at != std::string_view::npos) elements.push_back(xml.substr(first, at - first));
  }
  return elements;
}

std::string xml_text(std::string_view xml, std::string_view name) {
  constexpr std::size_t kEntityBytesMax = 8;
  const std::vector<std::string_view> elements = xml_elements(xml, name);
  std::string text;
  for (std::string_view rest = elements.empty() ? "" : elements.front(); !rest.empty();) {
    const std::size_t end = rest.substr(0, kEntityBytesMax).find(';');
    std::optional<char> entity;
    if (rest.front() == '&' && end != std::string_view::npos)
      entity = decode_entity(rest.substr(1, end - 1));
    text += entity.value_or(rest.front());
    rest.remove_prefix(entity ? end + 1 : 1);
  }
  return text;
}

std::string identifier_or_empty(std::string_view text) {
  constexpr std::size_t kBytesMax = 48;
  if (text.size() > kBytesMax || !std::all_of(text.begin(), text.end(), is_unreserved)) return {};
  return std::string(text);
}

std::string redacted(std::string_view text, const std::vector<std::string>& secrets) {
  constexpr std::size_t kLineBytesMax = 800;
  std::string line;
  for (text = trimmed(text); !text.empty();) {
    const std::string_view word = text.substr(0, text.find_first_of(kSpace));
    if (!line.empty()) line += ' ';
    if (line.size() + word.size() > kLineBytesMax) return line + "...";
    const auto is_revealed = [word](const std::string& secret) { return reveals(word, secret); };
    line += std::ranges::any_of(secrets, is_revealed) ? "[redacted]" : escape_controls(word);
    text = trimmed(text.substr(word.size()));
  }
  return line;
}

}  // namespace oncelog::s3
