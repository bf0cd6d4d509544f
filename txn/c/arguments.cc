// Argument checks and their messages.
#include "txn/c/arguments.h"

#include <utility>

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

Status check_flags(std::uint64_t flags, std::uint64_t known) {
  if ((flags & ~known) == 0) return {};
  return invalid("flags", "has unsupported bits: " + std::to_string(flags & ~known));
}

Result<std::optional<std::int64_t>> import_optional(std::string_view name, std::int64_t value,
                                                    std::uint64_t flags, NamedFlag flag) {
  ONCELOG_TRY(check_range(name, value, 0));
  if ((flags & flag.bit) != 0) return std::optional(value);
  if (value != 0) return invalid(name, std::string("is set without ").append(flag.name));
  return std::optional<std::int64_t>();
}

Result<std::span<const std::byte>> import_bytes(std::string_view name, const void* data,
                                                std::size_t size) {
  if (data == nullptr && size > 0)
    return invalid(name, "is null, but its size is " + std::to_string(size));
  if (size > INT32_MAX) return invalid(name, "exceeds 2147483647 bytes: " + std::to_string(size));
  return std::span(static_cast<const std::byte*>(data), size);
}

Result<std::string> import_string(std::string_view name, oncelog_bytes bytes) {
  ONCELOG_TRY(import_bytes(name, bytes.data, bytes.size));
  if (bytes.data == nullptr) return std::string();
  return std::string(static_cast<const char*>(bytes.data), bytes.size);
}

Result<TopicPartition> import_name(const char* topic, std::int64_t partition) {
  ONCELOG_REQUIRE(topic);
  ONCELOG_TRY(check_range("partition", partition, 0, INT32_MAX));
  return TopicPartition{topic, static_cast<std::int32_t>(partition)};
}

Result<std::vector<TopicPartition>> import_names(const oncelog_partition* names,
                                                 std::size_t count) {
  ONCELOG_TRY(check_array("names", names, count));
  std::vector<TopicPartition> imported;
  for (const oncelog_partition& name : std::span(names, count)) {
    ONCELOG_TRY_ASSIGN(TopicPartition checked, import_name(name.topic, name.partition));
    imported.push_back(std::move(checked));
  }
  return imported;
}

Status check_array(std::string_view name, const void* items, std::size_t count) {
  if (items == nullptr && count > 0)
    return invalid(name, "is null, but its count is " + std::to_string(count));
  if (count > INT32_MAX) return invalid(name, "has too many elements: " + std::to_string(count));
  return {};
}

Status check_index(std::size_t index, std::size_t count) {
  if (index < count) return {};
  return invalid("index", std::to_string(index) + " is not below " + std::to_string(count));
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

Status export_count(const Result<std::size_t>& result, std::int64_t* output) {
  if (result.ok() && output != nullptr) *output = static_cast<std::int64_t>(*result);
  return result.status();
}

oncelog_partition export_name(const TopicPartition& name) {
  return {name.topic.c_str(), name.partition};
}

}  // namespace oncelog::c
