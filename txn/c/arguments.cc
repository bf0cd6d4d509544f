// Argument checks and their messages.
#include "txn/c/arguments.h"

namespace oncelog::c {

Error invalid(std::string_view name, std::string_view problem) {
  return make_error(ErrorCode::kInvalidArgument, std::string(name).append(" ").append(problem));
}

Status check_range(std::string_view name, std::int64_t value, std::int64_t min, std::int64_t max) {
  if (value >= min && value <= max) return {};
  std::string problem = value < min ? "must be at least " : "must be at most ";
  problem += std::to_string(value < min ? min : max) + ", got " + std::to_string(value);
  return invalid(name, problem);
}

Status check_flags(std::uint32_t flags, std::uint32_t known) {
  if ((flags & ~known) == 0) return {};
  return invalid("flags", "has unsupported bits: " + std::to_string(flags & ~known));
}

Result<std::span<const std::byte>> import_bytes(std::string_view name, const void* data,
                                                std::size_t size) {
  if (data == nullptr && size > 0)
    return invalid(name, "is null, but its size is " + std::to_string(size));
  if (size > INT32_MAX) return invalid(name, "exceeds 2147483647 bytes: " + std::to_string(size));
  return std::span(static_cast<const std::byte*>(data), size);
}

Result<TopicPartition> import_name(const char* topic, std::int32_t partition) {
  ONCELOG_REQUIRE(topic);
  ONCELOG_TRY(check_range("partition", partition, 0));
  return TopicPartition{topic, partition};
}

Status check_struct_size(std::string_view name, std::size_t size, std::size_t first_size) {
  constexpr std::size_t kStructBytesMax = 1024;  // a larger value is an uninitialised field
  if (size >= first_size && size <= kStructBytesMax && size % sizeof(std::size_t) == 0) return {};
  return invalid(name, "has struct_size " + std::to_string(size) + "; set it to the struct's size");
}

Status check_unknown_fields(std::string_view name, const void* data, std::size_t size,
                            std::size_t known) {
  for (std::size_t i = known; i < size; ++i) {
    if (static_cast<const std::byte*>(data)[i] == std::byte{0}) continue;
    return make_error(ErrorCode::kUnsupported, std::string(name) + " sets a field at byte " +
                                                   std::to_string(i) +
                                                   " that needs a newer library");
  }
  return {};
}

Status export_value(const Result<std::int64_t>& result, std::int64_t* output) {
  if (result.ok() && output != nullptr) *output = *result;
  return result.status();
}

}  // namespace oncelog::c
