// Checks the arguments of C functions, and copies structs whose size depends on the caller's
// header.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "oncelog/c.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

/// Returns an error that names the parameter if it is null or a handle inherited through `fork`.
#define ONCELOG_REQUIRE(pointer)                                                               \
  do {                                                                                         \
    if ((pointer) == nullptr) return ::oncelog::c::invalid(#pointer, "is null");               \
    if (::oncelog::c::is_inherited_handle(pointer))                                            \
      return ::oncelog::c::invalid(#pointer, "was inherited through fork and cannot be used"); \
  } while (false)

/// The same for a handle output, which it clears. It comes first, so that every error clears it.
#define ONCELOG_REQUIRE_OUTPUT(pointer) \
  do {                                  \
    ONCELOG_REQUIRE(pointer);           \
    *(pointer) = nullptr;               \
  } while (false)

/// A `NamedFlag` for a constant of the C API.
#define ONCELOG_FLAG(constant) (::oncelog::c::NamedFlag{constant, #constant})

namespace oncelog::c {

struct NamedFlag {
  std::uint64_t bit;
  std::string_view name;
};

template <class Pointer>
bool is_inherited_handle([[maybe_unused]] Pointer pointer) {
  if constexpr (requires { pointer->owner->is_inherited(); }) {
    return pointer->owner->is_inherited();
  } else {
    return false;
  }
}

/// kInvalidArgument with the message "<name> <problem>".
Error invalid(std::string_view name, std::string_view problem);
Status check_range(std::string_view name, std::int64_t value, std::int64_t min,
                   std::int64_t max = INT64_MAX);
Status check_flags(std::uint64_t flags, std::uint64_t known);
/// For a field that counts only if `flags` has `flag`, because 0 is a valid value. It must not be
/// negative, and must be 0 without the flag.
Result<std::optional<std::int64_t>> import_optional(std::string_view name, std::int64_t value,
                                                    std::uint64_t flags, NamedFlag flag);
Result<std::span<const std::byte>> import_bytes(std::string_view name, const void* data,
                                                std::size_t size);
/// Null is empty.
Result<std::string> import_string(std::string_view name, oncelog_bytes bytes);
Result<TopicPartition> import_name(const char* topic, std::int64_t partition);
Result<std::vector<TopicPartition>> import_names(const oncelog_partition* names, std::size_t count);
/// Checks the pointer and the length of an array.
Status check_array(std::string_view name, const void* items, std::size_t count);
Status check_index(std::size_t index, std::size_t count);

/// For enums whose C constants have the same values, from 0 to `last`.
template <class Enum>
Result<Enum> import_enum(std::string_view name, std::int32_t value, Enum last) {
  ONCELOG_TRY(check_range(name, value, 0, static_cast<std::int64_t>(last)));
  return static_cast<Enum>(value);
}

/// The size that a struct had when it was introduced. Specialise this when a struct gains a field.
template <class Struct>
inline constexpr std::size_t kFirstSize = sizeof(Struct);
template <>
inline constexpr std::size_t kFirstSize<oncelog_watermarks> = offsetof(oncelog_watermarks,
                                                                       acknowledged_end);
template <>
inline constexpr std::size_t kFirstSize<oncelog_append_options> = offsetof(oncelog_append_options,
                                                                           expected_offset);
template <>
inline constexpr std::size_t kFirstSize<oncelog_fetch_request> = offsetof(oncelog_fetch_request,
                                                                          end_offset);

Status check_struct_size(std::string_view name, std::size_t size, std::size_t first_size);
/// Rejects a struct from a newer header that sets a field after the first `known` bytes.
Status check_unknown_fields(std::string_view name, const void* data, std::size_t size,
                            std::size_t known);

/// Checks `struct_size`. Accepts null.
template <class Struct>
Status check_struct(std::string_view name, const Struct* given) {
  static_assert(std::has_unique_object_representations_v<Struct>,
                "a later field could reuse padding that old callers left uninitialised");
  if (given == nullptr || given->struct_size == sizeof(Struct)) return {};
  return check_struct_size(name, given->struct_size, kFirstSize<Struct>);
}

/// Copies an input. Fields that the caller's header lacks are zero, as are all if `given` is null.
template <class Struct>
Result<Struct> import_struct(std::string_view name, const Struct* given) {
  Struct copy{};
  if (given == nullptr) return copy;
  ONCELOG_TRY(check_struct(name, given));
  ONCELOG_TRY(check_unknown_fields(name, given, given->struct_size, sizeof(Struct)));
  std::memcpy(&copy, given, std::min(given->struct_size, sizeof(Struct)));
  return copy;
}

/// Copies an array, whose elements have the size that the caller's header gives them.
template <class Struct>
Result<std::vector<Struct>> import_array(std::string_view name, const Struct* items,
                                         std::size_t count) {
  ONCELOG_TRY(check_array(name, items, count));
  std::vector<Struct> copies;
  const void* next = items;
  for (std::size_t i = 0; i < count; ++i) {
    const auto* const item = static_cast<const Struct*>(next);
    if (item->struct_size != items->struct_size)
      return invalid(name, "has another struct_size in element " + std::to_string(i));
    ONCELOG_TRY_ASSIGN(const Struct copy, import_struct(name, item));
    copies.push_back(copy);
    next = static_cast<const std::byte*>(next) + item->struct_size;
  }
  return copies;
}

/// Fills an optional output and zeroes unknown fields. REQUIRES: it passed `check_struct`.
template <class Struct>
void export_struct(const Struct& value, Struct* output) {
  if (output == nullptr) return;
  const std::size_t size = output->struct_size;
  if (size == sizeof(Struct)) {
    *output = value;
  } else {
    std::memset(output, 0, size);
    std::memcpy(output, &value, std::min(size, sizeof(Struct)));
  }
  output->struct_size = size;
}

/// Fills an optional output on success.
Status export_value(const Result<std::int64_t>& result, std::int64_t* output);
Status export_count(const Result<std::size_t>& result, std::int64_t* output);
/// The result borrows the topic.
oncelog_partition export_name(const TopicPartition& name);

}  // namespace oncelog::c
