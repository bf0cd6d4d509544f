// Json: access, printing, and parsing through nlohmann-json's event interface.
#include "tools/common/json.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cstring>
#include <span>

#include <nlohmann/json.hpp>

#include "storage/base/assert.h"
#include "storage/base/message_text.h"

namespace oncelog::tools {
namespace {

constexpr std::size_t kWordBytes = sizeof(std::uint64_t);
constexpr std::size_t kEscapeBytesMax = 6;  // \u001b

constexpr std::uint64_t kEachByte = 0x0101010101010101;

// These test eight bytes at once. Each term sets the top bit of a byte that it looks for, and a
// carry or borrow into another byte starts only at such a byte.
bool is_printable_ascii(std::uint64_t word) {
  const std::uint64_t controls = word - kEachByte * ' ';
  const std::uint64_t above_tilde = word | (word + kEachByte);
  return ((controls | above_tilde) & kEachByte * 0x80) == 0;
}

/// The lowest bit of each byte that is a quote or backslash. REQUIRES: all bytes are ASCII.
std::uint64_t find_quotes_and_backslashes(std::uint64_t word) {
  const std::uint64_t not_quotes = (word ^ kEachByte * '"') + kEachByte * 0x7f;
  const std::uint64_t not_backslashes = (word ^ kEachByte * '\\') + kEachByte * 0x7f;
  return (~(not_quotes & not_backslashes) >> 7U) & kEachByte;
}

/// Has no branch for each byte, because values are often JSON, with a quote every few bytes.
char* write_printable_word(const char* from, std::uint64_t word, char* to) {
  const auto escaped =
      std::bit_cast<std::array<unsigned char, kWordBytes>>(find_quotes_and_backslashes(word));
  if (escaped == decltype(escaped){}) return std::copy_n(from, kWordBytes, to);
  std::fill_n(to, 2 * kWordBytes, '\\');
#pragma GCC unroll 8
  for (std::size_t i = 0; i < kWordBytes; ++i) {
    to += escaped[i];
    *to++ = from[i];
  }
  return to;
}

char* write_ascii_character(char c, char* to) {
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  if (c >= ' ' && c <= '~') {
    *to = '\\';
    to += c == '"' || c == '\\' ? 1 : 0;
    *to++ = c;
  } else if (c == '\n' || c == '\r' || c == '\t') {
    *to++ = '\\';
    *to++ = c == '\n' ? 'n' : c == '\r' ? 'r' : 't';
  } else {
    to = std::copy_n("\\u00", 4, to);
    *to++ = kHexDigits[static_cast<std::size_t>(c) / 16];
    *to++ = kHexDigits[static_cast<std::size_t>(c) % 16];
  }
  return to;
}

/// Escapes a text piece by piece, so that the room for the worst case stays small.
struct StringEscaper {
  std::string_view rest;
  bool is_utf8 = true;

  /// Consumes `bytes` bytes, and the remainder of their last character. Returns the end of the
  /// output. REQUIRES: `to` has room for kEscapeBytesMax times `bytes`.
  char* write(std::size_t bytes, char* to) {
    const char* from = rest.data();
    const char* const end = from + bytes;
    const char* const text_end = from + rest.size();
    while (from < end) {
      const std::size_t step = std::min(kWordBytes, static_cast<std::size_t>(end - from));
      std::uint64_t word = 0;
      if (step == kWordBytes) std::memcpy(&word, from, kWordBytes);
      if (is_printable_ascii(word)) {
        to = write_printable_word(from, word, to);
        from += kWordBytes;
        continue;
      }
      for (const char* const step_end = from + step; from < step_end;) {
        if (static_cast<unsigned char>(*from) < 0x80) {
          to = write_ascii_character(*from++, to);
        } else if (std::size_t length = utf8_sequence_length({from, text_end}); length > 0) {
          for (; length > 0; --length)
            *to++ = *from++;
        } else {
          to = std::copy_n("\xef\xbf\xbd", 3, to);
          is_utf8 = false;
          ++from;
        }
      }
    }
    rest = {from, text_end};
    return to;
  }
};

template <class Number>
void append_number(Number number, std::string& out) {
  std::array<char, 40> text{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), number);
  out.append(text.data(), static_cast<std::size_t>(end.ptr - text.data()));
}

struct Printer {
  std::string& out;
  bool keeps_point = false;
  void operator()(std::monostate) const { out += "null"; }
  void operator()(bool value) const { out += value ? "true" : "false"; }
  void operator()(std::int64_t value) const { append_number(value, out); }
  void operator()(double value) const {
    const std::size_t begin = out.size();
    append_number(value, out);
    if (keeps_point && out.find_first_not_of("-0123456789", begin) == std::string::npos)
      out += ".0";
  }
  void operator()(const std::string& value) const { append_quoted(value, out); }
  void operator()(const Json::Array& items) const {
    out += '[';
    for (std::size_t i = 0; i < items.size(); ++i) {
      if (i != 0) out += ',';
      items[i].visit(*this);
    }
    out += ']';
  }
  void operator()(const Json::Object& members) const {
    out += '{';
    for (std::size_t i = 0; i < members.size(); ++i) {
      if (i != 0) out += ',';
      append_quoted(members[i].first, out);
      out += ':';
      members[i].second.visit(*this);
    }
    out += '}';
  }
};

/// Overwrites a Json with the parser's events, keeping the strings, arrays and objects that are
/// already in the right place. Depth is bounded, because values are printed and compared by
/// recursion.
class Builder final : public nlohmann::json_sax<nlohmann::json> {
 public:
  explicit Builder(Json& root) : root_(root) {}

  bool null() override { return add(nullptr); }
  bool boolean(bool value) override { return add(value); }
  bool number_integer(std::int64_t value) override { return add(value); }
  bool number_unsigned(std::uint64_t value) override {
    if (value > INT64_MAX) return fail("integer is outside the signed 64-bit range");
    return add(value);
  }
  bool number_float(double value, const std::string& text) override {
    if (text.find_first_of(".eE") == std::string::npos)
      return fail("integer is outside the signed 64-bit range");
    return add(value);
  }
  bool string(std::string& value) override {
    Json& slot = next_slot();
    if (std::string* const old = slot.mutable_string();
        old != nullptr && value.size() <= old->capacity()) {
      *old = value;
    } else {
      slot = std::move(value);
    }
    return true;
  }
  bool binary(nlohmann::json::binary_t& /*value*/) override {
    return fail("unsupported binary value");
  }
  bool start_object(std::size_t /*count*/) override {
    Json& slot = next_slot();
    if (!slot.is_object()) slot = Json::Object();
    return open({slot.mutable_members(), nullptr, 0});
  }
  bool start_array(std::size_t /*count*/) override {
    Json& slot = next_slot();
    if (!slot.is_array()) slot = Json::Array();
    return open({nullptr, slot.mutable_items(), 0});
  }
  bool end_object() override { return close(*innermost().members); }
  bool end_array() override { return close(*innermost().items); }
  bool key(std::string& name) override {
    Json::Object& members = *innermost().members;
    const std::size_t count = innermost().count;
    if (std::ranges::count(std::span(members).first(count), name, &Json::Member::first) > 0)
      return fail("duplicate key " + name);
    if (count == members.size()) members.emplace_back();
    if (members[count].first != name) members[count].first = name;
    return true;
  }
  bool parse_error(std::size_t position, const std::string& /*token*/,
                   const nlohmann::detail::exception& /*error*/) override {
    return fail("invalid JSON at byte " + std::to_string(position));
  }

  const std::string& message() const { return message_; }

 private:
  static constexpr std::size_t kDepthMax = 64;
  /// An object or an array. Its elements from `count` on are left from the previous value.
  struct Open {
    Json::Object* members;
    Json::Array* items;
    std::size_t count;
  };

  bool fail(std::string message) {
    if (message_.empty()) message_ = std::move(message);
    return false;
  }
  Open& innermost() { return open_[depth_ - 1]; }
  bool open(const Open& container) {
    if (depth_ == kDepthMax) return fail("nested too deeply");
    open_[depth_++] = container;
    return true;
  }
  template <class Elements>
  bool close(Elements& elements) {
    elements.resize(open_[--depth_].count);
    return true;
  }
  /// The place of the next value. Its address is stable until its parent gets another element.
  Json& next_slot() {
    if (depth_ == 0) return root_;
    Open& parent = innermost();
    if (parent.members != nullptr) return (*parent.members)[parent.count++].second;
    if (parent.count == parent.items->size()) parent.items->emplace_back();
    return (*parent.items)[parent.count++];
  }
  template <class Scalar>
  bool add(Scalar value) {
    next_slot() = value;
    return true;
  }

  Json& root_;
  std::array<Open, kDepthMax> open_{};
  std::size_t depth_ = 0;
  std::string message_;
};

}  // namespace

bool Json::as_bool(bool otherwise) const {
  const bool* value = std::get_if<bool>(&value_);
  return value == nullptr ? otherwise : *value;
}

std::int64_t Json::as_integer(std::int64_t otherwise) const {
  const std::int64_t* value = std::get_if<std::int64_t>(&value_);
  return value == nullptr ? otherwise : *value;
}

std::string_view Json::as_string() const {
  const std::string* value = std::get_if<std::string>(&value_);
  return value == nullptr ? std::string_view{} : std::string_view{*value};
}

const Json::Array& Json::items() const {
  static const Array none;
  const Array* value = std::get_if<Array>(&value_);
  return value == nullptr ? none : *value;
}

const Json::Object& Json::members() const {
  static const Object none;
  const Object* value = std::get_if<Object>(&value_);
  return value == nullptr ? none : *value;
}

const Json* Json::find(std::string_view name) const {
  for (const Member& member : members()) {
    if (member.first == name) return &member.second;
  }
  return nullptr;
}

const Json& Json::operator[](std::string_view name) const {
  static const Json null;
  const Json* value = find(name);
  return value == nullptr ? null : *value;
}

void Json::set(std::string_view name, Json value) {
  if (is_null()) value_ = Object{};
  Object* object = mutable_members();
  ONCELOG_ASSERT(object != nullptr);
  for (Member& member : *object) {
    if (member.first == name) {
      member.second = std::move(value);
      return;
    }
  }
  object->emplace_back(std::string(name), std::move(value));
}

void Json::erase(std::string_view name) {
  if (Object* object = mutable_members(); object != nullptr)
    std::erase_if(*object, [&](const Member& member) { return member.first == name; });
}

void Json::push(Json value) {
  if (is_null()) value_ = Array{};
  Array* array = mutable_items();
  ONCELOG_ASSERT(array != nullptr);
  array->push_back(std::move(value));
}

void append_integer(std::int64_t number, std::string& out) {
  append_number(number, out);
}

bool append_quoted(std::string_view text, std::string& out) {
  constexpr std::size_t kPieceBytes = 1024;
  StringEscaper escaper{text};
  out += '"';
  while (!escaper.rest.empty()) {
    const std::size_t bytes = std::min(escaper.rest.size(), kPieceBytes);
    const std::size_t size = out.size();
    out.resize_and_overwrite(size + bytes * kEscapeBytesMax, [&](char* data, std::size_t) {
      return static_cast<std::size_t>(escaper.write(bytes, data + size) - data);
    });
  }
  out += '"';
  return escaper.is_utf8;
}

void append_text(const Json& value, std::string& out) {
  value.visit(Printer{out});
}

std::string to_text(const Json& value) {
  std::string out;
  append_text(value, out);
  return out;
}

std::string to_exact_text(const Json& value) {
  std::string out;
  value.visit(Printer{out, true});
  return out;
}

Status parse_json_into(std::string_view text, Json& value) {
  Builder builder(value);
  if (nlohmann::json::sax_parse(text.begin(), text.end(), &builder)) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    builder.message().empty() ? "invalid JSON" : builder.message());
}

Result<Json> parse_json(std::string_view text) {
  Json value;
  ONCELOG_TRY(parse_json_into(text, value));
  return value;
}

}  // namespace oncelog::tools
