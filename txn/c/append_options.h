// Converts the options and results of appends between C and C++.
#pragma once

#include <cstdint>
#include <optional>

#include "oncelog/append.h"
#include "oncelog/c.h"

namespace oncelog::c {

/// `options` is optional. `transaction_version` applies unless it has one.
Result<AppendOptions> import_append_options(const oncelog_append_options* options,
                                            int transaction_version = 1);
Result<std::optional<Offset>> import_expected_offset(std::uint64_t flags, std::int64_t offset);
oncelog_append_result export_append(const AppendResult& result);

}  // namespace oncelog::c
