// Integers, lengths and bytes of the Kafka protocol.
#include "tools/broker/protocol/wire.h"

#include <algorithm>

namespace oncelog::tools::broker {
namespace {

constexpr int kVarintBytesMax = 5;
constexpr std::uint32_t kTagsMax = 1000;
/// What a length of 16 bits can tell.
constexpr std::size_t kPlainStringBytesMax = 32'767;

std::size_t bytes_of(const std::vector<FileRange>& files) {
  std::size_t sum = 0;
  for (const FileRange& range : files)
    sum += static_cast<std::size_t>(range.bytes);
  return sum;
}

}  // namespace

std::size_t RecordSet::size() const {
  return bytes.size() + bytes_of(files);
}

std::size_t Encoded::size() const {
  std::size_t sum = bytes.size();
  for (const Insert& insert : files)
    sum += static_cast<std::size_t>(insert.range.bytes);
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
  if (elements_ > kElementsMax) fail("too many elements");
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

/// Of a string. Only messages may be longer than a field can say: names once came in such a field.
std::size_t Wire::size_of(const std::string& value) const {
  return format_.flexible ? value.size() : std::min(value.size(), kPlainStringBytesMax);
}

void Wire::string(std::string& value) {
  const auto size = length(size_of(value), sizeof(std::int16_t));
  if (!size) fail("non-nullable string is null");
  text(value, size);
}

void Wire::nullable_string(std::optional<std::string>& value) {
  const auto size =
      length(value ? std::optional(size_of(*value)) : std::nullopt, sizeof(std::int16_t));
  if (reading_) value = size ? std::optional(std::string()) : std::nullopt;
  if (value) text(*value, size);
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
  for (const FileRange& range : value.files)
    out_.files.push_back({out_.bytes.size(), range});
}

void Wire::tags() {
  if (!format_.flexible) return;
  if (!reading_) {
    write_varint(0);
    return;
  }
  const std::uint32_t present = read_varint();
  if (present > kTagsMax) fail("too many tagged fields");
  for (std::uint32_t i = 0; i < present && ok(); ++i) {
    read_varint();  // which field
    take_bytes(read_varint());
  }
}

}  // namespace oncelog::tools::broker
