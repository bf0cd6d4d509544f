// Parsing SCRAM's comma-separated attributes.
#include "tools/broker/sasl/scram_messages.h"

#include <algorithm>
#include <charconv>
#include <climits>
#include <cstddef>
#include <utility>

#include <openssl/evp.h>

namespace oncelog::tools::broker {
namespace {

bool is_ascii_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool is_scram_text(std::string_view value) {
  return !value.empty() &&
         std::ranges::all_of(value, [](unsigned char c) { return c >= 0x01 && c <= 0x7f; });
}

bool is_scram_nonce(std::string_view value) {
  return !value.empty() &&
         std::ranges::all_of(value, [](unsigned char c) { return c >= 0x21 && c <= 0x7e; });
}

/// Reads the comma-separated fields of a message from the front.
class ScramFields {
 public:
  explicit ScramFields(std::string_view message) : rest_(message) {}

  std::string_view rest() const { return rest_; }

  /// Consumes the next field if it starts with `prefix`, and returns the remainder of that field.
  std::optional<std::string_view> take(std::string_view prefix) {
    if (is_at_end_ || !rest_.starts_with(prefix)) return std::nullopt;
    const std::size_t comma = rest_.find(',');
    const std::string_view field = rest_.substr(0, comma);
    is_at_end_ = comma == std::string_view::npos;
    rest_.remove_prefix(is_at_end_ ? rest_.size() : comma + 1);
    return field.substr(prefix.size());
  }

  /// Consumes the remaining fields, and returns whether all are extensions of the form name=value.
  bool take_extensions() {
    while (const std::optional<std::string_view> field = take("")) {
      const std::size_t equals = field->find('=');
      if (equals == 0 || equals == std::string_view::npos) return false;
      const std::string_view name = field->substr(0, equals);
      const std::string_view value = field->substr(equals + 1);
      if (!std::ranges::all_of(name, is_ascii_letter) || !is_scram_text(value)) return false;
      if (name == "m") return false;  // a mandatory extension, of which none is defined
      const auto same_letter = [](char given, char lower) { return (given | 0x20) == lower; };
      if (name == "tokenauth" && std::ranges::equal(value, std::string_view("true"), same_letter))
        uses_token_ = true;
    }
    return true;
  }
  bool uses_token() const { return uses_token_; }

 private:
  std::string_view rest_;
  bool is_at_end_ = false;
  bool uses_token_ = false;
};

std::optional<std::string> unescape_scram_name(std::optional<std::string_view> field) {
  if (!field || !is_scram_text(*field)) return std::nullopt;
  std::string name;
  for (std::string_view rest = *field; !rest.empty();) {
    const bool is_escape = rest.front() == '=';
    if (is_escape && !rest.starts_with("=2C") && !rest.starts_with("=3D")) return std::nullopt;
    name += rest.starts_with("=2C") ? ',' : rest.front();
    rest.remove_prefix(is_escape ? 3 : 1);
  }
  return name;
}

/// Accepts only the canonical, padded form.
std::optional<std::string> decode_scram_base64(std::optional<std::string_view> field) {
  if (!field || field->size() % 4 != 0 || field->size() > INT_MAX) return std::nullopt;
  if (field->empty()) return std::string();
  std::string bytes(field->size() / 4 * 3, '\0');
  if (EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(field->data()),
                      static_cast<int>(field->size())) < 0)
    return std::nullopt;
  if (field->ends_with("=")) bytes.pop_back();
  if (field->ends_with("==")) bytes.pop_back();
  if (encode_scram_base64(bytes) != *field) return std::nullopt;
  return bytes;
}

}  // namespace

std::optional<ScramClientFirst> parse_client_first(std::string_view message) {
  ScramFields fields(message);
  ScramClientFirst parsed;
  // With "y", the client supports channel binding and has seen that this server does not.
  if (const auto flag = fields.take(""); flag != "n" && flag != "y") return std::nullopt;
  if (const std::optional<std::string_view> given = fields.take("a=")) {
    std::optional<std::string> id = unescape_scram_name(given);
    if (!id) return std::nullopt;
    parsed.authorization_id = std::move(*id);
  } else if (fields.take("") != "") {
    return std::nullopt;
  }
  parsed.bare = fields.rest();
  parsed.header = message.substr(0, message.size() - parsed.bare.size());
  std::optional<std::string> user = unescape_scram_name(fields.take("n="));
  parsed.nonce = fields.take("r=").value_or("");
  if (!user || !is_scram_nonce(parsed.nonce) || !fields.take_extensions()) return std::nullopt;
  parsed.user = std::move(*user);
  parsed.uses_token = fields.uses_token();
  return parsed;
}

std::optional<ScramServerFirst> parse_server_first(std::string_view message) {
  ScramFields fields(message);
  const std::string_view nonce = fields.take("r=").value_or("");
  std::optional<std::string> salt = decode_scram_base64(fields.take("s="));
  const std::string_view count = fields.take("i=").value_or("");
  std::int32_t iterations = 0;
  const char* const end = count.data() + count.size();
  const std::from_chars_result read = std::from_chars(count.data(), end, iterations);
  if (!is_scram_nonce(nonce) || !salt || read.ec != std::errc() || read.ptr != end ||
      iterations <= 0 || !fields.take_extensions())
    return std::nullopt;
  return ScramServerFirst{nonce, std::move(*salt), iterations};
}

std::optional<ScramClientFinal> parse_client_final(std::string_view message) {
  const std::size_t last_comma = message.rfind(',');
  if (last_comma == std::string_view::npos) return std::nullopt;
  const std::string_view without_proof = message.substr(0, last_comma);
  ScramFields fields(without_proof);
  std::optional<std::string> binding = decode_scram_base64(fields.take("c="));
  const std::string_view nonce = fields.take("r=").value_or("");
  std::optional<std::string> proof =
      decode_scram_base64(ScramFields(message.substr(last_comma + 1)).take("p="));
  if (!binding || !is_scram_nonce(nonce) || !proof || !fields.take_extensions())
    return std::nullopt;
  return ScramClientFinal{std::move(*binding), nonce, std::move(*proof), without_proof};
}

std::optional<std::string> parse_server_final(std::string_view message) {
  ScramFields fields(message);
  std::optional<std::string> signature = decode_scram_base64(fields.take("v="));
  if (!fields.take_extensions()) return std::nullopt;
  return signature;
}

std::string escape_scram_name(std::string_view name) {
  std::string escaped;
  for (const char c : name) {
    if (c == '=' || c == ',') {
      escaped += c == '=' ? "=3D" : "=2C";
    } else {
      escaped += c;
    }
  }
  return escaped;
}

std::string encode_scram_base64(std::string_view bytes) {
  std::string encoded((bytes.size() + 2) / 3 * 4 + 1, '\0');  // OpenSSL appends a terminator
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(encoded.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  encoded.pop_back();
  return encoded;
}

}  // namespace oncelog::tools::broker
