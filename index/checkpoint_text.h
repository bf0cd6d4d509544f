// The line format shared by Kafka's checkpoint files: a version, an entry count, then the entries.
#pragma once

#include <charconv>
#include <concepts>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog {

/// Parses all of `text` as a decimal number. Returns nullopt if it is invalid or does not fit in T.
template <std::integral T>
std::optional<T> parse_number(std::string_view text) {
  T value{};
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc{} || stop != end || text.empty()) return std::nullopt;
  return value;
}

/// A kDamaged error with the message "line N: <what>".
Error damaged_line(std::size_t line, std::string_view what);

/// Receives the fields of one entry. `line` counts from 1.
using CheckpointEntryFunction =
    std::function<Status(std::span<const std::string_view> fields, std::size_t line)>;

/// Calls `on_entry` for each entry in order. Empty text has no entries. Returns kDamaged with the
/// line number if the version is not 0, the count differs from the number of entries, or an entry
/// does not have `field_count` fields. Accepts trailing blank lines and a missing final newline.
Status read_checkpoint(std::string_view text, std::size_t field_count,
                       const CheckpointEntryFunction& on_entry);

/// The version and count lines that precede the entries.
std::string checkpoint_head(std::size_t entry_count);

}  // namespace oncelog
