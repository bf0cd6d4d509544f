// Kafka's message encoding, used by the records of its internal topics.
//
// FORMAT
//   plain     A string is an int16 length and UTF-8, an array an int32 count and items. Null is -1.
//   flexible  Both use an unsigned varint of the length + 1. Null is 0. A struct ends with its
//             tagged fields: a count, then the tag, size and data of each, in ascending tag order.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "storage/base/endian.h"
#include "storage/base/varint.h"

namespace oncelog {

enum class MessageForm : std::uint8_t { kPlain, kFlexible };

/// An optional field of a struct. Unknown ones are preserved for readers that understand them.
struct TaggedField {
  std::uint32_t tag = 0;
  std::string data;
  friend bool operator==(const TaggedField&, const TaggedField&) = default;
};

/// Reads fields in order from borrowed bytes. After an error, every further field reads as zero or
/// empty and `finish` returns the error, so a decoder needs no check per field.
class MessageReader {
 public:
  MessageReader(std::span<const std::byte> bytes, MessageForm form)
      : rest_(bytes), size_(bytes.size()), form_(form) {}

  template <std::integral T>
  T integer() {
    const std::span<const std::byte> field = raw(sizeof(T));
    return field.empty() ? T{0} : load_be<T>(field);
  }
  /// A view of the next `count` bytes, which have no length prefix.
  std::span<const std::byte> raw(std::size_t count) {
    if (failed_) return {};
    if (const auto field = rest_.bytes(static_cast<std::int64_t>(count))) return *field;
    fail("truncated message");
    return {};
  }
  std::string string();
  std::optional<std::string> nullable_string();
  /// A byte string. Its length is an int32 in the plain form.
  std::string bytes();
  /// The number of items that follow, or nullopt for a null array. Never more than the remaining
  /// bytes, since each item takes at least one.
  std::optional<std::size_t> array_count();
  /// Reads the tagged fields that end a struct. The plain form has none.
  std::vector<TaggedField> tagged_fields();
  /// Removes the field `tag` from `fields` and returns its value, or `fallback` if it is absent.
  template <std::integral T>
  T integer_of(std::vector<TaggedField>& fields, std::uint32_t tag, T fallback) {
    const std::optional<std::string> data = take(fields, tag, sizeof(T));
    return data ? load_be<T>(std::as_bytes(std::span(*data))) : fallback;
  }
  /// Removes the field `tag` from `fields` and returns its data, which must be `size` bytes.
  std::optional<std::string> take(std::vector<TaggedField>& fields, std::uint32_t tag,
                                  std::size_t size);

  /// Sets the encoding of the remaining fields, typically after reading a value's version.
  void set_form(MessageForm form) { form_ = form; }
  /// Records a decoding error. Only the first is kept.
  void fail(std::string_view why);
  bool failed() const { return failed_; }
  /// The number of bytes read. `integer` and `raw` do not advance it after an error.
  std::size_t position() const { return size_ - rest_.left(); }
  std::size_t remaining() const { return rest_.left(); }
  /// Returns kInvalidRecord "`what`: <why>" if there was an error or bytes remain.
  Status finish(std::string_view what) const;

 private:
  /// A string's or an array's length; -1 when it is null.
  template <std::integral Plain>
  std::int64_t length() {
    if (form_ == MessageForm::kPlain) return integer<Plain>();
    const auto length = rest_.unsigned_varint();
    if (!length) fail("truncated message");
    return std::int64_t{length.value_or(0)} - 1;
  }
  std::string text(std::int64_t bytes);

  ByteCursor rest_;
  std::size_t size_;
  MessageForm form_;
  bool failed_ = false;
  std::string why_;
};

/// Writes fields in order. The output is a string, because RecordInput takes string views.
class MessageWriter {
 public:
  explicit MessageWriter(MessageForm form) : form_(form) {}

  void reserve(std::size_t bytes) { out_.reserve(bytes); }
  template <std::integral T>
  void integer(T value) {
    out_ += bytes_of(value);
  }
  /// REQUIRES: at most 32,767 bytes in the plain form.
  void string(std::string_view value);
  void nullable_string(const std::optional<std::string>& value);
  void bytes(std::string_view value);
  /// nullopt writes a null array.
  void array_count(std::optional<std::size_t> count);
  /// Ends a struct with its tagged fields, sorted by tag. Writes nothing in the plain form.
  void tagged_fields(std::vector<TaggedField> fields);
  std::string take() && { return std::move(out_); }

  template <std::integral T>
  static std::string bytes_of(T value) {
    std::array<std::byte, sizeof(T)> bytes{};
    store_be(std::span<std::byte>(bytes), 0, value);
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }

 private:
  void unsigned_varint(std::uint32_t value);

  MessageForm form_;
  std::string out_;
};

}  // namespace oncelog
