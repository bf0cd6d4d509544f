// Counts, offset ranges and untrusted names, formatted the same way in every message.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace oncelog {

/// The regular English plural: "records", "batches", "entries", "indexes".
std::string plural_of(std::string_view noun);

/// "1 batch", "2 batches".
template <std::integral Count>
std::string count_text(Count count, std::string_view noun) {
  return std::to_string(count).append(1, ' ').append(count == 1 ? std::string(noun)
                                                                : plural_of(noun));
}

/// Both ends are inclusive: "offsets 3 to 7", "offset 3", or "no offsets" if `last < first`.
std::string offset_range_text(std::int64_t first, std::int64_t last);
/// "offsets 0 to 4, log end offset 5", or "empty, log end offset 5".
std::string log_range_text(std::int64_t log_start, std::int64_t log_end);

/// Writes control characters as JSON does (\n, \u001b), and invalid UTF-8 as \xff. Backslashes are
/// kept, so escaping twice changes nothing and a line of JSON keeps its value.
std::string escape_controls(std::string_view text);

/// The length of the first UTF-8 sequence, or 0 if it is invalid. REQUIRES: `text` is not empty.
std::size_t utf8_sequence_length(std::string_view text);

}  // namespace oncelog
