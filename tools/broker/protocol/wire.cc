// Integers, lengths and bytes of the Kafka protocol.
#include "tools/broker/protocol/wire.h"

#include <algorithm>

namespace oncelog::tools::broker {
namespace {

constexpr int kVarintBytesMax = 5;
constexpr std::uint32_t kTagsMax = 1000;
/// Kafka applies this limit to flexible versions too. Names are stored with 16-bit lengths.
constexpr std::size_t kWireStringBytesMax = 32'767;

std::size_t bytes_of(const std::vector<FileRange>& files) {
  std::size_t sum = 0;
  for (const FileRange& range : files)
    sum += static_cast<std::size_t>(range.bytes);
  return sum;
}

}  // namespace

std::size_t RecordSet::size() const {
  std::size_t sum = bytes.size() + copied.size() + bytes_of(files);
  for (const std::span<const std::byte> piece : pieces)
    sum += piece.size();
  return sum;
}

std::size_t Encoded::size() const {
  std::size_t sum = bytes.size();
  for (const Insert& insert : inserts)
    sum += insert.size();
  return sum;
}

void Wire::fail(const char* why) {
  if (fault_ == nullptr) fault_ = why;
  rest_ = {};
}

std::span<std::byte> Wire::take_bytes(std::size_t size) {
  if (size > rest_.size()) {
    fail("truncated field");
    return {};
  }
  const std::span<std::byte> taken = rest_.first(size);
  rest_ = rest_.subspan(size);
  return taken;
}

void Wire::append(std::span<const std::byte> bytes) {
  out_.bytes.insert(out_.bytes.end(), bytes.begin(), bytes.end());
}

std::uint64_t Wire::read_integer(std::size_t size) {
  std::uint64_t value = 0;
  for (const std::byte byte : take_bytes(size))
    value = value << 8 | std::to_integer<std::uint64_t>(byte);
  return value;
}

void Wire::write_integer(std::uint64_t value, std::size_t size) {
  for (std::size_t i = size; i > 0; --i)
    out_.bytes.push_back(static_cast<std::byte>(value >> (8 * (i - 1)) & 0xff));
}

std::uint32_t Wire::read_varint() {
  std::uint64_t value = 0;
  for (int i = 0; i < kVarintBytesMax; ++i) {
    const std::uint64_t byte = read_integer(1);
    value |= (byte & 0x7f) << (7 * i);
    if ((byte & 0x80) != 0) continue;
    if (value > UINT32_MAX) break;
    return static_cast<std::uint32_t>(value);
  }
  fail("unterminated varint");
  return 0;
}

void Wire::write_varint(std::uint32_t value) {
  for (; value >= 0x80; value >>= 7)
    out_.bytes.push_back(static_cast<std::byte>((value & 0x7f) | 0x80));
  out_.bytes.push_back(static_cast<std::byte>(value));
}

std::optional<std::size_t> Wire::length(std::optional<std::size_t> value, std::size_t plain_size) {
  if (!reading_) {
    if (format_.flexible) {
      write_varint(value ? static_cast<std::uint32_t>(*value + 1) : 0);
    } else {
      write_integer(value ? *value : UINT64_MAX, plain_size);
    }
    return value;
  }
  if (format_.flexible) {
    const std::uint32_t read = read_varint();
    return read == 0 ? std::nullopt : std::optional<std::size_t>(read - 1);
  }
  const std::uint64_t read = read_integer(plain_size);
  const std::uint64_t null = UINT64_MAX >> (64 - 8 * plain_size);
  if (read == null) return std::nullopt;
  if (read > null / 2) fail("negative length");
  return ok() ? static_cast<std::size_t>(read) : 0;
}

std::optional<std::size_t> Wire::count(std::optional<std::size_t> value) {
  const std::optional<std::size_t> present = length(value, sizeof(std::int32_t));
  if (!reading_ || !present) return present;
  elements_ += std::min(*present, kElementsMax + 1);
  if (*present > rest_.size()) fail("array length exceeds the remaining bytes");
  if (is_trusted_) return ok() ? *present : 0;
  if (elements_ > kElementsMax) fail("too many elements");
  if (ok()) repeated_bytes_ += *present * longest_string_;
  if (repeated_bytes_ > kRepeatedBytesMax) fail("too many elements for the length of their name");
  return ok() ? *present : 0;
}

void Wire::boolean(bool& value) {
  std::int8_t number = value ? 1 : 0;
  int8(number);
  value = number != 0;
}

void Wire::error(KafkaError& value) {
  auto number = static_cast<std::int16_t>(value);
  int16(number);
  value = static_cast<KafkaError>(number);
  if (out_.first_error == KafkaError::kNone) out_.first_error = value;
}

void Wire::text(std::string& value, std::optional<std::size_t> size) {
  if (!reading_) {
    append(std::as_bytes(std::span(value)).first(size.value_or(0)));
    return;
  }
  const std::span<const std::byte> read = take_bytes(size.value_or(0));
  value.resize(read.size());
  std::transform(read.begin(), read.end(), value.begin(),
                 [](std::byte byte) { return static_cast<char>(byte); });
}

void Wire::uuid(TopicId& value) {
  for (std::uint8_t& byte : value)
    integer(byte);
}

std::optional<std::size_t> Wire::string_length(const std::string* value) {
  std::optional<std::size_t> size;
  if (value != nullptr) size = std::min(value->size(), kWireStringBytesMax);
  size = length(size, sizeof(std::int16_t));
  if (size.value_or(0) > kWireStringBytesMax) fail("string exceeds 32767 bytes");
  longest_string_ = std::max(longest_string_, size.value_or(0));
  return size;
}

void Wire::string(std::string& value) {
  const auto size = string_length(&value);
  if (!size) fail("non-nullable string is null");
  text(value, size);
}

void Wire::nullable_string(std::optional<std::string>& value) {
  const auto size = string_length(value ? &*value : nullptr);
  if (reading_) value = size ? std::optional(std::string()) : std::nullopt;
  if (value) text(*value, size);
}

void Wire::string_or_null(std::string& value, std::int16_t nullable_from) {
  if (version() < nullable_from) return string(value);
  text(value, string_length(value.empty() ? nullptr : &value));
}

void Wire::bytes(std::string& value) {
  text(value, length(value.size(), sizeof(std::int32_t)));
}

void Wire::records(RecordSet& value) {
  const auto size = length(value.size(), sizeof(std::int32_t));
  if (reading_) {
    value = {take_bytes(size.value_or(0)), {}};
    return;
  }
  append(value.bytes);
  append(value.copied);
  for (const std::span<std::byte> piece : value.pieces)
    out_.inserts.push_back({out_.bytes.size(), {}, piece});
  if (value.owner && (out_.owners.empty() || out_.owners.back() != value.owner))
    out_.owners.push_back(value.owner);
  for (const FileRange& range : value.files)
    out_.inserts.push_back({out_.bytes.size(), range});
}

void Wire::write_tags(std::initializer_list<TaggedField> known) {
  write_varint(static_cast<std::uint32_t>(std::ranges::count(known, true, &TaggedField::present)));
  for (const TaggedField& field : known) {
    if (!field.present) continue;
    Wire value(format_);
    field.describe_value(value);
    write_varint(field.tag);
    write_varint(static_cast<std::uint32_t>(value.out_.bytes.size()));
    append(value.out_.bytes);
  }
}

void Wire::tags(std::initializer_list<TaggedField> known) {
  if (!format_.flexible) return;
  if (!reading_) return write_tags(known);
  const std::uint32_t present = read_varint();
  if (present > kTagsMax) fail("too many tagged fields");
  for (std::uint32_t i = 0; i < present && ok(); ++i) {
    const auto* const field = std::ranges::find(known, read_varint(), &TaggedField::tag);
    Wire value(take_bytes(read_varint()), format_);
    value.is_trusted_ = is_trusted_;
    if (field != known.end()) field->describe_value(value);
    if (!value.ok()) fail(value.fault());
  }
}

}  // namespace oncelog::tools::broker
