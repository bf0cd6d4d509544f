// Kafka's message encoding: strings, arrays and tagged fields.
#include "storage/format/message.h"

#include <algorithm>
#include <limits>

#include "storage/base/assert.h"

namespace oncelog {

std::string MessageReader::text(std::int64_t bytes) {
  const auto taken = rest_.bytes(bytes);
  if (taken && !failed_) return {reinterpret_cast<const char*>(taken->data()), taken->size()};
  fail("length exceeds the remaining bytes");
  return {};
}

std::string MessageReader::string() {
  return text(length<std::int16_t>());
}

std::optional<std::string> MessageReader::nullable_string() {
  const std::int64_t bytes = length<std::int16_t>();
  if (bytes == -1) return std::nullopt;
  return text(bytes);
}

std::string MessageReader::bytes() {
  return text(length<std::int32_t>());
}

std::optional<std::size_t> MessageReader::array_count() {
  const std::int64_t count = length<std::int32_t>();
  if (failed_ || count == -1) return std::nullopt;
  if (count < 0 || static_cast<std::uint64_t>(count) > rest_.left()) {
    fail("array length exceeds the remaining bytes");
    return std::nullopt;
  }
  return static_cast<std::size_t>(count);
}

std::vector<TaggedField> MessageReader::tagged_fields() {
  std::vector<TaggedField> out;
  if (form_ == MessageForm::kPlain) return out;
  const auto count = rest_.unsigned_varint();
  if (!count) fail("truncated message");
  for (std::uint32_t i = 0; !failed_ && i < *count; ++i) {
    const auto tag = rest_.unsigned_varint();
    const auto size = rest_.unsigned_varint();
    if (!tag || !size || (!out.empty() && *tag <= out.back().tag)) {
      fail("invalid tagged fields");
    } else {
      out.push_back({*tag, text(*size)});
    }
  }
  return out;
}

std::optional<std::string> MessageReader::take(std::vector<TaggedField>& fields, std::uint32_t tag,
                                               std::size_t size) {
  const auto found = std::find_if(fields.begin(), fields.end(),
                                  [tag](const TaggedField& field) { return field.tag == tag; });
  if (found == fields.end()) return std::nullopt;
  std::string data = std::move(found->data);
  fields.erase(found);
  if (data.size() == size) return data;
  fail("invalid tagged field size");
  return std::nullopt;
}

void MessageReader::fail(std::string_view why) {
  if (!failed_) why_ = why;
  failed_ = true;
}

Status MessageReader::finish(std::string_view what) const {
  if (!failed_ && rest_.left() == 0) return {};
  const std::string why = failed_ ? why_ : std::to_string(rest_.left()) + " trailing bytes";
  return make_error(ErrorCode::kInvalidRecord, std::string(what) + ": " + why);
}

void MessageWriter::unsigned_varint(std::uint32_t value) {
  constexpr std::uint32_t kGroupEnd = 0x80;
  while (value >= kGroupEnd) {
    out_ += static_cast<char>(value | kGroupEnd);
    value >>= 7;
  }
  out_ += static_cast<char>(value);
}

void MessageWriter::string(std::string_view value) {
  if (form_ == MessageForm::kFlexible) {
    unsigned_varint(static_cast<std::uint32_t>(value.size() + 1));
  } else {
    ONCELOG_ASSERT(value.size() <= std::numeric_limits<std::int16_t>::max());
    integer(static_cast<std::int16_t>(value.size()));
  }
  out_ += value;
}

void MessageWriter::nullable_string(const std::optional<std::string>& value) {
  if (value) {
    string(*value);
  } else if (form_ == MessageForm::kFlexible) {
    unsigned_varint(0);
  } else {
    integer(std::int16_t{-1});
  }
}

void MessageWriter::bytes(std::string_view value) {
  array_count(value.size());
  out_ += value;
}

void MessageWriter::array_count(std::optional<std::size_t> count) {
  if (form_ == MessageForm::kFlexible) {
    unsigned_varint(count ? static_cast<std::uint32_t>(*count + 1) : 0);
  } else {
    integer(count ? static_cast<std::int32_t>(*count) : -1);
  }
}

void MessageWriter::tagged_fields(std::vector<TaggedField> fields) {
  if (form_ == MessageForm::kPlain) return;
  if (fields.empty()) return unsigned_varint(0);
  std::sort(fields.begin(), fields.end(),
            [](const TaggedField& a, const TaggedField& b) { return a.tag < b.tag; });
  unsigned_varint(static_cast<std::uint32_t>(fields.size()));
  for (const TaggedField& field : fields) {
    unsigned_varint(field.tag);
    unsigned_varint(static_cast<std::uint32_t>(field.data.size()));
    out_ += field.data;
  }
}

}  // namespace oncelog
