// Reads a table's value without a copy, for the C API.
#pragma once

#include <optional>
#include <string_view>

#include "oncelog/table.h"

namespace oncelog {

/// As `Table::get`, but the value is valid only until the next change or abort.
Result<std::optional<std::string_view>> borrow_value(const Table& table, std::string_view key);

}  // namespace oncelog
